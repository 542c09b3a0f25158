using System.ComponentModel;
using System.Text;
using Orleans.Doozer.Runtime.Journal;

namespace Orleans.Doozer.Runtime.Node;

/// <summary>
/// Reads and writes the two markers that keep a node from starting with its data, even while no peer can tell it why.
/// A node whose cluster was replaced has a file, which an operator can delete to overrule the decision. A node that has lost
/// votes has a journal record, because starting it again is never safe.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class FenceMarkers
{
    /// <summary>Stands for a cluster whose ID the fenced node could not record. It matches every journal.</summary>
    internal const string UnknownCluster = "unknown";

    private const string FileName = "cluster-is-over.txt";
    private const string ClusterLine = "\nFenced cluster: ";
    private const string Record = "barred";

    /// <summary>Verifies that a data directory has no marker file.</summary>
    /// <param name="directory">The data directory, or null for a node in memory.</param>
    /// <param name="restores">Whether the node is about to restore a backup.</param>
    /// <exception cref="JournalException">The node is fenced.</exception>
    public static void RequireNone(string? directory, bool restores)
    {
        if (FindFence(directory, restores, ignoresMarkerWithoutId: false) is { } fence)
        {
            throw new JournalException(fence);
        }
    }

    /// <summary>Writes a marker file that names no cluster, as a refused restore does.</summary>
    /// <returns>The message for the operator, which every later start repeats.</returns>
    public static async Task<string> WriteAsync(string directory, string reason) =>
        await TryWriteAsync(directory, reason, clusterId: null) is { } failure
            ? $"{reason} {DescribeExport(directory)} {failure}"
            : Describe(reason, directory);

    /// <summary>Names the command that exports the files of a stopped node.</summary>
    public static string DescribeExport(string directory) =>
        $"'doozerd -d {ShellWord.Of(Path.GetFullPath(directory))} --dump' exports its files for 'doozer load'.";

    /// <summary>Verifies that a journal has no marker record.</summary>
    /// <exception cref="JournalException">The node is fenced.</exception>
    internal static void RequireNone(IJournal journal)
    {
        if (journal.GetRecord(Record) is { } reason)
        {
            throw new JournalException(Encoding.UTF8.GetString(reason));
        }
    }

    /// <summary>Returns why the marker file fences a directory, or null. Deletes a marker whose data is gone.</summary>
    internal static string? FindFence(string? directory, bool restores, bool ignoresMarkerWithoutId)
    {
        if (directory is null || ReadFile(directory) is not var (reason, fenced))
        {
            return null;
        }

        if (restores)
        {
            return Describe(reason, directory);
        }

        if (!JournalFile.Exists(directory) || (fenced is not (null or UnknownCluster) && HasOtherCluster(directory, fenced)))
        {
            // The node has no data of the fenced cluster, so it may start in another one.
            File.Delete(PathIn(directory));
            return null;
        }

        return fenced is null && ignoresMarkerWithoutId ? null : Describe(reason, directory);
    }

    /// <summary>Writes the marker file, and returns the warning for the operator if that fails.</summary>
    internal static async Task<string?> TryWriteAsync(string directory, string reason, string? clusterId)
    {
        var text = clusterId is null ? reason : $"{reason}{ClusterLine}{clusterId}\n";
        try
        {
            await Task.Factory.StartNew(
                () => Write(directory, text, namesCluster: clusterId is not null),
                CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
            return null;
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            return "Do not start this node with its data again: "
                + $"the marker '{PathIn(directory)}' could not be written: {exception.Message}";
        }
    }

    /// <summary>Determines whether a data directory has a marker file with a cluster ID.</summary>
    internal static bool NamesCluster(string directory) => ReadFile(directory)?.ClusterId is not null;

    /// <summary>Returns the text of the marker record, or null if there is none.</summary>
    internal static string? Read(SqliteReader reader) =>
        reader.Record(Record) is { } reason ? Encoding.UTF8.GetString(reason) : null;

    /// <summary>Writes the marker record.</summary>
    internal static Task WriteAsync(IJournal journal, string reason) =>
        journal.PutRecordAsync(Record, Encoding.UTF8.GetBytes(reason), CancellationToken.None);

    /// <summary>Adds the operator's choices to the reason for a fence.</summary>
    internal static string Describe(string reason, string directory) => !JournalFile.Exists(directory) ? reason
        : $"{reason} {DescribeExport(directory)} To resume with this data instead, stop the other cluster permanently, "
            + $"delete '{PathIn(directory)}', and do the same on every node of this cluster.";

    private static (string Reason, string? ClusterId)? ReadFile(string directory)
    {
        if (!File.Exists(PathIn(directory)))
        {
            return null;
        }

        // A crash or a full disk has interrupted the write. A refused restore leaves its text.
        if (new FileInfo(PathIn(directory)).Length == 0)
        {
            return ("This node is fenced.", UnknownCluster);
        }

        try
        {
            var parts = File.ReadAllText(PathIn(directory)).Split(ClusterLine, 2, StringSplitOptions.TrimEntries);
            return (parts[0], parts is [_, { Length: > 0 } id] ? id : null);
        }
        catch (UnauthorizedAccessException exception)
        {
            // A node can read its own markers, so another user's refused restore has left this one.
            return ($"This node has a fence marker that it cannot read: {exception.Message}", null);
        }
    }

    private static bool HasOtherCluster(string directory, string fenced)
    {
        try
        {
            using var data = DataDirectory.OpenForReading(directory);
            return data.ClusterId is { } own && own != fenced;
        }
        catch (JournalException)
        {
            // An unreadable journal does not disprove the marker, which the caller then reports.
            return false;
        }
    }

    private static void Write(string directory, string reason, bool namesCluster)
    {
        DataDirectory.EnsureCreated(directory);

        // An empty file fences the node even if the disk has no room for the text. A stale marker may belong to another user.
        if (namesCluster && !NamesCluster(directory))
        {
            File.Delete(PathIn(directory));
            File.Create(PathIn(directory)).Dispose();
        }

        DurableFile.Write(PathIn(directory), reason, isPrivate: false);
    }

    private static string PathIn(string directory) => Path.Combine(Path.GetFullPath(directory), FileName);
}
