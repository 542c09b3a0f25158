using Orleans.Doozer.Grains;

namespace Orleans.Doozer;

/// <summary>Identifies the small requests that keep locks alive. They must not wait for the application's traffic.</summary>
internal static class UrgentRequests
{
    private static readonly string[] LockDirectories =
        [LockFile.Locks + "/", LockFile.Semaphores + "/", JobFiles.Directory + "/"];

    /// <summary>Determines whether a request concerns leases, or may be a holder's poll of its lock.</summary>
    public static bool Includes(object? request) => request switch
    {
        LeaseRequest => true,
        PathRequest { Read.Consistency: ReadConsistency.Linearizable } read => IsLockFile(read.Path),
        _ => false,
    };

    /// <summary>Determines whether a path belongs to a lock, a semaphore or a job.</summary>
    public static bool IsLockFile(string path) =>
        Array.Exists(LockDirectories, directory => path.StartsWith(directory, StringComparison.Ordinal));
}
