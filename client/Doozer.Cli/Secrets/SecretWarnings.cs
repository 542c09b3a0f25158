using Doozer.Cli.Calls;
using Doozer.Cli.CommandLine;
using Doozer.Cli.Copies;
using Orleans.Doozer;
using Orleans.Doozer.KeyStore.Protocol;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Secrets;

/// <summary>Reads an application's files before a command encrypts some of them, and warns of likely mistakes.</summary>
internal sealed class SecretWarnings(VerbContext context, Session session)
{
    /// <summary>Warns of a secret that has no text, as after a failed command in a pipe.</summary>
    internal static void WarnIfEmpty(CliConsole console, string path, ReadOnlyMemory<byte> plain)
    {
        if (!plain.Span.ContainsAnyExcept("\r\n"u8))
        {
            console.WriteWarning($"the value to encrypt for {path} is empty; check the command or the file that supplies it");
        }
    }

    /// <summary>Warns if files are about to get a key that their application does not use.</summary>
    /// <param name="application">The directory with the application's files, or null to compare only the glob's.</param>
    /// <param name="glob">The files that the command addresses.</param>
    /// <param name="written">The ID of the key of each file that it writes encrypted.</param>
    /// <param name="cancellationToken">Cancels the read.</param>
    internal async Task CheckKeysAsync(
        string? application, string glob, IReadOnlyDictionary<string, string> written, CancellationToken cancellationToken)
    {
        if (written.Count == 0)
        {
            return;
        }

        var check = new KeyCheck(context.Codec, written);
        await VisitAsync(application, glob, file => check.Add(file.Path, file.Value.Span), cancellationToken);
        if (check.FindWarning() is { } warning)
        {
            context.Console.WriteWarning(warning);
        }
    }

    /// <summary>Warns of the plaintext settings that a glob names but does not match.</summary>
    internal async Task CheckUnmatchedAsync(Glob glob, CancellationToken cancellationToken)
    {
        if (EncodableFiles.FindApplication(glob.Pattern) is not { } directory)
        {
            return;
        }

        var check = new PlaintextCheck([new(glob.Pattern, directory, glob.Pattern)], context.Console);
        await VisitAsync(directory, glob.Pattern, Add, cancellationToken);
        check.Complete();

        void Add(SnapshotFile file)
        {
            if (!glob.IsMatch(file.Path) && !ValueCodec.IsEncrypted(file.Value.Span))
            {
                check.Add(file.Path);
            }
        }
    }

    /// <summary>Visits the files of a directory. Without one, or without the permission, it visits those of a glob.</summary>
    private async Task VisitAsync(string? directory, string glob, Action<SnapshotFile> visit, CancellationToken cancellationToken)
    {
        try
        {
            var search = new PermittedSearch(session, await session.GetRevisionAsync(cancellationToken));
            if (directory is not null)
            {
                await search.VisitAsync([$"{directory}/**"], visit, cancellationToken);
            }

            if (directory is null || search.IsPartial)
            {
                await search.VisitAsync([glob], visit, cancellationToken);
            }
        }
        catch (ServerErrorException exception)
        {
            context.Console.WriteWarning($"the stored values were not checked for other keys or plaintext: {exception.Message}");
        }
    }
}
