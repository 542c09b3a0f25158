using Doozer.Cli.Calls;
using Doozer.Cli.Copies;
using Doozer.Cli.Secrets;
using Google.Protobuf;
using Orleans.Doozer;
using Orleans.Doozer.KeyStore.Protocol;
using Orleans.Doozer.Operations.Writes;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Checks;

/// <summary>A value that a command is about to write.</summary>
internal sealed record PlannedWrite(string Path, ByteString Value);

/// <summary>
/// Compares a command's writes with the stored files, and records the mistakes. A file that an access token may not read is not
/// compared, so that a token for a single setting can write it.
/// </summary>
internal sealed class WriteChecks(Session session, ValueCodec codec, Mistakes mistakes)
{
    private const int MinSearchPage = 32;

    /// <summary>Gets whether a checked write encrypts a file whose plaintext then remains in the history.</summary>
    internal bool ReplacesPlaintext { get; private set; }

    /// <summary>Checks a value before it is encrypted. It has no text after a failed command in a pipe.</summary>
    internal static void CheckSecret(Mistakes mistakes, string path, ReadOnlySpan<byte> plain)
    {
        if (!plain.ContainsAnyExcept("\r\n"u8))
        {
            mistakes.Add($"the value to encrypt for {path} is empty; check the command or the file that supplies it");
        }
    }

    /// <summary>Reads the files that the writes replace, and applies <see cref="CheckReplacement"/> to each.</summary>
    internal async Task CheckReplacementsAsync(IEnumerable<PlannedWrite> writes, CancellationToken cancellationToken)
    {
        // The write itself reports an invalid path.
        foreach (PlannedWrite write in writes.Where(write => DoozerPath.IsValid(write.Path, int.MaxValue)))
        {
            CheckReplacement(write, await ReadValueAsync(write.Path, cancellationToken));
        }
    }

    /// <summary>Checks that an encrypted file stays encrypted, with a key of the same set.</summary>
    internal void CheckReplacement(PlannedWrite write, ByteString stored)
    {
        if (PlaintextRule.IsViolated(stored.Span, write.Value.Span))
        {
            mistakes.Add($"{PlaintextRule.Describe(write.Path)}; write it with 'doozer put --encrypt'");
        }

        ReplacesPlaintext |= !stored.IsEmpty && !ValueCodec.IsEncrypted(stored.Span) && ValueCodec.IsEncrypted(write.Value.Span);
        KeyCheck keys = CreateKeyCheck([write]);
        keys.Add(write.Path, stored.Span);
        mistakes.Add(keys.FindMistake());
    }

    /// <summary>Checks that each setting has the spelling and the keys of its application's stored files.</summary>
    internal async Task CheckSettingsAsync(
        IEnumerable<PlannedWrite> writes, Predicate<string> isDeleted, CancellationToken cancellationToken)
    {
        foreach (IGrouping<string?, PlannedWrite> application in writes.GroupBy(write => SettingSpellings.FindGlob(write.Path)))
        {
            if (application.Key is not { } glob)
            {
                continue;
            }

            var spellings = new SettingSpellings();
            KeyCheck keys = CreateKeyCheck(application);
            List<string> paths = [.. application.Select(write => write.Path)];

            // Any file of the application can show which keys it uses.
            SpellingSearch? search = keys.HasWrites ? null : new(paths);
            await VisitApplicationAsync(glob, paths, search, Add, cancellationToken);
            mistakes.Add(keys.FindMistake());
            foreach (string path in paths)
            {
                CheckSpelling(spellings, path);
                spellings.Add(path);
            }

            void Add(string path, ByteString value)
            {
                keys.Add(path, value.Span);
                if (!isDeleted(path))
                {
                    spellings.Add(path);
                }
            }
        }
    }

