using System.Text;
using Doozer.Cli.Calls;
using Google.Protobuf;
using Orleans.Doozer;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Copies;

/// <summary>A write of one file.</summary>
/// <param name="Path">The file.</param>
/// <param name="Value">The new value, or null to delete the file.</param>
/// <param name="Revision">The revision that the file must have, or null for any.</param>
internal sealed record TreeEdit(string Path, ByteString? Value, long? Revision)
{
    /// <summary>Gets the deadline of an expiring file, which the write keeps, or 0.</summary>
    internal long Deadline { get; init; }

    /// <summary>Determines whether the file's deadline has passed. The leader deletes such a file only a little later.</summary>
    internal bool IsOverdue(DateTimeOffset? time) =>
        Deadline != 0 && Expiry.TimeOf(new(Deadline)) <= time?.ToUnixTimeMilliseconds();
}

/// <summary>
/// Writes many files in as few transactions as the cluster's limits allow, and reports progress while that takes long.
/// </summary>
internal sealed class BatchWriter(Session session, int bytesMax, CliConsole console)
{
    /// <summary>The files in one transaction when each needs a condition as well as a change.</summary>
    internal const int FilesMax = DoozerTransaction.MaxParts / 2;

    private static readonly TimeSpan ProgressInterval = TimeSpan.FromSeconds(2);

    /// <summary>Gets the number of files that <see cref="RewriteAsync"/> has written.</summary>
    internal int Rewritten { get; private set; }

    /// <summary>Writes the files in order. Unless it may overwrite, it stops at a transaction with a file that exists.</summary>
    internal Task WriteAsync(IReadOnlyList<TreeFile> files, bool overwrite, CancellationToken cancellationToken) => WriteAsync(
        [.. files.Select(file => new TreeEdit(file.Path, file.Value, overwrite ? null : DoozerRevision.Missing))],
        cancellationToken);

    /// <summary>Applies the edits in order, and stops at a transaction with a file that has another revision.</summary>
    internal async Task WriteAsync(IReadOnlyList<TreeEdit> files, CancellationToken cancellationToken)
    {
        long shown = console.Time.GetTimestamp();
        for (int written = 0; written < files.Count;)
        {
            if (console.Time.GetElapsedTime(shown) >= ProgressInterval)
            {
                shown = console.Time.GetTimestamp();
                console.WriteError($"wrote {written} of {files.Count} files");
            }

            DoozerTransaction transaction = NextBatch(files, written);
            try
            {
                if (!(await session.Client.CommitAsync(transaction, null, cancellationToken)).Succeeded)
                {
                    throw new ExitException(
                        "one of the files was created or modified concurrently; run the command again, "
                        + "which skips files that already have their value",
                        ExitCode.RevisionMismatch);
                }

                written += transaction.Then.Length;
            }
            catch (CommandException exception) when (exception is not OutcomeUnknownException)
            {
                throw new ExitException(
                    $"{exception.Message}; {written} of {files.Count} files were already written", ExitCode.Of(exception));
            }
        }
    }

    /// <summary>Applies the edits whose files still have their revision, and skips the others.</summary>
    internal async Task RewriteAsync(IAsyncEnumerable<TreeEdit> edits, CancellationToken cancellationToken)
    {
        long shown = console.Time.GetTimestamp();
        try
        {
            await foreach (TreeEdit[] batch in edits.Chunk(FilesMax))
            {
                await WriteUnchangedAsync([.. batch], cancellationToken);
                if (console.Time.GetElapsedTime(shown) >= ProgressInterval)
                {
                    shown = console.Time.GetTimestamp();
                    console.WriteError($"wrote {Rewritten} files");
                }
            }
        }
        catch (CommandException exception) when (exception is not OutcomeUnknownException)
        {
            throw new CommandException($"stopped after {Rewritten} files, because the next request failed: {exception.Message}");
        }
    }

    private async Task WriteUnchangedAsync(List<TreeEdit> files, CancellationToken cancellationToken)
    {
        while (files.Count > 0)
        {
            DoozerTransaction transaction = NextBatch(files, 0);
            List<TreeEdit> batch = files[..transaction.Then.Length];
            files.RemoveRange(0, batch.Count);
            if (await TryRewriteAsync(transaction, cancellationToken))
            {
                Rewritten += batch.Count;
                continue;
            }

            // If no file explains the failure, as after the store's time has moved back, it could repeat without end.
            List<TreeEdit> unchanged = await FindUnchangedAsync(batch, cancellationToken);
            if (unchanged.Count < batch.Count)
            {
                files.InsertRange(0, unchanged);
            }
        }
    }

    /// <summary>Returns the edits whose files have neither changed nor expired. One transaction reads all of them.</summary>
    private async Task<List<TreeEdit>> FindUnchangedAsync(List<TreeEdit> files, CancellationToken cancellationToken)
    {
        TransactionResult current =
            await session.Client.CommitAsync(new([], [], []), [.. files.Select(file => file.Path)], cancellationToken);
        return [.. files.Where(
            (file, index) => current.Found[index].Stat.Revision.Value == file.Revision && !file.IsOverdue(current.Time))];
    }

    /// <summary>Returns false if a file has changed or expired since it was read.</summary>
    private async Task<bool> TryRewriteAsync(DoozerTransaction transaction, CancellationToken cancellationToken)
    {
        try
        {
            return (await session.Client.CommitAsync(transaction, null, cancellationToken)).Succeeded;
        }
        catch (ServerErrorException exception) when (exception.Reason == (int)DoozerErrorCode.LeaseEnded)
        {
            return false;
        }
    }

    private DoozerTransaction NextBatch(IReadOnlyList<TreeEdit> files, int first)
    {
        List<DoozerCompare> conditions = [];
        List<DoozerWrite> writes = [];
        long bytes = 0;
        foreach (TreeEdit file in files.Skip(first))
        {
            // Long paths exceed the room that a frame has beyond the value limit. A compare repeats the path.
            int parts = file.Revision is null ? 1 : 2;
            bytes += (file.Value?.Length ?? 0) + (Encoding.UTF8.GetByteCount(file.Path) * parts);
            bool isFull = bytes > bytesMax || conditions.Count + writes.Count + parts > DoozerTransaction.MaxParts;
            if (isFull && writes.Count > 0)
            {
                break;
            }

            WriteKind kind = file.Value is null ? WriteKind.Delete : WriteKind.Set;
            writes.Add(new(kind, file.Path, file.Value?.Memory ?? default, new(file.Deadline)));
            if (file.Revision is { } revision)
            {
                conditions.Add(new(file.Path, CompareKind.At, new(revision)));
            }
        }

        return new([.. conditions], [.. writes], []);
    }
}
