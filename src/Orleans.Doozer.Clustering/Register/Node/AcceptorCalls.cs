using System.Collections.Concurrent;
using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.Clustering;

/// <summary>Asks the register's acceptors, this node's own among them.</summary>
/// <param name="peers">Where they are.</param>
/// <param name="acceptor">The own one.</param>
/// <param name="client">The way to the others.</param>
/// <param name="timeout">How long a round may wait for its majority.</param>
/// <param name="time">The clock.</param>
/// <param name="stopping">Cancelled when the node ends.</param>
internal sealed class AcceptorCalls(
    KnownPeers peers, DurableAcceptor acceptor, RegisterClient client, TimeSpan timeout, TimeProvider time, CancellationToken stopping)
{
    /// <summary>Carries out the steps of a proposer or a reader until one ends its attempt.</summary>
    public async Task<RegisterStep> RunAsync(
        RegisterStep step, Func<NodeId, RegisterReply, RegisterStep> receive, Problems problems, CancellationToken cancellationToken)
    {
        while (step is SendStep send)
        {
            step = new StuckStep("no majority of the acceptors answered in time");
            using var silence = new CancellationTokenSource(timeout, time);
            using var linked = CancellationTokenSource.CreateLinkedTokenSource(silence.Token, cancellationToken);
            try
            {
                var asked = send.To.Select(peer => AskAsync(peer, send.Request, problems)).ToList();
                await foreach (var answer in Task.WhenEach(asked).WithCancellation(linked.Token))
                {
                    if (await answer is (var from, { } reply) && receive(from, reply) is not WaitStep and var next)
                    {
                        step = next;
                        break;
                    }
                }
            }
            catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
            {
                // Stuck, as said above.
            }
        }

        return step;
    }

    /// <summary>
    /// One acceptor's answer, or null; the reason is then among the problems. Runs to its own end: a round that has its majority does not
    /// wait for the slowest, and does not cut its connection either.
    /// </summary>
    public async Task<(NodeId From, RegisterReply? Reply)> AskAsync(RegisterPeer peer, RegisterRequest request, Problems problems)
    {
        var address = peers.AddressOf(peer);
        var clusterId = acceptor.Votes.ClusterId;
        try
        {
            var reply = peer.Node == peers.Self.Node
                ? await acceptor.VoteAsync(clusterId, request, stopping)
                : await client.CallAsync(address, clusterId, request, stopping, peer.Node);
            if (PeerRules.Refuse(reply) is { } flaw)
            {
                problems[address] = $"{address}: invalid reply from node {peer.Node}: {flaw}";
                return (peer.Node, null);
            }

            if (reply is WelcomeReply successor)
            {
                reply = new RejectedReply($"{address}: the node there belongs to cluster {successor.ClusterId}");
            }

            if (reply is RejectedReply rejected)
            {
                problems[address] = rejected.Reason;
                peers.NotAt(peer, address);
            }

            return (peer.Node, reply);
        }
        catch (OperationCanceledException)
        {
            problems[address] = "the node is stopping";
        }
        catch (Exception exception)
        {
            // The network, or the own disk, which the log tells of too: no answer leaves.
            problems[address] = exception.Message;
            peers.NotAt(peer, address);
        }

        return (peer.Node, null);
    }
}

/// <summary>Why nodes did not answer, by address.</summary>
internal sealed class Problems() : ConcurrentDictionary<string, string>(StringComparer.Ordinal)
{
    public override string ToString() =>
        string.Join("; ", this.OrderBy(problem => problem.Key, StringComparer.Ordinal).Select(problem => problem.Value));
}
