using Orleans.Doozer.Consensus;
using Orleans.Doozer.KeyStore;

namespace Orleans.Doozer.Simulation;

/// <summary>
/// The parameters of a run, derived from its seed. Each run omits some faults (swarm testing), so that the rest reach states that
/// the full mix never does.
/// </summary>
internal sealed partial record SimOptions
{
    /// <summary>Five voters without clients or faults, on a fast network, with clock rates up to 20% apart. A follower with a
    /// faster clock than the leader's times out between idle heartbeats unless it extends its election timeout.</summary>
    public static SimOptions IdleCluster { get; } = new()
    {
        InitialVoters = 5,
        Keys = 1,
        DurationUs = 1_000_000,
        DelayMinUs = 100,
        DelayMaxUs = 1_000,
        SyncMinUs = 50,
        SyncMaxUs = 400,
        ClockDriftPermille = 200,
        ThinkUs = 200_000,
        FaultGapUs = 1_500_000,
        Alpha = 64,
        History = 100,
        Requests = 1000,
        SnapshotSlots = 100,
        PipelinedBatches = 3,
        BatchCommands = 4096,
        CandidateLagSlots = 1024,
        VoterSilenceMs = 3_000,
        ForgetMs = 600_000,
    };

    /// <summary>Many lease holders that pause and disconnect, in a healthy cluster that expires leases promptly.</summary>
    public static SimOptions UnreliableTenants { get; } =
        IdleCluster with { InitialVoters = 3, DurationUs = 15_000_000, Tenants = 60, HoldUs = 6_000_000, ClientFaults = true };

    /// <summary>Five healthy nodes whose store is rebalanced while a client writes.</summary>
    public static SimOptions Rebalancing { get; } = IdleCluster with
    {
        InitialVoters = 3,
        Spares = 2,
        Clients = 1,
        DurationUs = 4_000_000,
        AutomaticVoters = 3,
        VoterSteadyMs = 100,
        Stores = 7,
    };

    /// <summary>Gets a cluster whose disks are damaged several times a second.</summary>
    public static SimOptions DamagedDisks { get; } = IdleCluster with
    {
        InitialVoters = 3,
        Clients = 2,
        Readers = 1,
        ThinkUs = 20_000,
        DurationUs = 5_000_000,
        FaultGapUs = 200_000,
        History = 20,
        SnapshotSlots = 20,
        FetchBytes = 500,
        Crashes = true,
        FlippedBits = true,
    };

    public int InitialVoters { get; init; }

    public int Spares { get; init; }

    public int Clients { get; init; }

    public int Readers { get; init; }

    public int Keys { get; init; }

    public long DurationUs { get; init; }

    public long DelayMinUs { get; init; }

    public long DelayMaxUs { get; init; }

    public long LossPermille { get; init; }

    public long DuplicatePermille { get; init; }

    public long SyncMinUs { get; init; }

    public long SyncMaxUs { get; init; }

    /// <summary>Gets the maximum drift between two clocks of nodes or clients.</summary>
    public long ClockDriftPermille { get; init; }

    /// <summary>Gets the rate of the slowest clock; 1000 is real time.</summary>
    public long SlowestClockPermille { get; init; } = 1000;

    public long FastestClockPermille => SlowestClockPermille * (1000 + ClockDriftPermille) / 1000;

    public long ThinkUs { get; init; }

    /// <summary>Gets how long a busy host may delay completing a step, which batches more inputs into it.</summary>
    public long BusyUs { get; init; }

    /// <summary>Clients that commit transactions.</summary>
    public int Committers { get; init; }

    /// <summary>Clients that bind files to a lease.</summary>
    public int Tenants { get; init; }

    /// <summary>
    /// Gets whether the only writes are rare lease changes, so that an earlier leader's entries stay in the log.
    /// </summary>
    public bool IsQuiet { get; init; }

    /// <summary>Gets the longest time that a tenant holds a lease, unless it holds the lease until it is lost.</summary>
    public long HoldUs { get; init; }

    /// <summary>Gets whether clients with leases pause and crash.</summary>
    public bool ClientFaults { get; init; }

    public bool GateAllReplies { get; init; }

    public bool Crashes { get; init; }

    public bool Freezes { get; init; }

    /// <summary>Gets whether nodes become temporarily ineligible to lead.</summary>
    public bool Retreats { get; init; }

    public bool Partitions { get; init; }

    /// <summary>Leaders are replaced, and their successors soon after.</summary>
    public bool Successions { get; init; }

    public bool Clogs { get; init; }

    /// <summary>Gets whether nodes detect peer exits, including false positives.</summary>
    public bool HangUps { get; init; }

    public bool SlowDisks { get; init; }

    public bool FullDisks { get; init; }

