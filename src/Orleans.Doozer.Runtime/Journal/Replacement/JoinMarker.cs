namespace Orleans.Doozer.Runtime.Journal;

/// <summary>The file that keeps a node that has moved its journal aside from bootstrapping, until it has joined again.</summary>
internal static class JoinMarker
{
    private const string FileName = "must-join.txt";

    public static bool Exists(string directory) => File.Exists(Path.Combine(directory, FileName));

    public static void Write(string directory) =>
        DurableFile.Write(Path.Combine(directory, FileName), Describe(directory) + "\n");

    public static void Delete(string directory) => File.Delete(Path.Combine(directory, FileName));

    public static string Describe(string directory) =>
        "This node has moved its damaged journal aside, so it only joins the nodes on its list and bootstraps no cluster. "
        + $"If its cluster is permanently gone, delete '{Path.Combine(directory, FileName)}' and restart it.";
}
