using System.Text;
using Orleans.Doozer.Runtime.Journal;

namespace Orleans.Doozer.Runtime.Node;

/// <summary>
/// Reads and writes the two markers that keep a node from starting with its data, even while no peer can tell it why.
/// A node whose cluster was replaced has a file, which an operator can delete to overrule the decision. A node that has lost
/// votes has a journal record, because starting it again is never safe.
/// </summary>
public static class FenceMarkers
{
    private const string FileName = "cluster-is-over.txt";
    private const string Record = "barred";

    /// <summary>Verifies that a data directory has no marker file.</summary>
    /// <param name="directory">The data directory, or null for a node in memory.</param>
    /// <param name="restores">Whether the node is about to restore a backup.</param>
    /// <exception cref="JournalException">The node is fenced.</exception>
    public static void RequireNone(string? directory, bool restores)
    {
        if (directory is null)
        {
            return;
        }

        var file = PathIn(directory);
        if (!File.Exists(file))
        {
            return;
        }

        if (restores || JournalFile.Exists(directory))
        {
            throw new JournalException(Describe(File.ReadAllText(file), directory));
        }

        // The node has no data of the fenced cluster, so it may join the other one.
        File.Delete(file);
    }

    /// <summary>Writes the marker file.</summary>
    /// <returns>The message for the operator, which every later start repeats.</returns>
    public static async Task<string> WriteAsync(string directory, string reason)
    {
        var file = PathIn(directory);
        try
        {
            await Task.Factory.StartNew(
                () => Write(directory, reason), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
            return Describe(reason, directory);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            return $"{reason} {DescribeExport(directory)} Do not start it with this data again: "
                + $"the marker '{file}' could not be written: {exception.Message}";
        }
    }

    /// <summary>Names the command that exports the files of a stopped node.</summary>
    public static string DescribeExport(string directory) =>
        $"'doozerd -d {Path.GetFullPath(directory)} --dump' exports its files for 'doozer load'.";

    /// <summary>Verifies that a journal has no marker record.</summary>
    /// <exception cref="JournalException">The node is fenced.</exception>
    internal static void RequireNone(IJournal journal)
    {
        if (journal.GetRecord(Record) is { } reason)
        {
            throw new JournalException(Encoding.UTF8.GetString(reason));
        }
    }

    /// <summary>Determines whether a data directory has the marker file.</summary>
    internal static bool HasFile(string directory) => File.Exists(PathIn(directory));

    /// <summary>Returns the text of the marker record, or null if there is none.</summary>
    internal static string? Read(SqliteReader reader) =>
        reader.Record(Record) is { } reason ? Encoding.UTF8.GetString(reason) : null;

    /// <summary>Writes the marker record.</summary>
    internal static Task WriteAsync(IJournal journal, string reason) =>
        journal.PutRecordAsync(Record, Encoding.UTF8.GetBytes(reason), CancellationToken.None);

    private static void Write(string directory, string reason)
    {
        DataDirectory.EnsureCreated(directory);

        // The file's existence is the marker, so the node stays fenced even if the disk has no room for the text.
        File.Open(PathIn(directory), FileMode.OpenOrCreate).Dispose();
        DurableFile.Write(PathIn(directory), reason, isPrivate: false);
    }

    private static string Describe(string reason, string directory) => !JournalFile.Exists(directory) ? reason
        : $"{reason} {DescribeExport(directory)} To resume with this data instead, stop the other cluster permanently, "
            + $"delete '{PathIn(directory)}', and do the same on every node of this cluster.";

    private static string PathIn(string directory) => Path.Combine(Path.GetFullPath(directory), FileName);
}
