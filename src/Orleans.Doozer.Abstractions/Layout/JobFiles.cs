namespace Orleans.Doozer;

/// <summary>
/// Where jobs lie in the store. Each is a directory with two files: its state (<c>JobState</c>), and while it runs the claim, which vanishes with the
/// lease of the process that runs it.
/// </summary>
internal static class JobFiles
{
    /// <summary>The directory of the jobs.</summary>
    public const string Directory = "/job";

    /// <summary>The longest name of a job, in characters of a path.</summary>
    public const int LongestName = 200;

    private const string State = "/state";
    private const string Claim = "/claim";

    /// <summary>All files of a job, by the name of its directory. An access token allows to read those of its own jobs only.</summary>
    public static string AllOf(string name) => $"{Directory}/{name}/*";

    /// <summary>Its state.</summary>
    public static string StateOf(string name) => $"{Directory}/{name}{State}";

    /// <summary>Its claim.</summary>
    public static string ClaimOf(string name) => $"{Directory}/{name}{Claim}";

    /// <summary>Whether a file is the state of a job, and of which.</summary>
    public static (string Name, bool IsState)? Find(string path)
    {
        var slash = path.LastIndexOf('/');
        return slash > Directory.Length && path.AsSpan(slash) is State or Claim ? (path[(Directory.Length + 1)..slash], path.EndsWith(State, StringComparison.Ordinal)) : null;
    }
}
