using System.ComponentModel;
using System.Diagnostics.Metrics;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.Operations.Health;
using Orleans.Doozer.Runtime.Requests;

namespace Orleans.Doozer.Runtime.Diagnostics;

/// <summary>
/// A node's metrics, under the meter <c>Orleans.Doozer</c>. Nothing is recorded without a listener, and recording does not
/// allocate. An instance may outlive the silo, so counters continue when a host restarts its silo in the same process.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class DoozerMetrics : IDisposable
{
    /// <summary>The meter's name.</summary>
    public const string MeterName = "Orleans.Doozer";

    /// <summary>The duration in seconds of writes that this node received, tagged with their <c>outcome</c>.</summary>
    public const string WriteDuration = "doozer.write.duration";

    /// <summary>The duration in seconds of reads that this node received.</summary>
    public const string ReadDuration = "doozer.read.duration";

    /// <summary>The duration in seconds of the journal's disk syncs.</summary>
    public const string SyncDuration = "doozer.journal.sync.duration";

    /// <summary>Events delivered to watches on this node.</summary>
    public const string WatchEvents = "doozer.watch.events";

    /// <summary>The free bytes on the node's data disk. An in-memory node does not report it.</summary>
    public const string DiskFree = "doozer.disk.free";

    /// <summary>The tag of <see cref="WriteDuration"/> and <see cref="ReadDuration"/>.</summary>
    public const string OutcomeTag = "outcome";

    /// <summary>The value of <see cref="OutcomeTag"/> for a successful request.</summary>
    public const string OutcomeOk = "ok";

    // The buckets range from 0.1 ms, an in-memory read, to the request timeout of 10 s.
    private static readonly InstrumentAdvice<double> Buckets = new()
    {
        HistogramBucketBoundaries =
            [0.0001, 0.00025, 0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10],
    };

    private readonly Histogram<double> _writes;
    private readonly Histogram<double> _reads;
    private readonly Histogram<double> _syncs;
    private readonly Counter<long> _watchEvents;
    private readonly Counter<long> _leaderChanges;
    private readonly Counter<long> _rejected;
    private readonly Counter<long> _limitedWrites;
    private volatile Func<IEnumerable<NodeStatus>>? _stores;
    private volatile Func<long?>? _freeBytes;

    /// <summary>Creates the meter and its instruments.</summary>
    public DoozerMetrics()
        : this(isPublished: true)
    {
    }

    private DoozerMetrics(bool isPublished)
    {
        Meter = new Meter(new MeterOptions(MeterName) { Scope = this });
        if (!isPublished)
        {
            Meter.Dispose();
        }

        _writes = Meter.CreateHistogram(WriteDuration, "s", "Duration of writes received by this node.", null, Buckets);
        _reads = Meter.CreateHistogram(ReadDuration, "s", "Duration of reads received by this node.", null, Buckets);
        _syncs = Meter.CreateHistogram(SyncDuration, "s", "Duration of the journal's disk syncs.", null, Buckets);
        _watchEvents = Meter.CreateCounter<long>(WatchEvents, description: "Events delivered to watches on this node.");
        _leaderChanges = Meter.CreateCounter<long>("doozer.leader.changes",
            description: "Leader or ballot changes observed by this node.");
        _rejected = Meter.CreateCounter<long>("doozer.ballots.rejected", description: "Rejections of this node's ballots.");
        _limitedWrites = Meter.CreateCounter<long>("doozer.token.writes.limited",
            description: "Writes that this node delayed or rejected because of an access token's limits.");
        TokenGauge("doozer.token.bytes", "Bytes of the files that an access token wrote last.", token => token.Bytes);
        TokenGauge("doozer.token.projected.bytes", "Those bytes with the room that the token's stream events reserve.",
            token => token.ProjectedBytes);
        TokenGauge("doozer.token.bytes.max", "The storage quota of an access token, in bytes.", token => token.Limits.Quota);
        TokenGauge("doozer.token.rate.max", "The changes per second that an access token may make.", token => token.Limits.Rate);
        Gauge("doozer.store.revision", "The latest revision on this node.", status => status.Revision.Value);
        Gauge("doozer.store.revision.oldest", "The oldest revision in the history.", status => status.OldestRevision.Value);
        Gauge("doozer.store.files", "Files in the store.", status => status.Files);
        Gauge("doozer.store.bytes", "Bytes of all paths and values.", status => status.Bytes);
        Gauge("doozer.store.bytes.max", "The store size limit of this node, in bytes.", status => status.MaxBytes);
        CapacityGauge("doozer.store.capacity.bytes", "Use of the resource that limits the store.", use => use.UsedBytes);
        CapacityGauge("doozer.store.capacity.bytes.max", "The limit of that resource on this node.", use => use.LimitBytes);
        CapacityGauge("doozer.store.capacity.projected.percent", "The projected use of that resource, which decides the warning.",
            use => (long)use.ProjectedPercent);
        Gauge("doozer.store.versions.bytes", "Bytes of the versions.", status => status.VersionBytes);
        Gauge("doozer.files.memory.bytes", "Memory of the files of all stores, without versions that can be evicted.",
            status => status.MemoryBytes);
        Gauge("doozer.files.memory.bytes.max", "The files' share of this node's memory.", status => status.MaxMemoryBytes);
        Gauge("doozer.slot.applied", "The last slot applied on this node.", status => status.Applied.Value);
        Gauge("doozer.slot.decided", "The highest slot that this node knows to be decided.", status => status.Decided.Value);
        Gauge("doozer.slot.accepted", "The highest slot in this node's acceptor.", status => status.Accepted.Value);
        Gauge("doozer.ballot.round", "The round of the leader's ballot.", status => status.BallotRound);
        Gauge("doozer.voters.missing", "Voters that are unreachable from this node or were declared dead.",
            status => status.Voters.Count(IsMissing));
        Flag("doozer.joined", "1 if the node has joined the store.", status => status.HasJoined);
        Flag("doozer.voter", "1 if the node is a voter.", status => status.IsVoter);
        Flag("doozer.leader", "1 if the node is the leader.", status => status.Leader == status.Node);
        Flag("doozer.leader.known", "1 if the node knows the current leader.", status => !status.Leader.IsNone);
        Gauge("doozer.behind", "1 if the node has not applied all slots that it knows to be decided.",
            status => status.IsBehind ? 1 : 0);
        Flag(
            "doozer.writable",
            "1 if the node accepts writes: there is a leader, a majority can vote, and this node has a working disk, "
                + "is below its store size limit and has not faulted.",
            IsWritable);
        Gauge("doozer.disk.healthy", "0 if the node's disk is slow or reports errors.",
            status => status.DiskProblem is null && status.CanWrite ? 1 : 0);
        Gauge("doozer.disk.damaged", "1 while the node's journal has damage that is not repaired.",
            status => status.IsDiskDamaged || status.IsRepairing ? 1 : 0);
        Gauge("doozer.disk.repairs", "Repairs of damaged data since the silo started.", status => status.Repairs);
        Gauge("doozer.state.differs", "1 if the checksum of this node's state differs from that of the other nodes.",
            status => StateDiffers(status.Store) ? 1 : 0);
        Gauge("doozer.state.mismatches", "Times that the memory contradicted the state's checksum since the silo started.",
            status => status.ChecksumMismatches);
        Meter.CreateObservableGauge<long>("doozer.disk.damaged.copy", MeasureDamagedCopy,
            description: "1 while the data directory holds the damaged copy from a self-replacement.");
        Meter.CreateObservableGauge(
            DiskFree,
            () => _freeBytes?.Invoke() is { } free ? [new Measurement<long>(free)] : Array.Empty<Measurement<long>>(),
            "By",
            "Free space on the node's data disk.");
    }

    /// <summary>
    /// Creates metrics that are never published, for a component that runs beside the node. Exporters merge meters with the same
    /// name, so disposing a second live meter would drop the node's own metrics.
    /// </summary>
    public static DoozerMetrics CreateUnpublished() => new(isPublished: false);

    /// <summary>Gets the meter, by which a listener distinguishes several nodes in one process.</summary>
    public Meter Meter { get; }

    /// <inheritdoc/>
    public void Dispose() => Meter.Dispose();

    /// <summary>Gets or sets the names of the stores that this node will host once it serves.</summary>
    internal IEnumerable<string> ExpectedStores { get; set; } = [];

    /// <summary>Gets or sets the function that determines whether a node is unreachable or was declared dead.</summary>
    internal Func<NodeId, bool> IsMissing { get; set; } = _ => false;

    /// <summary>Gets or sets the function that returns whether the cluster's health shows that a store's writes fail.</summary>
    internal Func<string, bool>? AreWritesUnavailable { get; set; }

    /// <summary>Gets or sets the function that returns whether this node's state of a store differs from the others'.</summary>
    internal Func<string, bool> StateDiffers { get; set; } = _ => false;

    /// <summary>Gets or sets the function that returns whether the node still has the files that it moved aside.</summary>
    internal Func<bool>? HasDamagedCopy { get; set; }

    /// <summary>Gets or sets the source of the access tokens' gauges.</summary>
    internal Func<IEnumerable<TokenUsage>>? Tokens { get; set; }

    /// <summary>Sets the source of the store gauges. Pass null while no store is open.</summary>
    internal void ObserveStores(Func<IEnumerable<NodeStatus>>? stores) => _stores = stores;

    /// <summary>Sets the source of the free disk space, which returns null for an in-memory node.</summary>
    internal void ObserveDisk(Func<long?> freeBytes) => _freeBytes = freeBytes;

    /// <summary>Publishes the number of lines that the host's log has dropped. Call it at most once.</summary>
    internal void ObserveLog(Func<long> droppedLines) => Meter.CreateObservableCounter(
        "doozer.log.dropped", droppedLines, description: "Log lines that could not be written to standard error.");

    internal void RecordWrite(TimeSpan elapsed, DoozerErrorCode error) => _writes.Record(elapsed.TotalSeconds, Outcome(error));

    internal void RecordRead(TimeSpan elapsed, DoozerErrorCode error) => _reads.Record(elapsed.TotalSeconds, Outcome(error));

    internal void RecordSync(TimeSpan elapsed) => _syncs.Record(elapsed.TotalSeconds);

    internal void RecordWatchEvents(int events) => _watchEvents.Add(events);

    internal void RecordLeaderChange() => _leaderChanges.Add(1);

    internal void RecordRejection() => _rejected.Add(1);

    internal void RecordTokenLimit(string token, string reason) =>
        _limitedWrites.Add(1, new("token", token), new("reason", reason));

    private static KeyValuePair<string, object?> Outcome(DoozerErrorCode error) =>
        new(OutcomeTag, error == DoozerErrorCode.None ? OutcomeOk : error.ToString());

    // The value is unknown until the data directory is open.
    private IEnumerable<Measurement<long>> MeasureDamagedCopy()
    {
        if (HasDamagedCopy is { } hasCopy)
        {
            yield return new(hasCopy() ? 1 : 0);
        }
    }

    private bool IsWritable(NodeStatus status)
    {
        var areUnavailable = AreWritesUnavailable?.Invoke(status.Store) == true;
        return status.CanWrite && !status.IsStoreFull && !status.Leader.IsNone && !areUnavailable;
    }

    private void Gauge(string name, string description, Func<NodeStatus, long> read) => Meter.CreateObservableGauge(
        name,
        () => (_stores?.Invoke() ?? []).Select(status => Measure(status.Store, read(status))),
        description: description);

    private void CapacityGauge(string name, string description, Func<StoreCapacity, long> read) => Meter.CreateObservableGauge(
        name,
        () => (_stores?.Invoke() ?? []).Select(status => new Measurement<long>(
            read(status.Capacity), new("store", status.Store), new("resource", status.Capacity.ResourceName))),
        description: description);

    private void TokenGauge(string name, string description, Func<TokenUsage, long?> read) => Meter.CreateObservableGauge(
        name,
        () => (Tokens?.Invoke() ?? []).Where(token => read(token) is not null)
            .Select(token => new Measurement<long>(read(token)!.Value, new KeyValuePair<string, object?>("token", token.Name))),
        description: description);

    /// <summary>
    /// Creates a 0-or-1 gauge for alerts. It reports 0 while the stores are not open, because a missing series triggers no alert.
    /// </summary>
    private void Flag(string name, string description, Func<NodeStatus, bool> read) => Meter.CreateObservableGauge(
        name,
        () => _stores is { } open
            ? open().Select(status => Measure(status.Store, read(status) ? 1 : 0))
            : ExpectedStores.Select(store => Measure(store, 0)),
        description: description);

    private static Measurement<long> Measure(string store, long value) =>
        new(value, new KeyValuePair<string, object?>("store", store));
}
