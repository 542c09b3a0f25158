using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Security.Cryptography;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.Consensus.Identity;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Runtime.Access;
using Orleans.Doozer.Runtime.Diagnostics;
using Orleans.Doozer.Runtime.Journal;
using Orleans.Doozer.Runtime.Placement;
using Orleans.Doozer.Runtime.Replication;
using Orleans.Doozer.Runtime.Requests;
using Orleans.Doozer.Runtime.Watches;

namespace Orleans.Doozer.Runtime.Node;

/// <summary>
/// The root of a node, with its identity, its journal and one host for each store. It is part of the silo's lifecycle: it opens
/// before the first grain call and closes after the last.
/// </summary>
internal sealed partial class StoreHosts
    : IStoreNodes, IStoreInspectors, ILifecycleParticipant<ISiloLifecycle>, IAsyncDisposable
{
    // At this stage the membership table is available but does not list this silo yet. A peer that sees the silo in the table
    // therefore finds its stores open and registered.
    private const int OpenStage =
        (ServiceLifecycleStage.RuntimeGrainServices + ServiceLifecycleStage.AfterRuntimeGrainServices) / 2;
    // Stages stop in reverse order. The handover comes first, because the later steps depend on whether a quorum remains.
    private const int HandoverStage = ServiceLifecycleStage.Active + 3;

    private const int ConcurrentOpens = 8;
    private static readonly TimeSpan HandoverTimeout = TimeSpan.FromSeconds(15);

    private readonly ConcurrentDictionary<string, StoreHost> _hosts = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, StoreNode> _nodes = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, StoreInspector> _inspectors = new(StringComparer.Ordinal);
    private readonly ConcurrentBag<NodeAgent> _agents = [];
    private readonly ConcurrentBag<NodeAgent> _joining = [];
    private readonly NodeIdentity _identity;
    private readonly NodeJournal _journal;
    private readonly IGrainFactory _grains;
    private readonly NodeLocator _locator;
    private readonly SiloAddress _address;
    private readonly SiloConnections _connections;
    private readonly DoozerOptions _options;
    private readonly TimeProvider _time;
    private readonly NodeFault _fault;
    private readonly DoozerMetrics _metrics;
    private readonly AuditTrail _audit;
    private readonly ILogger _logger;
    private readonly ISiloList? _silos;
    private readonly HostHooks? _hooks;
    private readonly IResumeCheck? _resumeCheck;
    private readonly StoreBootstrap _bootstrap;
    private readonly MemoryBudget _memory;
    private readonly IMembershipRegister? _register;
    private readonly SharedTicks? _ticks;
    private RegisterReconciler? _reconciler;
    private DiskMonitor? _disk;

    public StoreHosts(
        NodeIdentity identity,
        NodeJournal journal,
        IGrainFactory grains,
        NodeLocator locator,
        SiloConnections connections,
        IOptions<DoozerOptions> options,
        TimeProvider time,
        NodeFault fault,
        DoozerMetrics metrics,
        AuditTrail audit,
        IMembershipTable table,
        ILocalSiloDetails silo,
        ILogger<StoreHosts> logger,
        ISiloList? silos = null,
        HostHooks? hooks = null,
        IResumeCheck? resumeCheck = null,
        IMembershipRegister? register = null)
    {
        _identity = identity;
        _journal = journal;
        _grains = grains;
        _locator = locator;
        _address = silo.SiloAddress;
        _connections = connections;
        _options = options.Value;
        _options.SiloEndpoint = silo.SiloAddress.Endpoint.ToString();
        _memory = new MemoryBudget(_options);
        _time = time;
        _fault = fault;
        _metrics = metrics;
        _metrics.ExpectedStores = _options.Stores;
        _audit = audit;
        _logger = logger;
        _silos = silos;
        _hooks = hooks;
        _resumeCheck = resumeCheck;
        _register = register;
        _bootstrap = new StoreBootstrap(table, identity, grains, locator, _options, time, logger) { Records = journal };
        if (_options.Stores.Count > 1)
        {
            _ticks = new(time, _options.Times, HeartbeatBatch.Collect);
        }
    }

    public NodeId Self => _identity.Self;

    public string? ClusterId => _identity.ClusterId;

    /// <summary>Gets how much of the shutdown's time the handover of votes has used.</summary>
    public TimeSpan HandoverTime { get; private set; }

    public StoreHost GetHost(string store) => _hosts.TryGetValue(store, out var host) ? host : throw NoSuchStore(store);

    public IStoreNode Get(string store) => _nodes.TryGetValue(store, out var node) ? node : throw NoSuchStore(store);

    public StoreInspector GetInspector(string store) =>
        _inspectors.TryGetValue(store, out var inspector) ? inspector : throw NoSuchStore(store);

    IStoreInspector IStoreInspectors.Inspect(string store) => GetInspector(store);

    public void Participate(ISiloLifecycle lifecycle)
    {
        lifecycle.Subscribe(nameof(StoreHosts), OpenStage, OpenAsync, _ => DisposeAsync().AsTask());
        lifecycle.Subscribe(nameof(NodeAgent), ServiceLifecycleStage.Active, StartAgentsAsync, StopAgentsAsync);
        lifecycle.Subscribe(nameof(StoreDeparture), HandoverStage, _ => Task.CompletedTask, HandOverAsync);
    }

    public async ValueTask DisposeAsync()
    {
        _metrics.ObserveStores(null);
        _metrics.Tokens = null;
        _disk?.Dispose();
        if (Interlocked.Exchange(ref _reconciler, null) is { } reconciler)
        {
            await reconciler.DisposeAsync();
        }

        foreach (var host in _hosts.Values)
        {
            _fault.Reported -= host.Stop;
            await host.DisposeAsync();
        }

        _hosts.Clear();
    }

    private async Task OpenAsync(CancellationToken cancellationToken)
    {
        var isBootstrapNode = await _journal.BootstrapAsync(join: true, cancellationToken);
        var stores = _options.Stores.Distinct(StringComparer.Ordinal).ToList();
        foreach (var unlisted in _journal.Journal.ListStores().Except(stores, StringComparer.Ordinal))
        {
            StoreLogMessages.Unlisted(_logger, unlisted);
        }

        // The first store determines the cluster of the others.
        await AddStoreAsync(stores[0], isBootstrapNode, cancellationToken);
        await Parallel.ForEachAsync(
            stores.Skip(1),
            new ParallelOptions { MaxDegreeOfParallelism = ConcurrentOpens, CancellationToken = cancellationToken },
            (store, token) => new(AddStoreAsync(store, isBootstrapNode, token)));
        if (_register is not null)
        {
            var primary = _hosts.GetValueOrDefault("default") ?? _hosts[_hosts.Keys.Min(StringComparer.Ordinal)!];
            _reconciler = new(primary, _register, _locator, _options, _logger);
            _reconciler.Start();
        }

        _metrics.IsMissing = voter => voter != Self && (_locator.Find(voter.Value) is null || _hooks?.IsUnresponsive(voter) == true);
        _metrics.HealthOf = store => GetInspector(store).Health;
        _metrics.ObserveStores(() => _nodes.Values.Select(node => node.Status));
        _metrics.Tokens = () => _nodes.Values.Where(node => node.HasJoined).SelectMany(node => TokenUsage.List(node.Current));
    }

    private async Task AddStoreAsync(string store, bool isBootstrapNode, CancellationToken cancellationToken)
    {
        var services = new StoreHostServices(
            _identity, _grains, _locator, _journal.Journal, _options, _time, _logger, _metrics, NewSeed(), Fault)
        {
            Memory = _memory,
            Ticks = _ticks,
            Peers = new GrainPeers(_grains, _locator) { FormatOf = FormatOf },
            ResumeCheck = _resumeCheck,
            Directories = new DirectoryGrains(_grains, _locator, _address, store, Self),
        };
        var (host, bootstraps) = await OpenWithinMemoryAsync(store, services, isBootstrapNode, cancellationToken);
        var node = new StoreNode(host, services, _audit);
        _hosts[store] = host;
        _fault.Reported += host.Stop;
        _nodes[store] = node;
        _inspectors[store] = new StoreInspector(host, node, services, _hooks);
        host.Start();
        _connections.Closed += new LeaderFailureDetector(host, services).Probe;
        var mayCreate = host.Machine is null && !_options.MustJoin(store) && !_options.InMemory;
        var agent = new NodeAgent(host, node, services)
        {
            Missing = mayCreate ? new(host, services, _bootstrap, _journal) : null,
        };
        _agents.Add(agent);
        if (host.Machine is null)
        {
            _joining.Add(agent);
        }

        if (bootstraps && !agent.IsBootstrapped)
        {
            // This node is the only voter, so it can elect itself before the silo is active.
            host.StartClock();
            await agent.BootstrapAsync(cancellationToken);
        }
    }

    private async Task<(StoreHost Host, bool Bootstraps)> OpenWithinMemoryAsync(
        string store, StoreHostServices services, bool isBootstrapNode, CancellationToken cancellationToken)
    {
        try
        {
            return await OpenAsync(store, services, isBootstrapNode, cancellationToken);
        }
        catch (Exception exception) when (exception.GetBaseException() is OutOfMemoryException)
        {
            var dataBytes = DiskSpace.DataBytes(_identity.Directory?.Path) ?? 0;
            throw new OrleansConfigurationException(ProcessLimits.DescribeShortage(0, dataBytes, memory: 0)!);
        }
    }

    private async Task<(StoreHost Host, bool Bootstraps)> OpenAsync(
        string store, StoreHostServices services, bool isBootstrapNode, CancellationToken cancellationToken)
    {
        var options = CreateReplicaOptions(store);
        var hasState = StoreLoader.HasState(_journal.Journal, store, _identity.Directory?.Path ?? "memory");
        var entry = await _bootstrap.DecideAsync(store, hasState, isBootstrapNode, cancellationToken);
        var bootstraps = entry is not null && entry.BootstrapNode == Self;
        var isNew = !hasState && bootstraps;
        if (isNew)
        {
            await _journal.RecordBootstrapAsync(entry!.ClusterId, cancellationToken);
            await _journal.SaveFirstStateAsync(store, new StateMachine(options.State).CaptureAt(Slot.Zero), cancellationToken);
            StoreLogMessages.Bootstrapped(_logger, store, ClusterId, Self);
            _bootstrap.WarnIfAlone(store, _silos);
        }

        var (persisted, snapshot) = StoreLoader.Load(_journal.Journal, store, options.State);
        var host = new StoreHost(store, services, options, persisted, snapshot);
        if (host.Repair.IsRebuilding)
        {
            return (host, Bootstraps: false);
        }

        if (host.Machine is not { } machine)
        {
            StoreLogMessages.Joining(_logger, store, Self);
        }
        else if (!isNew)
        {
            StoreLogMessages.Continued(_logger, store, Self, machine.Applied, machine.Current.Revision);
        }

        return (host, bootstraps);
    }

    private ReplicaOptions CreateReplicaOptions(string store)
    {
        var options = new ReplicaOptions
        {
            Times = _options.Times,
            Voters = new VoterOptions
            {
                Count = _options.Voters,
                InitialCount = Math.Min(
                    _options.FirstVoters ?? IdentityRules.InitialVoters(_silos?.Count ?? 0, isRecovered: false), _options.Voters),
                SilenceMs = (long)_options.VoterTimeout.TotalMilliseconds,
                DeregisterMs = 10 * (long)_options.VoterTimeout.TotalMilliseconds,
                Placement = _options.Placement,
                Store = store,
            },
            State = new StateMachineOptions { History = _options.History },
            SnapshotSlots = Math.Max(1000, _options.History / 4),

            // However small the store is, a snapshot holds the results of the last 100,000 requests. At a high write rate, one
            // snapshot per quarter of the history used 10% of the CPU and much of the disk.
            SnapshotRevisions = Math.Max(1000, _options.History),
        };
        return _memory.Limit(options, DiskSpace.Capacity(_identity.Directory?.Path)?.Total ?? long.MaxValue);
    }

    private async Task StartAgentsAsync(CancellationToken cancellationToken)
    {
        foreach (var host in _hosts.Values)
        {
            host.StartClock();
        }

        _disk = new(_journal.Journal, _time);
        foreach (var agent in _agents)
        {
            agent.Start(_disk);
        }

        await Task.WhenAll(_joining.Select(agent => agent.AwaitVoteAsync(cancellationToken)));
    }

    private async Task HandOverAsync(CancellationToken cancellationToken)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        timeout.CancelAfter(HandoverTimeout);
        var started = TimeProvider.System.GetTimestamp();
        await Task.WhenAll(_agents.Select(agent => agent.DepartAsync(timeout.Token)));
        if (_reconciler is { } reconciler)
        {
            await reconciler.AwaitHandoverAsync(timeout.Token);
        }

        HandoverTime = new(Math.Min(TimeProvider.System.GetElapsedTime(started).Ticks, HandoverTimeout.Ticks));
    }

    private async Task StopAgentsAsync(CancellationToken cancellationToken)
    {
        await Task.WhenAll(_agents.Select(agent => agent.DisposeAsync().AsTask()));
        await Task.WhenAll(_hosts.Values.Select(host => host.LeaveAsync(cancellationToken)));
    }

    private int FormatOf(string store) => _hosts.GetValueOrDefault(store)?.Format ?? StoreFormat.First;

    private void Fault(Exception reason) => _ = StopAsync(reason);

    private async Task StopAsync(Exception reason)
    {
        try
        {
            // Only the current leader knows that this node has lost votes. Fence the journal now, so that the node cannot restart
            // and vote under a later leader.
            await (reason is ForgottenVotesException ? _journal.FenceAsync(reason.Message) : Task.CompletedTask);
        }
        catch (JournalException exception)
        {
            StoreLogMessages.FenceFailed(_logger, exception.Message);
        }
        finally
        {
            _fault.Report(reason);
        }
    }

    private static ulong NewSeed() => BinaryPrimitives.ReadUInt64LittleEndian(RandomNumberGenerator.GetBytes(8));

    private DoozerException NoSuchStore(string store)
    {
        if (_options.Stores.Contains(store, StringComparer.Ordinal))
        {
            return new DoozerUnavailableException($"node {Self} is starting or stopping; try another node");
        }

        return new(
            DoozerErrorCode.Other,
            $"there is no store '{(store.Length <= 64 ? store : store[..64])}' on node {Self}; "
            + $"it has: {string.Join(", ", _options.Stores)}");
    }
}
