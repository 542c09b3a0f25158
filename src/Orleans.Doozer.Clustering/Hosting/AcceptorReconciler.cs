using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Doozer.Clustering;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.Grains;

namespace Orleans.Doozer.Hosting;

/// <summary>
/// Maintains the register's acceptor set in an application's own cluster: each active silo adds itself while there are too few
/// acceptors. A cluster with a store uses its voters instead.
/// </summary>
internal sealed class AcceptorReconciler(
    RegisterNode register, IOptions<DoozerClusteringOptions> options, [FromKeyedServices(DoozerClock.ServiceKey)] TimeProvider time,
    ILogger<AcceptorReconciler> logger, IMembershipRegister shared, IServiceProvider silo)
    : ILifecycleParticipant<ISiloLifecycle>, IDisposable
{
    private static readonly TimeSpan FirstInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan StartupPeriod = TimeSpan.FromSeconds(30);

    // The last silos to stop have no majority left that could record their replacements.
    private static readonly TimeSpan LeaveTimeout = TimeSpan.FromSeconds(1);
    private readonly CancellationTokenSource _stop = new();
    private readonly Dictionary<NodeId, long> _silentSince = [];
    private readonly long _startedAt = time.GetTimestamp();
    private Task _loop = Task.CompletedTask;

    public void Participate(ISiloLifecycle lifecycle) => lifecycle.Subscribe(
        nameof(AcceptorReconciler),
        ServiceLifecycleStage.Active,
        _ =>
        {
            _loop = RunAsync();
            return Task.CompletedTask;
        },
        async _ =>
        {
            await _stop.CancelAsync();
            await _loop;
            if (options.Value.Storage is MemoryRegisterStorage)
            {
                await LeaveAsync();
            }
        });

    public void Dispose() => _stop.Dispose();

    private async Task RunAsync()
    {
        using var timer = new PeriodicTimer(FirstInterval, time);
        try
        {
            do
            {
                try
                {
                    await ReconcileAsync(_stop.Token);
                }
                catch (RegisterUnavailableException exception)
                {
                    logger.ReconcileFailed(exception.Message);
                }
            }
            while (await NextAsync(timer));
        }
        catch (OperationCanceledException) when (_stop.IsCancellationRequested)
        {
            // The silo is stopping.
        }
    }

    private ValueTask<bool> NextAsync(PeriodicTimer timer)
    {
        // Polling is frequent at first so that starting silos find each other quickly. Later changes are rare.
        timer.Period = time.GetElapsedTime(_startedAt) < StartupPeriod ? FirstInterval : Interval;
        return timer.WaitForNextTickAsync(_stop.Token);
    }

    private async Task ReconcileAsync(CancellationToken cancellationToken)
    {
        if (shared.FollowsStore)
        {
            return;
        }

        if (SiloRoles.IsRouting(silo))
        {
            await FindMovedRegisterAsync(cancellationToken);
            return;
        }

        var (self, wanted) = (new RegisterPeer(register.Self, register.Address), options.Value.Acceptors);
        var isSoleAcceptor = register.Acceptors is [var only] && only == self;
        if (register.Acceptors.Contains(self) && (!isSoleAcceptor || wanted == 1))
        {
            return;
        }

        var others = await register.Finder.ProbeMembersAsync(cancellationToken);
        List<RegisterPeer> ready = [.. others.Select(other => new RegisterPeer(other.Value, other.Key))];
        if (!isSoleAcceptor)
        {
            ready.Insert(0, self);
            if (FindLostAcceptors(others) is { Count: > 0 } gone)
            {
                await register.UpdateAsync(state => AcceptorChanges.DropLost(state, self.Node, gone), cancellationToken);
            }
        }

        // The sole acceptor also adds other silos, because it may be the only node that all of them know.
        if (ready.Count > 0 && (register.Acceptors.Count < wanted || register.Acceptors.Any(peer => peer.Node == self.Node)))
        {
            var (after, joined) = await register.UpdateAsync(
                state => AcceptorChanges.Join(state, ready, wanted), cancellationToken);
            if (joined)
            {
                logger.BecameAcceptor(after.Acceptors.Length);
            }
        }
    }

    /// <summary>Asks a storage silo for the members' addresses, which a routing silo cannot read from a replica.</summary>
    private async Task FindMovedRegisterAsync(CancellationToken cancellationToken)
    {
        if (!register.Acceptors.Any(peer => register.Peers.IsUnresponsive(peer.Node)))
        {
            return;
        }

        try
        {
            var files = new WalkRequest(ControlPaths.NodeFile("*", NodeFileNames.Register), DoozerRead.Local, null, Limit: 0);
            var store = silo.GetRequiredService<IGrainFactory>().GetGrain<IStoreGrain>("default");
            var reply = await store.Walk(files, cancellationToken).WaitAsync(Interval, time, cancellationToken);
            await shared.FindAcceptorsAsync(reply.Entries.Select(file => file.Text), cancellationToken);
        }
        catch (Exception exception) when (exception is not OutOfMemoryException)
        {
            cancellationToken.ThrowIfCancellationRequested();
            logger.ReconcileFailed(exception.Message);
        }
    }

    /// <summary>Finds the acceptors whose address another node has taken, or that have been unresponsive for too long.</summary>
    private HashSet<NodeId> FindLostAcceptors(IReadOnlyDictionary<string, NodeId> others)
    {
        var gone = new HashSet<NodeId>();
        foreach (var peer in register.Acceptors)
        {
            if (others.Values.Contains(peer.Node))
            {
                _silentSince.Remove(peer.Node);
            }
            else if (peer.Address == register.Address || others.ContainsKey(peer.Address)
                || (!_silentSince.TryAdd(peer.Node, time.GetTimestamp())
                    && time.GetElapsedTime(_silentSince[peer.Node]) >= options.Value.ReplaceAfter))
            {
                gone.Add(peer.Node);
            }
        }

        return gone;
    }

    private async Task LeaveAsync()
    {
        using var timeout = new CancellationTokenSource(LeaveTimeout, time);
        try
        {
            if (!shared.FollowsStore)
            {
                await register.AcceptorSet.LeaveAsync(timeout.Token);
            }
            else if (shared.Acceptors.Contains(shared.Self))
            {
                await register.UpdateAsync(state => AcceptorChanges.Drop(state, register.Self), timeout.Token);
            }
        }
        catch (Exception exception) when (exception is RegisterUnavailableException or OperationCanceledException)
        {
            logger.ReconcileFailed(exception.Message);
        }
    }
}
