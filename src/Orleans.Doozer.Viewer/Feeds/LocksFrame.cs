namespace Orleans.Doozer.Viewer.Feeds;

internal sealed record LocksFrame(
    string Type, long At, long Revision, int Leases, int Count, int Unexamined, int Waiting, int Contended, int Matching,
    string? Problem, IReadOnlyList<LockInfo> Locks);

/// <summary>A lock, an election or a semaphore, with the first entries of its queue.</summary>
internal sealed record LockInfo(
    string Name, string Kind, string Path, int Count, int? Waiting, PublishedValue? Published, IReadOnlyList<LockPlace> Queue);

/// <summary>The value that the leader of an election has published.</summary>
internal sealed record PublishedValue(int Length, string Encoding, string Value, bool Truncated);

/// <summary>A holder or a waiter in a lock's queue.</summary>
internal sealed record LockPlace(string State, string Path, long Revision, long? Since, string Owner, LeaseInfo? Lease);

internal sealed record LeaseInfo(string Id, string? Owner, int? TimeMs, int? LeftMs = null);
