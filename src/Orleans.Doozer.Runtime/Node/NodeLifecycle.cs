using Orleans.Doozer.Runtime.Diagnostics;
using Orleans.Doozer.Runtime.Journal;
using Orleans.Doozer.Runtime.Paxos;
using Orleans.Doozer.Runtime.Placement;

namespace Orleans.Doozer.Runtime.Node;

/// <summary>Starts and stops the node's configured stores at their <see cref="NodeStages"/>.</summary>
internal sealed class NodeLifecycle(
    OpenStores stores, StoreOpener opener, ReplicaServices services, NodeLocator locator, LinkMonitor links,
    HostHooks? hooks = null, IMembershipRegister? register = null) : ILifecycleParticipant<ISiloLifecycle>, IAsyncDisposable
{
    private List<OpenStore> _configured = [];
    private RegisterReconciler? _reconciler;

    /// <summary>Gets the monitor that the node agents share, or null until the silo is active.</summary>
    public DiskMonitor? Disk { get; private set; }

    /// <summary>Gets how much of the shutdown's time the handover of votes has used.</summary>
    public TimeSpan HandoverTime { get; private set; }

    public void Participate(ISiloLifecycle lifecycle)
    {
        services.Metrics.ExpectedStores = services.Options.Stores;
        lifecycle.Subscribe(nameof(OpenStores), NodeStages.Stores, OpenAsync, _ => DisposeAsync().AsTask());
        lifecycle.Subscribe(NodeStages.Step(nameof(NodeAgent)), NodeStages.Replicas, StartAsync, LeaveAsync);
        lifecycle.Subscribe(NodeStages.Step(nameof(StoreDeparture)), NodeStages.Handover, _ => Task.CompletedTask, HandOverAsync);
    }

    public async ValueTask DisposeAsync()
    {
        services.Metrics.ObserveStores(null);
        services.Metrics.Tokens = null;
        Disk?.Dispose();
        if (Interlocked.Exchange(ref _reconciler, null) is { } reconciler)
        {
            await reconciler.DisposeAsync();
        }

        await Task.WhenAll(stores.All.Select(stores.CloseAsync));
    }

    private async Task OpenAsync(CancellationToken cancellationToken)
    {
        if (services.Identity.DataWarning is { } warning)
        {
            JournalLog.OnVolatileStorage(services.Logger, warning);
        }

        _configured = await opener.OpenAllAsync(cancellationToken);
        if (register is not null)
        {
            var names = services.Options.Stores;
            var primary = names.FirstOrDefault(name => name == DoozerOptions.DefaultStore) ?? names.Min(StringComparer.Ordinal)!;
            _reconciler = new(stores.GetHost(primary), register, locator, services.Options, services.Logger);
            _reconciler.Start();
        }

        var metrics = services.Metrics;
        metrics.IsMissing = voter =>
            voter != services.Self && (!services.Peers.IsActive(voter) || hooks?.IsUnresponsive(voter) == true);
        metrics.AreWritesUnavailable = store => stores.GetInspector(store).Health.PollWritesUnavailable();
        metrics.StateDiffers = store => stores.Find(store)?.Comparison.PollDiffers() == true;
        metrics.ObserveStores(() => stores.All.Select(store => store.Node.Status));
        metrics.Tokens = () =>
            stores.All.SelectMany(store => store.Host.Machine is { } machine ? TokenUsage.List(machine.Current) : []);
    }

    private Task StartAsync(CancellationToken cancellationToken)
    {
        Disk = new(services.Journal, services.Time);
        links.Start();
        return Task.WhenAll(_configured.Select(async store =>
        {
            await store.Activator.StartAsync(cancellationToken);
            store.Agent.Start(Disk);
            if (store.IsJoining)
            {
                await store.Agent.AwaitVoteAsync(cancellationToken);
            }
        }));
    }

    private async Task HandOverAsync(CancellationToken cancellationToken)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        timeout.CancelAfter(ShutdownSchedule.HandoverTimeout);
        var started = TimeProvider.System.GetTimestamp();
        await Task.WhenAll(_configured.Select(store => store.Agent.DepartAsync(timeout.Token)));
        if (_reconciler is { } reconciler)
        {
            await reconciler.AwaitHandoverAsync(timeout.Token);
        }

        HandoverTime = TimeProvider.System.GetElapsedTime(started);
    }

    private async Task LeaveAsync(CancellationToken cancellationToken)
    {
        links.Dispose();
        await Task.WhenAll(_configured.Select(store => store.Agent.DisposeAsync().AsTask()));
        await Task.WhenAll(_configured.Select(store => store.Host.LeaveAsync(cancellationToken)));
    }
}
