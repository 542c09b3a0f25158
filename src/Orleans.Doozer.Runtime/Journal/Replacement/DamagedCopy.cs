namespace Orleans.Doozer.Runtime.Journal;

/// <summary>
/// Moves a damaged journal into a subdirectory, where the salvage commands can still read it. Creating the staging directory
/// commits the move: from then on, <see cref="DataDirectory"/> finishes it before it opens any file.
/// </summary>
internal static class DamagedCopy
{
    private const string Name = "damaged-copy";
    private const string StagingName = Name + ".moving";

    // Older versions know no staging directory, but refuse to start while a WAL or a bound remains without its database.
    private static readonly string[] Files =
        [JournalDatabase.FileName, JournalDatabase.WalName, JournalDatabase.FileName + "-shm", IdentityFile.Name, BoundFile.Name];

    public static string PathIn(string directory) => Path.Combine(directory, Name);

    public static bool Exists(string directory) => Path.Exists(PathIn(directory));

    /// <summary>Determines whether a move was committed and is unfinished.</summary>
    public static bool IsMoving(string directory)
    {
        var staging = Path.Combine(directory, StagingName);
        PrivateFile.RequireNoLink(staging);
        return Directory.Exists(staging);
    }

    /// <summary>Performs or finishes the move. The caller holds the directory's lock.</summary>
    public static void Move(string directory)
    {
        foreach (var step in ListSteps(directory))
        {
            step();
        }
    }

    /// <summary>Lists the steps of a move. After a crash, they can be repeated from the first.</summary>
    public static IEnumerable<Action> ListSteps(string directory)
    {
        var staging = Path.Combine(directory, StagingName);
        yield return () => JoinMarker.Write(directory);
        yield return () => DataDirectory.EnsureCreated(staging);
        yield return () => DiskSync.SyncDirectory(directory);
        foreach (var name in Files.Where(name => File.Exists(Path.Combine(directory, name))))
        {
            yield return () => File.Move(Path.Combine(directory, name), Path.Combine(staging, name));
        }

        yield return () => DiskSync.SyncDirectory(staging);
        yield return () => DiskSync.SyncDirectory(directory);
        yield return () => Directory.Move(staging, PathIn(directory));
        yield return () => DiskSync.SyncDirectory(directory);
    }
}
