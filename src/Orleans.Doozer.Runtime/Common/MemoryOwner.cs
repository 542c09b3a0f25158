namespace Orleans.Doozer.Runtime;

/// <summary>The user of a part of a share. Coordination is a separate owner, so that data cannot displace it.</summary>
/// <param name="Token">The name of the access token, or null for all clients without one.</param>
/// <param name="IsCoordination">Whether the memory serves leases, locks, jobs, membership or service discovery.</param>
internal readonly record struct MemoryOwner(string? Token, bool IsCoordination)
{
    /// <summary>Returns the owner of a watch.</summary>
    public static MemoryOwner Of(string? token, Glob glob) => new(token, Coordination.Covers(glob.Scope));

    /// <summary>Returns the owner of a write. Deleting data is not coordination, although no size limit applies to it.</summary>
    public static MemoryOwner Of(string? token, DoozerTransaction transaction) => new(
        token,
        transaction.Then.Length > 0
            && Array.TrueForAll(transaction.Then, static write => Coordination.Covers(write.Path))
            && Array.TrueForAll(transaction.Else, static write => Coordination.Covers(write.Path))
            && WriteClasses.Of(transaction) > WriteClass.Data);
}