    public bool ClockStalls { get; init; }

    public bool Wipes { get; init; }

    public bool VoterChanges { get; init; }

    /// <summary>Gets whether an operator makes invalid writes below /ctl.</summary>
    public bool Mistakes { get; init; }

    /// <summary>Gets whether a member sends impossible messages.</summary>
    public bool HasFaultyMember { get; init; }

    /// <summary>
    /// Gets whether a disk holds a promise near 2^63, which an earlier version could be tricked into. Until that node has
    /// reported the promise, its peers reject valid messages.
    /// </summary>
    public bool ForgedPromise { get; init; }

    public long VoterLagSlots { get; init; } = 1 << 18;

    /// <summary>
    /// Gets whether nodes are upgraded and downgraded while clients write data that only the newer version reads.
    /// </summary>
    public bool Upgrades { get; init; }

    public bool SnapshotFailures { get; init; }

    public long FaultGapUs { get; init; }

    public long Alpha { get; init; }

    public int History { get; init; }

    public int Requests { get; init; }

    public long SnapshotSlots { get; init; }

    public int PipelinedBatches { get; init; }

    public int BatchCommands { get; init; }

    public long CandidateLagSlots { get; init; }

    /// <summary>Gets the maximum number of voters that the leader assigns; 0 leaves it to the operator.</summary>
    public int AutomaticVoters { get; init; }

    /// <summary>Gets the number of stores that the placement policy assigns. The run simulates the last of them.</summary>
    public int Stores { get; init; } = 1;

    /// <summary>Gets whether nodes restart with a different store list for a while.</summary>
    public bool Reconfigurations { get; init; }

    public long VoterSilenceMs { get; init; }

    public long VoterSteadyMs { get; init; }

    public long ForgetMs { get; init; }

    public JournalUnit JournalUnit { get; init; }

    public bool FlippedBits { get; init; }

    public int WholeStateRevisions { get; init; } = 1;

    public long HistoryBytes { get; init; } = long.MaxValue;

    public long SnapshotBytes { get; init; } = long.MaxValue;

    public long LogMemoryBytes { get; init; } = long.MaxValue;

    public long VoterLagBytes { get; init; } = long.MaxValue;

    public long WindowBytes { get; init; } = long.MaxValue;

    public long BacklogBytes { get; init; } = long.MaxValue;

    public int BatchBytes { get; init; } = 512 * 1024;

    public int FetchBytes { get; init; } = 1 << 20;

    public long RetainedLogBytes { get; init; } = long.MaxValue;

    public long RetainedLogMs { get; init; } = 120_000;

    /// <summary>Gets whether a node discards its state before it decodes a copied snapshot, as with little memory.</summary>
    public bool UnloadsBeforeInstall { get; init; }

    public bool HungDisks { get; init; }

    /// <summary>Gets the rate of the <see cref="BulkWriter"/>, or 0 for none.</summary>
    public long WriteBytesPerSecond { get; init; }

    public int ValueBytes { get; init; }

    /// <summary>Gets whether the run uses <see cref="Links"/>, <see cref="Ledger"/> and <see cref="CatchUpTrial"/>.</summary>
    public bool HasLimitedResources => WriteBytesPerSecond > 0;

    /// <summary>Gets the log length in slots; 0 makes it proportional to the history.</summary>
    public int LogSlots { get; init; }

    /// <summary>Gets the protocol timeouts: the defaults, or any values that a node accepts.</summary>
    public ConsensusTimes Times { get; init; } = new();

    public StateMachineOptions State => new()
    {
        History = History,
        HistoryBytes = HistoryBytes,
        Requests = Requests,
        WholeStateRevisions = WholeStateRevisions,
        LogSlots = LogSlots,
    };

