namespace Orleans.Doozer;

/// <summary>
/// Defines the files that serve coordination, which may use the reserves of a full store (<see cref="Ceiling"/>).
/// </summary>
internal static class Coordination
{
    private const int MaxValueBytes = 4 << 10;
    private const int MaxStateBytes = 64 << 10;

    // The deepest files are /lock/NAME/shared/NUMBER and /orleans/CLUSTER/silo/ADDRESS.
    private const int MaxDepth = 4;

    private static readonly string[] EphemeralDirectories =
        [LockFile.Locks, LockFile.Semaphores, LockFile.Leaders, ServiceFiles.Root, JobFiles.Directory];

    private static readonly string[] AdministrativeDirectories =
        [ControlPaths.Root + "/access", ControlPaths.Root + "/access-keys", ControlPaths.TokenLimits, ControlPaths.Nodes,
            ControlPaths.Voters, ControlPaths.Root + "/versions"];

    private static readonly string[] AllDirectories =
        [ControlPaths.Leases, OrleansFiles.Membership, .. EphemeralDirectories, .. AdministrativeDirectories];

    /// <summary>Gets the directories that contain every file for which <see cref="Contains"/> is true.</summary>
    public static IReadOnlyList<string> Directories => AllDirectories;

    /// <summary>Determines whether a path is in one of the <see cref="Directories"/>.</summary>
    public static bool Covers(string path) => IsWithin(path, AllDirectories);

    public static bool IsMembership(string path) => DoozerPath.IsAtOrBelow(path, OrleansFiles.Membership);

    public static bool IsAdministrative(string path) => IsWithin(path, AdministrativeDirectories);

    public static bool IsJobState(string path) =>
        DoozerPath.IsAtOrBelow(path, JobFiles.Directory) && JobFiles.Find(path) is { IsState: true };

    /// <summary>Determines whether a file serves coordination, and so may take memory from the reserve.</summary>
    public static bool Contains(string path, int valueLength, LeaseId lease)
    {
        if (!lease.IsNone)
        {
            return IsWithin(path, EphemeralDirectories) && IsSmall(path, valueLength, MaxValueBytes);
        }

        if (LeaseId.IsBelowDirectory(path) || IsMembership(path))
        {
            return IsSmall(path, valueLength, MaxValueBytes);
        }

        if (!ControlPaths.Contains(path))
        {
            return IsJobState(path) && IsSmall(path, valueLength, MaxStateBytes);
        }

        return IsAdministrative(path) && IsSmall(path, valueLength, MaxStateBytes);
    }

    private static bool IsSmall(string path, int valueLength, int maxBytes) =>
        valueLength <= maxBytes && path.AsSpan().Count('/') <= MaxDepth;

    private static bool IsWithin(string path, string[] directories)
    {
        foreach (var directory in directories)
        {
            if (DoozerPath.IsAtOrBelow(path, directory))
            {
                return true;
            }
        }

        return false;
    }
}
