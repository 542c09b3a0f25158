using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.Runtime.Paxos;

/// <summary>
/// Detects immediately that the leader's process has exited, which missed heartbeats would reveal only after several hundred
/// milliseconds. Whenever a silo connection closes, it probes the leader. A live leader is reachable, over a new connection if
/// necessary, while the port of a dead one is closed.
/// </summary>
internal sealed class LeaderFailureDetector(ReplicaHost host, ReplicaServices services)
{
    private const int MaxProbes = 10;
    private static readonly TimeSpan ProbeTimeout = TimeSpan.FromMilliseconds(25);

    /// <summary>Reports a closed connection to the flow control, and probes the leader.</summary>
    public void Probe()
    {
        host.Post(new ActionInput(static (replica, _, _) => replica.Flow.OnConnectionClosed()));
        _ = ProbeAsync();
    }

    /// <summary>Probes until the leader replies or changes. One probe is not enough: it may be lost with a closing connection,
    /// and a delayed message from the dead leader may make the replica follow it again.</summary>
    private async Task ProbeAsync()
    {
        var leader = host.Leader;
        for (var probes = 0; probes < MaxProbes && leader.Node != host.Self && !leader.Changed.IsCancellationRequested; probes++)
        {
            if (services.Peers.Find(host.Store, leader.Node) is not { } peer)
            {
                return;
            }

            try
            {
                await peer.SendAsync(services.Envelope, new HighestAcceptedQuery(0))
                    .WaitAsync(ProbeTimeout, services.Time, leader.Changed);
                return;
            }
            catch (OrleansMessageRejectionException)
            {
                // The probe was undeliverable. A leader that is merely slow would cause a timeout instead.
                host.Post(new ActionInput((replica, nowMs, effects) => replica.OnPeerExited(leader.Node, nowMs, effects)));
                await Task.Delay(ProbeTimeout, services.Time, leader.Changed)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
            catch (Exception exception)
            {
                StoreLogMessages.MessageLost(services.Logger, host.Store, leader.Node, exception.Message);
            }
        }
    }
}
