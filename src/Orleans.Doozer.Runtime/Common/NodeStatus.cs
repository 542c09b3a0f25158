using System.ComponentModel;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.Operations.Health;

namespace Orleans.Doozer.Runtime.Requests;

/// <summary>
/// A node's local view of one store. It needs no messages, so it is available without a quorum. Other nodes may report something
/// different; query all nodes to determine the cluster's state.
/// </summary>
[GenerateSerializer, Immutable, Alias("doozer.NodeStatus")]
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record NodeStatus
{
    /// <summary>Gets the node's id.</summary>
    [Id(0)]
    public required NodeId Node { get; init; }

    /// <summary>Gets the store's name.</summary>
    [Id(1)]
    public required string Store { get; init; }

    /// <summary>Gets the address at which clients reach the node.</summary>
    [Id(2)]
    public required string Address { get; init; }

    /// <summary>Gets the machine's name.</summary>
    [Id(3)]
    public required string HostName { get; init; }

    /// <summary>Gets the program's version.</summary>
    [Id(4)]
    public required string Version { get; init; }

    /// <summary>Gets the silo's uptime. It resets when a silo that was declared dead restarts in the same process.</summary>
    [Id(5)]
    public required TimeSpan Uptime { get; init; }

    /// <summary>Gets the cluster's name.</summary>
    [Id(6)]
    public required string ClusterName { get; init; }

    /// <summary>Gets the cluster's id, which is empty until the node has bootstrapped or joined a cluster.</summary>
    [Id(7)]
    public required string ClusterId { get; init; }

    /// <summary>Gets the kind of journal that stores the node's votes: <c>sqlite</c>, or <c>memory</c> if not durable.</summary>
    [Id(8)]
    public required string Journal { get; init; }

    /// <summary>Gets whether the node knows the voters and has a state. Until then, the properties below are empty.</summary>
    [Id(9)]
    public required bool HasJoined { get; init; }

    /// <summary>Gets the leader as this node knows it, or <see cref="NodeId.None"/>.</summary>
    [Id(10)]
    public required NodeId Leader { get; init; }

    /// <summary>Gets the round of the leader's ballot, or of the highest ballot seen.</summary>
    [Id(11)]
    public required long BallotRound { get; init; }

    /// <summary>Gets the voters of the next slot.</summary>
    [field: Id(12)]
    public required IReadOnlyList<NodeId> Voters { get; init => field = SerializableList.From(value); }

    /// <summary>Gets whether this node is one of the <see cref="Voters"/>.</summary>
    [Id(13)]
    public required bool IsVoter { get; init; }

    /// <summary>Gets whether this node lacks slots that it knows to be decided.</summary>
    [Id(14)]
    public required bool IsBehind { get; init; }

    /// <summary>Gets the last slot that this node applied.</summary>
    [Id(15)]
    public required Slot Applied { get; init; }

    /// <summary>Gets the highest slot in which this node's acceptor holds a batch, decided or not.</summary>
    [Id(16)]
    public required Slot Accepted { get; init; }

    /// <summary>Gets the latest revision on this node.</summary>
    [Id(17)]
    public required Revision Revision { get; init; }

    /// <summary>Gets the oldest revision in the history.</summary>
    [Id(18)]
    public required Revision OldestRevision { get; init; }

    /// <summary>Gets the number of files.</summary>
    [Id(19)]
    public required long Files { get; init; }

    /// <summary>Gets the total size of all paths and values, in bytes.</summary>
    [Id(20)]
    public required long Bytes { get; init; }

    /// <summary>Gets the leader's ballot, or the highest ballot seen.</summary>
    [Id(21)]
    public Ballot Ballot { get; init; }

    /// <summary>Gets the promised ballot. This node's acceptor rejects all lower ones.</summary>
    [Id(22)]
    public Ballot Promised { get; init; }

    /// <summary>Gets the highest slot that this node knows to be decided, whether or not it has applied it.</summary>
    [Id(23)]
    public Slot Decided { get; init; }

    /// <summary>Gets the size of the data directory in bytes, or null if there is none or it was not measured.</summary>
    [Id(24)]
    public long? DataBytes { get; init; }

    /// <summary>Gets the free bytes on the data disk, or null if there is none or it was not measured.</summary>
    [Id(25)]
    public long? FreeBytes { get; init; }

    /// <summary>Gets whether this node has stopped voting because its disk is full.</summary>
    [Id(26)]
    public bool IsDiskFull { get; init; }

    /// <summary>Gets the failure that stopped this node from voting and serving, or null if it has not failed.</summary>
    [Id(27)]
    public string? Broken { get; init; }

    /// <summary>Gets whether the node is shutting down.</summary>
    [Id(28)]
    public bool IsLeaving { get; init; }

    /// <summary>Gets a disk problem, or null. It prevents writes only if <see cref="IsDiskDamaged"/>.</summary>
    [Id(29)]
    public string? DiskProblem { get; init; }

    /// <summary>Gets the number of voters that this node maintains automatically while it leads, or 0 for none.</summary>
    [Id(30)]
    public int VotersWanted { get; init; }

    /// <summary>Gets this node's limit for <see cref="Bytes"/>. Above it, data cannot grow.</summary>
    [Id(31)]
    public long MaxBytes { get; init; }

    /// <summary>Gets notices for the operator, one sentence each, or null if they were not requested.</summary>
    [field: Id(32)]
    public IReadOnlyList<string>? Notices { get; init => field = SerializableList.From(value); }

    /// <summary>
    /// Gets the ids of the nodes that host the membership register, as this node knows them. Null if they were not requested or
    /// there is no register.
    /// </summary>
    [field: Id(33)]
    public IReadOnlyList<string>? RegisterKeepers { get; init => field = SerializableList.From(value); }

    // The ID 34 is reserved, because the nodes of Preview 14 send a Boolean with it.

    /// <summary>Gets the memory that all stores need for their files. Versions that can be evicted do not count.</summary>
    [Id(50)]
    public long MemoryBytes { get; init; }

    /// <summary>Gets the <see cref="MemoryBytes"/> at which this node rejects more data.</summary>
    [Id(51)]
    public long MaxMemoryBytes { get; init; }

    /// <summary>Gets the size of the store's versions.</summary>
    [Id(52)]
    public long VersionBytes { get; init; }

    /// <summary>Gets the size of one snapshot of each of this node's stores. Versions that can be evicted do not count.</summary>
    [Id(53)]
    public long DiskBytes { get; init; }

    /// <summary>Gets the <see cref="DiskBytes"/> at which this node rejects more data, or 0 if there is no limit.</summary>
    [Id(54)]
    public long MaxDiskBytes { get; init; }

    /// <summary>Gets whether no snapshot fits on this node's disk or, if it leads, on those of a majority.</summary>
    [Id(55)]
    internal bool NeedsDiskSpace { get; init; }

    /// <summary>Gets whether the store has access tokens.</summary>
    [Id(56)]
    internal bool HasTokens { get; init; }

    /// <summary>Gets the part of <see cref="Bytes"/> for the files of streams.</summary>
    [Id(57)]
    internal long StreamBytes { get; init; }

    /// <summary>Gets the part of <see cref="MemoryBytes"/> for the files of streams.</summary>
    [Id(58)]
    internal long StreamMemoryBytes { get; init; }

    /// <summary>Gets the part of <see cref="StreamBytes"/> for delayed batches.</summary>
    [Id(111)]
    internal long DelayedBytes { get; init; }

    /// <summary>Gets the part of <see cref="StreamMemoryBytes"/> for delayed batches.</summary>
    [Id(112)]
    internal long DelayedMemoryBytes { get; init; }

    /// <summary>Gets a sentence on the progress of a long catch-up, or null if there is none.</summary>
    [Id(35)]
    public string? CatchUp { get; init; }

    /// <summary>Gets whether the node does not vote because its journal is damaged or unreadable.</summary>
    [Id(36)]
    public bool IsDiskDamaged { get; init; }

    /// <summary>Gets whether a commit has been running for so long that the node counts as unable to vote.</summary>
    [Id(45)]
    internal bool IsDiskHung { get; init; }

    /// <summary>Gets whether damaged decided data awaits its repair.</summary>
    [Id(37)]
    public bool IsRepairing { get; init; }

    /// <summary>Gets the number of repairs since the silo started.</summary>
    [Id(38)]
    public int Repairs { get; init; }

    /// <summary>Gets whether the silo has begun to stop, which precedes <see cref="IsLeaving"/>. Only peers receive it.</summary>
    [Id(39)]
    internal bool IsStopping { get; init; }

    /// <summary>Gets whether the silo's application grains may still need a store. Only peers receive it.</summary>
    [Id(40)]
    internal bool HasApplicationGrains { get; init; }

    /// <summary>Gets whether a member of the store has a disk, or null if that is unknown. Only peers receive it.</summary>
    [Id(80)]
    internal bool? HasDurableMembers { get; init; }

    /// <summary>Gets whether the peer that asked is excluded from voting in the store. Only peers receive it.</summary>
    [Id(81)]
    internal bool IsCallerStandby { get; init; }

    /// <summary>Gets whether the stopping silo's hooks may still call grains. Only peers receive it.</summary>
    [Id(41)]
    internal bool RunsStopHooks { get; init; }

    /// <summary>Gets the URL at which the node's web UI listens, or null. Its host may be a wildcard.</summary>
    [Id(110)]
    internal string? WebUrl { get; init; }

    /// <summary>Gets the voters that have not answered this node for several seconds.</summary>
    [Id(82)]
    internal string[]? UnreachablePeers { get; init; }

    /// <summary>Gets the slots to which <see cref="Checksums"/> belong, or null if the node reports none.</summary>
    [Id(90)]
    internal long[]? ChecksumSlots { get; init; }

    /// <summary>Gets the state's checksums after some recent slots.</summary>
    [Id(91)]
    internal long[]? Checksums { get; init; }

    /// <summary>Gets how often the memory has contradicted the state's checksum since the silo started.</summary>
    [Id(92)]
    internal int ChecksumMismatches { get; init; }

    /// <summary>Gets whether the node has saved a state that contradicted its checksum.</summary>
    [Id(93)]
    internal bool HasAdoptedChecksum { get; init; }

    /// <inheritdoc cref="DoozerOptions.DisplayName"/>
    [Id(94)]
    internal string? DisplayName { get; init; }

    /// <summary>Gets why the data directory will not last, or null. Unlike a notice, this does not affect health.</summary>
    [Id(95)]
    internal string? DataWarning { get; init; }

    /// <summary>Gets whether the store has reached a limit.</summary>
    public bool IsStoreFull => Usage.Fullest.IsFull;

    /// <summary>Gets how full the store is.</summary>
    internal StoreCapacity Capacity => Usage.Reported;

    /// <summary>Gets the use of each resource.</summary>
    internal StoreUsage Usage => new(
        new(CapacityResource.Size, Bytes, MaxBytes) { LimitsTokens = HasTokens, Streams = new(StreamBytes, DelayedBytes) },
        new(CapacityResource.Memory, MemoryBytes, MaxMemoryBytes) { Streams = new(StreamMemoryBytes, DelayedMemoryBytes) },
        StoreCapacity.OfDisk(DiskBytes, MaxDiskBytes, NeedsDiskSpace, new(StreamMemoryBytes, DelayedMemoryBytes)),
        IsDiskFull);

    /// <summary>Gets whether the node can persist its votes.</summary>
    public bool CanWrite => !IsDiskFull && !IsDiskDamaged && !IsDiskHung && Broken is null;
}
