using Orleans.Doozer.Viewer.Access;
using Orleans.Doozer.Viewer.Api;

namespace Orleans.Doozer.Viewer.Feeds;

internal sealed record LocksFrame(
    string Type, long At, long Revision, int Leases, int Count, int Unexamined, int Waiting, int Contended, int Matching,
    string? Problem, IReadOnlyList<LockInfo> Locks)
{
    /// <summary>Marks the entries that a caller may release. The open pages share the unmarked frame.</summary>
    public LocksFrame For(Caller caller)
    {
        return this with { Locks = [.. Locks.Select(held => held with { Queue = [.. held.Queue.Select(Mark)] })] };

        LockPlace Mark(LockPlace entry) => entry with { Writable = caller.MayWrite(entry.Path) };
    }
}

/// <summary>A lock, an election or a semaphore, with the first entries of its queue.</summary>
internal sealed record LockInfo(
    string Name, string Kind, string Path, int Count, int? Waiting, ValueInfo? Published, IReadOnlyList<LockPlace> Queue);

/// <summary>A holder or a waiter in a lock's queue.</summary>
internal sealed record LockPlace(
    string State, string Path, long Revision, long? Since, string Owner, LeaseInfo? Lease, bool Writable = false);

internal sealed record LeaseInfo(string Id, string? Owner, int? TimeMs, int? LeftMs = null);
