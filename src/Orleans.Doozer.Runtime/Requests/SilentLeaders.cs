using Orleans.Doozer.Consensus;
using Orleans.Doozer.Runtime.Grains;
using Orleans.Doozer.Runtime.Paxos;

namespace Orleans.Doozer.Runtime.Requests;

/// <summary>
/// The nodes that left forwarded writes unanswered. Those writes may still be in Orleans' send queue, so such a node gets no more
/// until it has answered a probe, which is queued behind them. It is thread-safe.
/// </summary>
internal sealed class SilentLeaders(string store, ReplicaServices services, TimeSpan timeout)
{
    private static readonly ProposeRequest Probe = new([]);
    private readonly Lock _lock = new();
    private readonly Dictionary<NodeId, Task> _probes = [];

    public void Add(NodeId leader)
    {
        lock (_lock)
        {
            // Orleans has dropped the queue of a node that is no longer active.
            foreach (var gone in _probes.Keys.Where(node => services.Peers.Find(store, node) is null).ToList())
            {
                _probes.Remove(gone);
            }

            _probes.TryAdd(leader, Task.CompletedTask);
        }
    }

    public bool Contains(NodeId leader)
    {
        lock (_lock)
        {
            return _probes.ContainsKey(leader);
        }
    }

    /// <summary>Probes a silent node, or joins the probe in progress. The task completes without an exception.</summary>
    public Task ProbeAsync(NodeId leader, IPeer peer)
    {
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_lock)
        {
            if (!_probes.TryGetValue(leader, out var running) || !running.IsCompleted)
            {
                return running ?? Task.CompletedTask;
            }

            _probes[leader] = done.Task;
        }

        _ = RunProbeAsync(leader, peer, done);
        return done.Task;
    }

    private async Task RunProbeAsync(NodeId leader, IPeer peer, TaskCompletionSource done)
    {
        try
        {
            await peer.ProposeAsync(services.Envelope, Probe).WaitAsync(timeout, services.Time).ConfigureAwait(false);
            lock (_lock)
            {
                _probes.Remove(leader);
            }
        }
        catch (Exception exception)
        {
            StoreLogMessages.MessageLost(services.Logger, store, leader, exception.Message);
        }

        done.SetResult();
    }
}
