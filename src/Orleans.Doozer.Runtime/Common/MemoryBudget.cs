using System.Collections.Immutable;
using Orleans.Doozer.KeyStore;

namespace Orleans.Doozer.Runtime;

/// <summary>
/// Divides a node's heap among everything that grows with load or with faults, for all its stores together. The files get what
/// the other shares leave. docs/reference/resources.md shows the result.
/// </summary>
/// <remarks>
/// A limit that the application changed keeps its meaning: it replaces the share, and the application must provide the memory.
/// </remarks>
internal sealed class MemoryBudget
{
    /// <summary>The size of Orleans' grain directory caches in a silo that hosts only the store.</summary>
    public const int DirectoryCacheEntries = 10_000;

    /// <summary>The size up to which a message needs no share of the memory for transfers.</summary>
    public const int SmallMessageBytes = 4096;

    private const long MiB = 1 << 20;

    // An application's silo keeps Orleans' default of a million entries, whose tables are allocated at startup.
    private const long DefaultDirectoryCacheBytes = 18 * MiB;

    // With a smaller share, a store needs the memory for its files, so it accepts the pauses of a compaction.
    private const long DefragmentedFileBytes = 512 * MiB;
    private readonly DoozerOptions _options;
    private readonly DoozerOptions _defaults = new();
    private readonly int _stores;
    private Func<StateMachine?>[] _machines = [];

    /// <summary>Creates the budget of a heap of <paramref name="memory"/> bytes, by default this process's.</summary>
    public MemoryBudget(DoozerOptions options, long? memory = null)
    {
        var heap = memory ?? ProcessLimits.Memory;
        _options = options;
        _stores = Math.Max(1, options.Stores.Distinct(StringComparer.Ordinal).Count());
        RuntimeBytes = (32 * MiB) + (heap / 8) + (options.RefuseOtherGrains ? 0 : DefaultDirectoryCacheBytes);
        HistoryBytes = Math.Min(heap / 8, _stores * 288 * MiB);
        PendingBytes = Math.Clamp(heap / 16, 4 * MiB, 544 * MiB);
        ForwardedBytes = Math.Clamp(heap / 32, 2 * MiB, 256 * MiB);
        WatchBytes = Math.Min(heap / 16, 1024 * MiB);
        BacklogBytes = BacklogOf(heap);
        WindowBytes = Math.Clamp(heap / 128, MiB, _stores * 32 * MiB);
        LogBytes = Math.Clamp(heap / 64, 2 * MiB, _stores * 4 * MiB);
        LagBytes = Math.Clamp(heap / 64, 2 * MiB, _stores * 256 * MiB);
        DecodedBytes = Math.Min(heap / 64, _stores * 64 * MiB);

        // A heap below the recommended minimum is overcommitted, because it would otherwise hold hardly any file.
        var rest = heap - OtherBytes - (options.InMemory ? HistoryBytes : 0);
        FileBytes = Math.Max(rest, heap / 5);

        var hasOwnPendingLimit = options.MaxPendingBytes != _defaults.MaxPendingBytes
            || options.MaxPendingRequests > _defaults.MaxPendingRequests;
        PendingWrites = new(hasOwnPendingLimit ? long.MaxValue : PendingBytes);
        Watches = new(options.MaxWatchers != _defaults.MaxWatchers ? long.MaxValue : WatchBytes);
        Directories = new(WatchBytes / 2, Watches);
        WatchBuffers = new(WatchBytes / 4, Watches);
        PushedPages = new(WatchBytes / 8, Watches);
        Votes = new(BacklogBytes);
        FutureReads = new(heap / 128);
        Leases = new(heap / 64);
        Disk = new(this);
    }

    /// <summary>Gets the default of <see cref="DoozerOptions.HistoryBytes"/>.</summary>
    public static long DefaultHistoryBytes => Math.Min(ProcessLimits.Memory / 8, 256 * MiB);

    /// <summary>Gets the default of <see cref="DoozerOptions.MaxStoreBytes"/>.</summary>
    public static long DefaultStoreBytes => Math.Min(ProcessLimits.Memory / 8, 2048 * MiB);

    /// <summary>Gets the default of <see cref="DoozerOptions.MaxPendingBytes"/>.</summary>
    public static long DefaultPendingBytes =>
        Math.Clamp(Math.Min(ProcessLimits.Memory / 16, (ProcessLimits.Memory / 4) - (36 * MiB)), 2 * MiB, 256 * MiB);

    /// <summary>Gets whether the runtime's share can hold the buffers that <see cref="SmallBlockPipe"/> avoids.</summary>
    public static bool CoversPooledBuffers => ProcessLimits.Memory >= 1024 * MiB;

    /// <summary>Gets the share of the files, their versions and the remembered requests.</summary>
    public long FileBytes { get; }

    /// <summary>Gets the sum of all other shares.</summary>
    public long OtherBytes => RuntimeBytes + HistoryBytes + PendingBytes + ForwardedBytes + WatchBytes + BacklogBytes
        + WindowBytes + LogBytes + LagBytes + DecodedBytes;

    /// <summary>Gets by how many bytes the stores may still grow. It is negative if they exceed their share.</summary>
    public long FreeBytes => FileBytes - Files.UsedBytes;

