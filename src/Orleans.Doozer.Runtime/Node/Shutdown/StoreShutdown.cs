using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.Runtime.Node;
using Orleans.Doozer.Runtime.Paxos;
using Orleans.Doozer.Runtime.Placement;
using Orleans.Doozer.Runtime.Requests;

namespace Orleans.Doozer.Runtime.Shutdown;

/// <summary>
/// Keeps the stores serving until the application's grains have deactivated. Orleans deactivates those together with the Paxos
/// grains, which suffices only if other silos keep a majority. Otherwise this silo deactivates the application's grains while it
/// is still active, and keeps voting until the other stopping silos have done so too.
/// </summary>
/// <remarks>A silo reports that it is stopping before it queries its peers, so two silos never both rely on each other.</remarks>
internal sealed partial class StoreShutdown(
    OpenStores stores, ApplicationGrains application, NodeLocator locator, IClusterMembershipService membership,
    StoppingSilos routingSilos, ShutdownClock clock, NodeLifecycle stages, IOptions<DoozerOptions> options,
    ILogger<StoreShutdown> logger, IHostApplicationLifetime? host = null)
    : ILifecycleParticipant<ISiloLifecycle>, IStoreShutdown
{
    // Like the host's shutdown timeout, the waits use real time. A test's fake clock would never advance during disposal.
    private readonly TimeProvider _time = TimeProvider.System;
    private PeerSilo[]? _peers;
    private long _started;
    private bool _overlapsAnotherStop;
    private volatile bool _isStopping;
    private volatile string? _reason;

    public string? Reason => _reason;

    private TimeSpan Elapsed => _time.GetElapsedTime(_started);

    public void Participate(ISiloLifecycle lifecycle)
    {
        if (options.Value.HasApplication)
        {
            lifecycle.Subscribe(NodeStages.Step(nameof(StoreShutdown)), NodeStages.GrainDrain, _ => Task.CompletedTask, StopAsync);
            lifecycle.Subscribe(nameof(StoreShutdown), NodeStages.Membership, _ => Task.CompletedTask, CloseAsync);
        }
    }

    /// <summary>Adds this silo's progress to a status for a peer.</summary>
    public NodeStatus AddProgress(NodeStatus status)
    {
        var runsStopHooks =
            options.Value.HasApplication && !_isStopping && host?.ApplicationStopping.IsCancellationRequested == true;
        return status with
        {
            IsStopping = _isStopping || host?.ApplicationStopping.IsCancellationRequested == true,
            RunsStopHooks = runsStopHooks,
            HasApplicationGrains = application.AreActive || runsStopHooks,
        };
    }

    private async Task StopAsync(CancellationToken cancellationToken)
    {
        _isStopping = true;
        if (cancellationToken.IsCancellationRequested)
        {
            LogNoTimeLeft(logger);
            return;
        }

        _started = _time.GetTimestamp();
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        try
        {
            await DrainAsync(timeout, cancellationToken);
        }
        catch (OperationCanceledException) when (timeout.IsCancellationRequested)
        {
            LogTimedOut(logger, Elapsed.TotalSeconds);
        }
    }

    // Only the host's token reaches the grains, because those that do not use a store may take longer.
    private async Task DrainAsync(CancellationTokenSource timeout, CancellationToken hostDeadline)
    {
        var limits = ShutdownSchedule.Of(clock.Timeout, clock.Elapsed, stages.HandoverTime);
        timeout.CancelAfter(limits.Alone);
        var rules = await WaitWhileAsync(now => now.MustDelayDrain(Elapsed, limits.Delay));
        if (!rules.MustDrain)
        {
            return;
        }

        if (rules.MustAcceptCalls(Elapsed, limits.Hooks))
        {
            // The grains save their state now, in case they are slow or a supervisor kills this silo during the wait.
            await application.DeactivateAsync(hostDeadline).WaitAsync(timeout.Token);
            await WaitWhileAsync(now => now.MustAcceptCalls(Elapsed, limits.Hooks));
        }

        await application.DrainAsync(hostDeadline).WaitAsync(timeout.Token);
        rules = await WaitWhileAsync(now => now.MustWait(Elapsed) && Elapsed < limits.Grains);
        if (rules.MustWait(Elapsed))
        {
            LogTimedOut(logger, Elapsed.TotalSeconds);
        }

        async Task<ShutdownRules> WaitWhileAsync(Func<ShutdownRules, bool> mustWait)
        {
            while (true)
            {
                var now = await SurveyAsync(timeout.Token);
                if (_overlapsAnotherStop && limits.FindExtension(Elapsed) is { } extension)
                {
                    timeout.CancelAfter(extension);
                }

                if (!mustWait(now))
                {
                    return now;
                }

                await Task.Delay(ShutdownSchedule.SurveyInterval, _time, timeout.Token);
            }
        }
    }

    private Task CloseAsync(CancellationToken cancellationToken)
    {
        if (_peers is not null && CreateRules(_peers).AreAllStoresLost)
        {
            _reason = "this silo is stopping, and too few voters remain to serve its embedded store; "
                + "this is expected when all silos stop together; otherwise, keep a majority of the voters running";
        }

        return Task.CompletedTask;
    }

    private ShutdownRules CreateRules(PeerSilo[] peers) => new(
        stores.Self, [.. options.Value.Stores.Select(store => stores.GetHost(store).Status.Voters)], peers)
    {
        SilosStopInTurn = options.Value.SilosStopInTurn && !_overlapsAnotherStop,
    };

    private async Task<ShutdownRules> SurveyAsync(CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        var active = locator.ActiveNodes();
        var peers = (await Task.WhenAll(active.Where(node => node != stores.Self).Select(QueryAsync))
            .WaitAsync(cancellationToken)).ToList();
        List<PeerSilo> others = [];
        foreach (var member in membership.CurrentSnapshot.Members.Values)
        {
            // A routing silo may have any name.
            _ = NodeId.TryParse(member.Name, out var node);
            if (member.Status == SiloStatus.ShuttingDown && locator.Find(member.Name) is null)
            {
                peers.RemoveAll(peer => peer.Node == node);
                others.Add(new(node, PeerPhase.ShuttingDown, LastSeen(node)?.HasGrains ?? true));
            }
            else if (member.Status == SiloStatus.Active && !active.Contains(node))
            {
                var reportsStop = routingSilos.Contains(member.SiloAddress);
                others.Add(new(node, PeerPhase.Silent, HasGrains: true) { ReportsStop = reportsStop });
            }
        }

        _peers = [.. peers, .. others];
        _overlapsAnotherStop |= _peers.Any(peer => peer.IsStopping);
        return CreateRules(_peers);
    }

    /// <summary>Returns a peer's previous state, if it had already begun to stop.</summary>
    private PeerSilo? LastSeen(NodeId node) =>
        _peers?.FirstOrDefault(peer => peer.Node == node && peer.Phase is PeerPhase.Stopping or PeerPhase.ShuttingDown);

    private async Task<PeerSilo> QueryAsync(NodeId node)
    {
        var store = options.Value.Stores.First();
        try
        {
            var services = stores.GetStore(store).Services;
            var status = await services.Peers.Get(store, node).GetStatusAsync(services.Envelope);
            var phase = status.IsStopping || status.IsLeaving ? PeerPhase.Stopping : PeerPhase.Serving;
            return new(node, phase, status.HasApplicationGrains, status.RunsStopHooks);
        }
        catch (Exception exception) when (exception is not OutOfMemoryException)
        {
            StoreLogMessages.MessageLost(logger, store, node, exception.Message);

            // A peer that is busy with its grains may answer late. Any other failure means that it has left.
            return exception is TimeoutException && LastSeen(node) is { } known
                ? known
                : new(node, PeerPhase.Silent, LastSeen(node)?.HasGrains ?? true);
        }
    }

    [LoggerMessage(1, LogLevel.Warning,
        "This silo stops serving its stores after {Seconds:0} s, although grains on it or on another stopping silo may still be "
        + "active. Their writes may fail; shorten their calls and OnDeactivateAsync, and give all silos the same "
        + "HostOptions.ShutdownTimeout.")]
    private static partial void LogTimedOut(ILogger logger, double seconds);

    [LoggerMessage(2, LogLevel.Warning,
        "This silo cannot stop gracefully, and its grains may not save their state, because the host's ShutdownTimeout has "
        + "already expired. An open HTTP request, a hosted service or a stop hook has used it up. Cancel those with "
        + "IHostApplicationLifetime.ApplicationStopping.")]
    private static partial void LogNoTimeLeft(ILogger logger);
}