    public static SimOptions Draw(DeterministicRandom random)
    {
        var delay = random.Between(0, 3);
        var sync = random.Between(0, 3);
        var options = new SimOptions
        {
            InitialVoters = (int)random.Of(1, 1, 2, 3, 3, 3, 3, 4, 5),
            Spares = (int)random.Between(0, 3),
            Clients = (int)random.Between(1, 6),
            Readers = (int)random.Between(1, 4),
            Keys = (int)random.Of(1, 2, 5),

            // Half this duration has a third fewer events, but catches most injected bugs up to 40% less often.
            DurationUs = random.Between(4_000_000, 15_000_000),
            DelayMinUs = random.Of(50, 300, 1000, 5000),
            DelayMaxUs = delay switch { 0 => 6_000, 1 => 10_000, 2 => 30_000, _ => 80_000 },
            LossPermille = random.Of(0, 0, 10, 50, 150),
            DuplicatePermille = random.Of(0, 10, 100),
            SyncMinUs = sync == 3 ? 20_000 : 50,
            SyncMaxUs = sync switch { 0 => 400, 1 => 5_000, _ => 50_000 },
            ClockDriftPermille = random.Of(0, 0, 20, 200),
            ThinkUs = random.Of(1_000, 20_000, 200_000),
            GateAllReplies = random.Chance(300),
            Crashes = random.Chance(700),
            Freezes = random.Chance(400),
            Partitions = random.Chance(600),
            Clogs = random.Chance(300),
            SlowDisks = random.Chance(300),
            FullDisks = random.Chance(200),
            ClockStalls = random.Chance(200),
            Wipes = random.Chance(400),
            VoterChanges = random.Chance(600),
            SnapshotFailures = random.Chance(300),
            FaultGapUs = random.Of(150_000, 600_000, 1_500_000),
            Alpha = random.Of(1, 2, 4, 8, 16, 64),
            History = (int)random.Of(1, 5, 20, 100),
            Requests = (int)random.Of(20, 1000),
            SnapshotSlots = random.Of(1, 5, 20, 100),
            PipelinedBatches = (int)random.Of(1, 3, 8),
            BatchCommands = (int)random.Of(1, 8, 4096),
            CandidateLagSlots = random.Of(2, 16, 1024),
            AutomaticVoters = (int)random.Of(0, 0, 1, 3, 3, 5),
            VoterSilenceMs = random.Of(1_600, 3_000, 6_000),
            VoterSteadyMs = random.Of(0, 300, 1_000),
            ForgetMs = random.Of(2_500, 10_000, 600_000),
            JournalUnit = (JournalUnit)random.Between(0, 2),
            FlippedBits = random.Chance(300),
            WholeStateRevisions = (int)random.Of(1, 3, 10),
            HistoryBytes = random.Of(long.MaxValue, 1, 300, 3_000),
            SnapshotBytes = random.Of(long.MaxValue, 1, 500, 5_000),
            LogSlots = (int)random.Of(0, int.MaxValue),
            LogMemoryBytes = random.Of(long.MaxValue, 0, 300, 3_000),
            BusyUs = random.Of(0, 300, 5_000, 20_000),
        };
        options = WithPlacement(WithTimes(WithLeases(options, random), random) with { HangUps = random.Chance(600) }, random);
        if (random.Chance(50))
        {
            return DrawLimitedResources(random);
        }

        options = WithBudgets(options, random);
        return !options.IsQuiet && random.Chance(200) ? WithGracefulStops(options, random) : options;
    }

    /// <summary>
    /// Draws a run with bandwidths and memory budgets. Its sizes are about 1/100 of a small node's, and its timeouts are the
    /// defaults, so a page takes longer than a retry on a slow link.
    /// </summary>
    public static SimOptions DrawLimitedResources(DeterministicRandom random) => IdleCluster with
    {
        InitialVoters = 3,
        Spares = (int)random.Of(0, 0, 1),
        Clients = 1,
        Readers = 1,
        ThinkUs = 400_000,
        DurationUs = random.Between(8_000_000, 30_000_000),
        DelayMinUs = random.Of(100, 1_000),
        ClockDriftPermille = 0,
        FaultGapUs = random.Of(2_000_000, 5_000_000),
        Crashes = random.Chance(300),
        HungDisks = random.Chance(600),
        HangUps = random.Chance(500),
        UnloadsBeforeInstall = random.Chance(500),
        History = (int)random.Of(10, 10_000),
        SnapshotSlots = 10,
        Requests = 100,
        PipelinedBatches = 2,
        WriteBytesPerSecond = random.Of(20_000, 40_000),
        ValueBytes = (int)random.Of(2_000, 4_000),
        BatchBytes = 2_000,
        FetchBytes = 16_000,
        WindowBytes = random.Of(16_000, 48_000),
        LogMemoryBytes = 16_000,
        VoterLagBytes = 16_000,
        BacklogBytes = random.Of(40_000, 400_000),
    };

    /// <summary>Adds budgets so small that flow control acts in runs with all other faults.</summary>
    private static SimOptions WithBudgets(SimOptions options, DeterministicRandom random)
    {
        // As with a low VoterLagSlots, slots then need retries, so these must be quick.
        var retriesAreQuick = options.Times.RetryMs <= 150;
        return options with
        {
            VoterLagBytes = retriesAreQuick ? options.LogMemoryBytes : long.MaxValue,
            BacklogBytes = retriesAreQuick ? random.Of(long.MaxValue, long.MaxValue, 1_000, 5_000) : long.MaxValue,
            WindowBytes = random.Of(long.MaxValue, long.MaxValue, 1, 5_000),
            FetchBytes = (int)random.Of(1 << 20, 1 << 20, 2_000),
            RetainedLogBytes = random.Of(long.MaxValue, 0, 3_000),
            RetainedLogMs = random.Of(500, 120_000),
            UnloadsBeforeInstall = random.Chance(300),
            HungDisks = random.Chance(100),
        };
    }