    /// <summary>Gets how the stores use <see cref="FileBytes"/>.</summary>
    public CapacityShare Files
    {
        get
        {
            var files = new CapacityShare(FileBytes);
            foreach (var state in Machines)
            {
                files = files.Add(state, SizeOf(state));
            }

            return files;
        }
    }

    /// <summary>Gets the states of the stores that have one.</summary>
    public IEnumerable<StateMachine> Machines => _machines.Select(static machine => machine()).OfType<StateMachine>();

    /// <summary>Gets the budget of the disk that the same stores share.</summary>
    public DiskBudget Disk { get; }

    /// <summary>Gets the account of the writes that wait for the leader's answer.</summary>
    public MemoryAccount PendingWrites { get; }

    /// <summary>Gets the account of the watches, their streams and their directories.</summary>
    public MemoryAccount Watches { get; }

    /// <summary>Gets the part of <see cref="Watches"/> for the directory grains.</summary>
    public MemoryAccount Directories { get; }

    /// <summary>Gets the part of <see cref="Watches"/> for the changes that wait for a directory or a subscriber.</summary>
    public MemoryAccount WatchBuffers { get; }

    /// <summary>Gets the part of <see cref="Watches"/> for the pages that may still be queued for Orleans clients.</summary>
    public MemoryAccount PushedPages { get; }

    /// <summary>Gets the account of the batches whose votes wait for the disk. The backlog holds the same arrays.</summary>
    public MemoryAccount Votes { get; }

    /// <summary>Gets the account of the reads that wait for a revision. It is a part of the runtime's share.</summary>
    public MemoryAccount FutureReads { get; }

    /// <summary>Gets the account of the lease requests that wait for the leader. It is a part of the runtime's share.</summary>
    public MemoryAccount Leases { get; }

    /// <summary>Gets the right to hold a copied snapshot in memory, which one store has at a time.</summary>
    public SemaphoreSlim SnapshotCopy { get; } = new(1);

    /// <summary>Gets the bytes of one peer's requests that one store may hold. Two peers usually forward writes.</summary>
    public long PeerQueueBytes => ForwardedBytes / 2 / _stores;

    // With values of 1 MB, Orleans' connection buffers peak at 16 MiB, and the garbage collector cannot use another 16 MiB. The
    // rest is for the runtime's own objects, the TransferBudget, and the state of a snapshot that is being saved.
    private long RuntimeBytes { get; }

    private long HistoryBytes { get; }

    private long PendingBytes { get; }

    private long ForwardedBytes { get; }

    private long WatchBytes { get; }

    private long BacklogBytes { get; }

    private long WindowBytes { get; }

    private long LogBytes { get; }

    private long LagBytes { get; }

    private long DecodedBytes { get; }

    /// <summary>Returns the share of the journal's unwritten data. It is static because the journal opens first.</summary>
    public static long BacklogOf(long heap) => Math.Clamp(heap / 32, 4 * MiB, 64 * MiB);

    /// <summary>Creates the part of <see cref="PendingWrites"/> for the writes that wait for one access token's limits.</summary>
    public MemoryAccount CreateTokenAccount(MemoryOwner owner) => new(PendingBytes / 4, PendingWrites.For(owner));

    /// <summary>Counts a store's state, while it has one, toward <see cref="FileBytes"/>.</summary>
    public void Track(Func<StateMachine?> machine) =>
        ImmutableInterlocked.Update(ref _machines, machines => [.. machines, machine]);

    /// <summary>Sets the limits of one store's replica, on a disk of the given size.</summary>
    public ReplicaOptions Limit(ReplicaOptions replica, long diskBytes)
    {
        var hasOwnBytes = _options.HistoryBytes != _defaults.HistoryBytes;
        var hasOwnHistory = hasOwnBytes || _options.History > _defaults.History;
        var memoryBytes = hasOwnBytes ? _options.HistoryBytes : Math.Min(_options.HistoryBytes, HistoryBytes / _stores);

        // The log must not fill a small disk, because users cannot free the space that it takes.
        var historyBytes = Math.Min(memoryBytes, Math.Max(MiB, diskBytes / 8 / _stores));
        return replica with
        {
            State = replica.State with
            {
                HistoryBytes = historyBytes,
                HistoryMemoryBytes = hasOwnHistory ? long.MaxValue : HistoryBytes / _stores,
                MayDefragment = FileBytes / _stores >= DefragmentedFileBytes,
            },
            SnapshotBytes = historyBytes / 4,
            RetainedLogBytes = (_options.InMemory ? BacklogBytes : diskBytes / 8) / _stores,

            // The queue holds the same arrays as the pending and the forwarded writes.
            WaitingBytes = Math.Min(64 * MiB, (PendingBytes + ForwardedBytes) / _stores),
            WindowBytes = WindowBytes / _stores,
            LogMemoryBytes = LogBytes / _stores,
            VoterLagBytes = LagBytes / _stores,
            DecodedBytes = DecodedBytes / _stores,
        };
    }

    // A node without a disk keeps its snapshot in memory too.
    private long SizeOf(StateMachine state) =>
        state.MemoryBytes + (_options.InMemory ? SnapshotCodec.EstimateSize(state.Current, requests: 0) : 0);
}
