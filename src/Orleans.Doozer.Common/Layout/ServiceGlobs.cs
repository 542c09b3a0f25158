namespace Orleans.Doozer;

/// <summary>The globs of the locks, elections, jobs, settings, endpoints and Data Protection keys that carry a service's name.
/// </summary>
internal static class ServiceGlobs
{
    /// <summary>The client's escape for a slash within a name.</summary>
    private const string Slash = "%2F";
    private const string Elections = $"{LockFile.Locks}/{LockQueueFiles.EscapedElectionPrefix}";

    public static string[] Reads(IReadOnlyList<string> services) =>
        services.Count == 0 ? [] : [.. services.Select(service => $"/config/{service}/**"), $"{ServiceFiles.Root}/**"];

    public static string[] Writes(IReadOnlyList<string> services) => [.. services.SelectMany(WritesOf)];

    private static string[] WritesOf(string name) =>
    [
        $"{LockFile.Locks}/{name}/**", $"{LockFile.Locks}/{name}{Slash}*/**",
        $"{Elections}{name}/**", $"{Elections}{name}{Slash}*/**",
        $"{LockFile.Leaders}/{name}", $"{LockFile.Leaders}/{name}{Slash}*",
        $"{LockFile.Semaphores}/{name}/**", $"{LockFile.Semaphores}/{name}{Slash}*/**",
        JobFiles.AllOf(name), JobFiles.AllOf($"{name}{Slash}*"),
        $"{ServiceFiles.Root}/{name}/**",
        $"/keys/{name}/*",
    ];
}