    private static SimOptions WithPlacement(SimOptions options, DeterministicRandom random) =>
        options.AutomaticVoters > 0 && random.Chance(500)
            ? options with { Stores = (int)random.Between(2, 20), Reconfigurations = random.Chance(300) }
            : options;

    /// <summary>Adds random timeouts. Every allowed value must work, provided that it suits the network.</summary>
    private static SimOptions WithTimes(SimOptions options, DeterministicRandom random)
    {
        if (!random.Chance(300))
        {
            return options;
        }

        var delayMs = 2 * options.DelayMaxUs / 1000;
        var beatMs = random.Of(1, 20, 75, 140, 200, 400, 1_000);
        var electionMs = Math.Max(50, 2 * beatMs) + random.Of(0, 50, 300) + (2 * delayMs);
        var times = new ConsensusTimes
        {
            HeartbeatMs = beatMs,
            ElectionMinMs = electionMs,
            ElectionMaxMs = electionMs + random.Of(1, 100, electionMs),

            // If a voter that lags by one slot does not vote, every slot needs a retry.
            RetryMs = random.Of(1, 50, 150, options.VoterLagSlots > options.Alpha ? 1_000 : 150),
            LeaderSilenceMs = ((3 * beatMs) + 1) / 2 + delayMs + random.Of(50, 1_000, 3_000),
        };
        SimFailure.Require(times.Describe() is null, "timeouts", $"the timeouts {times} are invalid: {times.Describe()}");
        return options with { Times = times, VoterSilenceMs = Math.Max(random.Of(1_000, 3_000), ((3 * beatMs) + 1) / 2) };
    }

    /// <summary>
    /// Adds the lease clients. They are drawn after the earlier options, which therefore stay the same for a seed.
    /// </summary>
    private static SimOptions WithLeases(SimOptions options, DeterministicRandom random)
    {
        var isQuiet = random.Chance(250);
        var drift = isQuiet ? random.Of(0, 200) : options.ClockDriftPermille;
        return options with
        {
            ClockDriftPermille = drift,
            SlowestClockPermille = 1000 - random.Between(0, drift),
            IsQuiet = isQuiet,
            Committers = isQuiet ? 0 : (int)random.Of(0, 0, 1, 2),
            Tenants = isQuiet ? 7 : (int)(random.Of(0, 0, 1, 2) + random.Of(0, 0, 1, 2, 3, 4)),
            HoldUs = isQuiet ? 6_000_000 : random.Of(100_000, 1_000_000, 6_000_000),
            ClientFaults = isQuiet || random.Chance(500),
            Successions = random.Chance(isQuiet ? 700 : 300),
            Clients = isQuiet ? 0 : options.Clients,

            // Each new leader resets the TTLs, so with frequent elections no lease would ever expire.
            FaultGapUs = isQuiet ? random.Of(1_000_000, 4_000_000, 20_000_000) : options.FaultGapUs,
            Mistakes = random.Chance(500),
            Retreats = !isQuiet && random.Chance(250),
            HasFaultyMember = random.Chance(300),
            ForgedPromise = random.Chance(150),
            VoterLagSlots = random.Of(1 << 18, 1 << 18, options.Alpha),
            Upgrades = random.Chance(250),
        };
    }

    public ReplicaOptions ForReplica(long alphaError, int format = StoreFormat.LowestWritten, ClusterPlacement? placement = null) => new()
    {
        Alpha = Math.Max(Alpha + alphaError, 1),
        Times = Times,
        BatchCommands = BatchCommands,
        PipelinedBatches = PipelinedBatches,
        CandidateLagSlots = CandidateLagSlots,
        VoterLagSlots = VoterLagSlots,
        VoterLagBytes = VoterLagBytes,
        WindowBytes = WindowBytes,
        BatchBytes = BatchBytes,
        FetchBytes = FetchBytes,
        RetainedLogBytes = RetainedLogBytes,
        RetainedLogMs = RetainedLogMs,
        SnapshotSlots = SnapshotSlots,
        SnapshotRevisions = SnapshotSlots,
        SnapshotBytes = SnapshotBytes,
        ErasureIntervalMs = 3_000,
        ErasureStaggerMs = 200,
        LogMemoryBytes = LogMemoryBytes,
        State = State with { Format = format },
        Voters = new()
        {
            Count = AutomaticVoters,
            SilenceMs = VoterSilenceMs,
            SteadyMs = VoterSteadyMs,
            DeregisterMs = ForgetMs,
            Placement = placement,
            Store = SimNode.StoreName,
        },
    };
}