    /// <summary>Checks that no file outside a path has another spelling of the settings that a rollback restores there.</summary>
    internal async Task CheckRestoredSettingsAsync(string root, List<string> paths, CancellationToken cancellationToken)
    {
        // A rollback of whole applications returns them to a state that they once had.
        if (paths is not [var first, ..] || SettingSpellings.FindApplication(first) is not { } application
            || DoozerPath.IsAtOrBelow(application, root) || SettingSpellings.FindGlob(first) is not { } glob)
        {
            return;
        }

        var spellings = new SettingSpellings();
        await VisitApplicationAsync(glob, paths, search: null, Add, cancellationToken);
        paths.ForEach(path => CheckSpelling(spellings, path));

        void Add(string path, ByteString value)
        {
            if (!DoozerPath.IsAtOrBelow(path, root))
            {
                spellings.Add(path);
            }
        }
    }

    /// <summary>Creates the check for the keys of the values that are encrypted.</summary>
    internal KeyCheck CreateKeyCheck(IEnumerable<PlannedWrite> writes)
    {
        Dictionary<string, string> keys = [];
        foreach (PlannedWrite write in writes)
        {
            if (KeyCheck.FindKeyId(write.Path, write.Value.Span) is { } key)
            {
                keys[write.Path] = key;
            }
        }

        return new(codec, keys);
    }

    private void CheckSpelling(SettingSpellings spellings, string path)
    {
        if (spellings.FindOther(path) is { } other)
        {
            mistakes.Add($"{SettingSpellings.Describe(path, other)}; use the path {other}, or delete that file");
        }
    }

    private async Task<ByteString> ReadValueAsync(string path, CancellationToken cancellationToken)
    {
        try
        {
            DoozerEntry? file = await session.Client.GetAsync(path, default, cancellationToken);
            return UnsafeByteOperations.UnsafeWrap(file?.Value ?? default);
        }
        catch (ServerErrorException exception) when (exception.IsFinal || exception.Code
            is ServerError.IsDirectory or ServerError.NotDirectory or ServerError.NoEntry or ServerError.BadPath)
        {
            // The write reports these failures with its own error.
            return ByteString.Empty;
        }
    }

    /// <summary>
    /// Visits an application's files, except those that a search rules out. If that is denied, it visits those in the
    /// directories of some paths.
    /// </summary>
    private async Task VisitApplicationAsync(
        string glob, List<string> paths, SpellingSearch? search, Action<string, ByteString> visit,
        CancellationToken cancellationToken)
    {
        if (await TryVisitAsync(glob))
        {
            return;
        }

        foreach (string directory in paths.Select(DoozerPath.Parent).Distinct())
        {
            await TryVisitAsync($"{directory}/*");
        }

        async Task<bool> TryVisitAsync(string files)
        {
            try
            {
                await (search is null
                    ? VisitAsync(files, visit, cancellationToken)
                    : SearchAsync(files, search, Math.Max(paths.Count, MinSearchPage), visit, cancellationToken));
                return true;
            }
            catch (ServerErrorException exception) when (exception.IsFinal)
            {
                return false;
            }
        }
    }

    private async Task SearchAsync(
        string glob, SpellingSearch search, int pageFiles, Action<string, ByteString> visit, CancellationToken cancellationToken)
    {
        DoozerRead read = DoozerRead.Linearizable;
        string? after = null;
        while (true)
        {
            DoozerPage page = await session.Client.ReadPageAsync(glob, after, pageFiles, read, cancellationToken);
            foreach (DoozerEntry file in page.Entries)
            {
                visit(file.Path, UnsafeByteOperations.UnsafeWrap(file.Value));
            }

            if (!page.HasMore)
            {
                return;
            }

            read = DoozerRead.At(page.Revision);
            after = search.ContinueAfter(page.Entries[^1].Path);
        }
    }

    private async Task VisitAsync(string glob, Action<string, ByteString> visit, CancellationToken cancellationToken)
    {
        try
        {
            var snapshot = new SnapshotReader(session, glob, DoozerRevision.Current);
            await foreach (SnapshotFile file in snapshot.ReadFilesAsync(cancellationToken))
            {
                visit(file.Path, file.Value);
            }
        }
        catch (ServerErrorException exception) when (exception.Code == ServerError.UnknownVerb)
        {
            // The original doozerd has no snapshots.
            foreach (DoozerEntry file in await session.ListAsync(glob, cancellationToken))
            {
                visit(file.Path, UnsafeByteOperations.UnsafeWrap(file.Value));
            }
        }
    }
}
