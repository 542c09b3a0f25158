using Orleans.Doozer.Grains;

namespace Orleans.Doozer;

/// <summary>Identifies the small requests that keep locks alive. They must not wait for the application's traffic.</summary>
internal static class UrgentRequests
{
    private static readonly string[] LockDirectories =
        [LockFile.Locks + "/", LockFile.Semaphores + "/", JobFiles.Directory + "/"];

    /// <summary>Gets the marker of the read that starts watches. All later polls of locks wait for that read.</summary>
    public static object WatchStart { get; } = new();

    /// <summary>Determines whether a request concerns leases, may be a holder's poll of its lock, or delays one.</summary>
    public static bool Includes(object? request) => request switch
    {
        LeaseRequest => true,
        PathRequest { Read.Consistency: ReadConsistency.Linearizable } read => IsLockFile(read.Path),
        _ => request == WatchStart,
    };

    /// <summary>Determines whether a path belongs to a lock, a semaphore or a job.</summary>
    public static bool IsLockFile(string path) =>
        Array.Exists(LockDirectories, directory => path.StartsWith(directory, StringComparison.Ordinal));
}
