using System.IO.Hashing;
using System.Text;
using Google.Protobuf;
using Orleans.Doozer;
using Orleans.Doozer.Grains;
using Orleans.Doozer.Operations.Rollback;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Copies;

/// <summary>
/// Keeps the writes of a rollback in a local file until all are committed. They can evict their own target from the versions and
/// the history, and an interrupted rollback could then never be completed.
/// </summary>
/// <remarks>A saved state would not do: it lacks the files that a token may not read, and a rerun would delete them.</remarks>
internal sealed class SavedRollback(CliConsole console, StatusReport? node, string path)
{
    /// <summary>Saves a plan, or warns if that is impossible.</summary>
    internal async Task SaveAsync(RollbackPlan plan, long revision, CancellationToken cancellationToken)
    {
        var writes = new DoozerTransaction([], [.. plan.Changes.Concat(plan.Blocked).Select(change => change.Write)], []);
        try
        {
            string name = FileOf(revision) ?? throw new IOException("there is no home directory; set XDG_STATE_HOME");
            Directory.CreateDirectory(Path.GetDirectoryName(name)!);
            using var file = new DurableFile(name + ".partial");
            await file.Content.WriteAsync(TcpMessages.ToCall(new WriteRequest(default, writes)).ToByteArray(), cancellationToken);
            file.Commit(name);
            console.WriteError($"the values of revision {revision} are kept in {name} until the rollback is complete");
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            console.WriteWarning(
                $"if this rollback stops, it may not be resumable, because its target cannot be saved: {exception.Message}");
        }
    }

    internal bool Exists(long revision) => File.Exists(FileOf(revision));

    /// <summary>Returns the current files as the saved writes leave them.</summary>
    internal async Task<List<RollbackFile>> ApplyAsync(
        IEnumerable<RollbackFile> current, long revision, CancellationToken cancellationToken)
    {
        string name = FileOf(revision)!;
        IList<TransactionWrite> writes;
        try
        {
            writes = TransactionCall.Parser.ParseFrom(await File.ReadAllBytesAsync(name, cancellationToken)).Then;
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            throw new CommandException($"revision {revision} is gone, and its copy {name} cannot be read: {exception.Message}");
        }

        console.WriteError($"the store no longer has revision {revision}; continuing the rollback that is saved in {name}");
        IEnumerable<RollbackFile> restored = writes.Where(write => write.Kind == (int)WriteKind.Set)
            .Select(write => new RollbackFile(write.Path, write.Value.Memory, new(revision), new(write.Lease)));
        return [.. current.ExceptBy(writes.Select(write => write.Path), file => file.Path, StringComparer.Ordinal), .. restored];
    }

    internal void Delete(long revision)
    {
        try
        {
            if (Exists(revision))
            {
                File.Delete(FileOf(revision)!);
            }
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            console.WriteWarning($"the saved copy of revision {revision} cannot be deleted: {exception.Message}");
        }
    }

    // The directory must be private to the user, because the file decides what a later command writes.
    private string? FileOf(long revision)
    {
        string? state = DirectoryIn("XDG_STATE_HOME") ?? DirectoryIn("LOCALAPPDATA") ?? DirectoryIn("HOME", ".local", "state");
        byte[] hash = XxHash3.Hash(Encoding.UTF8.GetBytes($"{node?.ClusterId}\n{node?.Store}\n{path}"));
        string name = $"rollback-{Convert.ToHexStringLower(hash)}-{revision}";
        return state is null ? null : Path.Combine(state, "doozer", name);
    }

    private string? DirectoryIn(string variable, params string[] below) =>
        console.Variable(variable) is { Length: > 0 } root ? Path.Combine([root, .. below]) : null;
}
