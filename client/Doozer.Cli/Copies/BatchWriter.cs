using System.Text;
using Doozer.Cli.Calls;
using Orleans.Doozer;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Copies;

/// <summary>
/// Writes many files in as few transactions as the cluster's limits allow, and reports progress while that takes long.
/// </summary>
internal sealed class BatchWriter(Session session, int bytesMax, CliConsole console)
{
    /// <summary>The files in one transaction when each needs a condition as well as a change.</summary>
    internal const int FilesMax = DoozerTransaction.MaxParts / 2;

    private static readonly TimeSpan ProgressInterval = TimeSpan.FromSeconds(2);

    /// <summary>Writes the files in order. Unless it may overwrite, it stops at a transaction with a file that exists.</summary>
    internal async Task WriteAsync(IReadOnlyList<TreeFile> files, bool overwrite, CancellationToken cancellationToken)
    {
        long shown = console.Time.GetTimestamp();
        for (int written = 0; written < files.Count;)
        {
            if (console.Time.GetElapsedTime(shown) >= ProgressInterval)
            {
                shown = console.Time.GetTimestamp();
                console.WriteError($"wrote {written} of {files.Count} files");
            }

            TransactionCall call = NextBatch(files, written, overwrite);
            try
            {
                if (!(await session.CommitAsync(call, null, cancellationToken)).Succeeded)
                {
                    throw new CommandException(
                        "one of the files was created concurrently; run the command again, "
                        + "which skips files that already have their value",
                        ExitCode.RevisionMismatch);
                }

                written += call.Then.Count;
            }
            catch (CommandException exception) when (exception is not OutcomeUnknownException)
            {
                throw new CommandException(
                    $"{exception.Message}; {written} of {files.Count} files were already written", exception.ExitCode);
            }
        }
    }

    private TransactionCall NextBatch(IReadOnlyList<TreeFile> files, int first, bool overwrite)
    {
        var call = new TransactionCall();
        long bytes = 0;
        foreach (TreeFile file in files.Skip(first).Take(overwrite ? DoozerTransaction.MaxParts : FilesMax))
        {
            // Long paths exceed the room that a frame has beyond the value limit. A compare repeats the path.
            bytes += file.Value.Length + (Encoding.UTF8.GetByteCount(file.Path) * (overwrite ? 1 : 2));
            if (bytes > bytesMax && call.Then.Count > 0)
            {
                break;
            }

            call.Then.Add(new TransactionWrite { Kind = (int)WriteKind.Set, Path = file.Path, Value = file.Value });
            if (!overwrite)
            {
                call.Compares.Add(
                    new TransactionCompare { Path = file.Path, Kind = (int)CompareKind.At, Revision = DoozerRevision.Missing });
            }
        }

        return call;
    }
}
