namespace Orleans.Doozer;

/// <summary>
/// Defines how jobs are stored. Each job is a directory with two files: its state (<c>JobState</c>) and, while it runs, an
/// ephemeral claim that is bound to the lease of the process that runs it.
/// </summary>
internal static class JobFiles
{
    /// <summary>The directory of the jobs.</summary>
    public const string Directory = "/job";

    /// <summary>The maximum length of a job's name, as it appears in a path.</summary>
    public const int MaxNameLength = 200;

    private const string State = "/state";
    private const string Claim = "/claim";

    /// <summary>
    /// Returns the pattern of one job's files, given its directory name. An access token may read only the files of its own jobs.
    /// </summary>
    public static string AllOf(string name) => $"{Directory}/{name}/*";

    /// <summary>Returns the path of a job's state file.</summary>
    public static string StateOf(string name) => $"{Directory}/{name}{State}";

    /// <summary>Returns the path of a job's claim file.</summary>
    public static string ClaimOf(string name) => $"{Directory}/{name}{Claim}";

    /// <summary>Returns the job that a file belongs to and whether it is the state file, or null for an unrelated file.</summary>
    public static (string Name, bool IsState)? Find(string path)
    {
        var slash = path.LastIndexOf('/');
        if (slash <= Directory.Length || path.AsSpan(slash) is not (State or Claim))
        {
            return null;
        }

        return (path[(Directory.Length + 1)..slash], path.EndsWith(State, StringComparison.Ordinal));
    }
}
