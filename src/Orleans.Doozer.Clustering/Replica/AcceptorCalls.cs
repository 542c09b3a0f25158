using System.Collections.Concurrent;
using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.Clustering;

/// <summary>
/// Sends requests to the register's acceptors, including the local one. Each round waits for its majority for at most
/// <paramref name="timeout"/>.
/// </summary>
internal sealed class AcceptorCalls(
    KnownPeers peers, DurableAcceptor acceptor, RegisterClient client, TimeSpan timeout, TimeProvider time,
    CancellationToken stopping)
{
    private readonly ConcurrentDictionary<NodeId, bool> _failed = [];

    /// <summary>Gets whether the latest call has failed for fewer than half of the acceptors.</summary>
    public bool ReachesMajority => peers.Acceptors.Count(peer => _failed.ContainsKey(peer.Node)) * 2 < peers.Acceptors.Length;

    /// <summary>Executes the steps of a proposer or a reader until its attempt completes.</summary>
    public async Task<RegisterStep> RunAsync(
        RegisterStep step, Func<NodeId, RegisterReply, RegisterStep> receive, PeerErrors problems,
        CancellationToken cancellationToken)
    {
        while (step is SendStep send)
        {
            step = new StuckStep("no majority of the acceptors answered in time");
            using var roundTimeout = new CancellationTokenSource(timeout, time);
            using var linked = CancellationTokenSource.CreateLinkedTokenSource(roundTimeout.Token, cancellationToken);
            try
            {
                var pending = send.To.Select(peer => CallAsync(peer, send.Request, problems)).ToList();
                await foreach (var answer in Task.WhenEach(pending).WithCancellation(linked.Token))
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
                // The round timed out, so the StuckStep assigned above is the result.
            }
        }

        return step;
    }

    /// <summary>
    /// Calls one acceptor. On failure, the reply is null and the reason is added to <paramref name="problems"/>. The call
    /// outlives its round: a round that has a majority neither waits for the slowest acceptor nor closes its connection.
    /// </summary>
    public async Task<(NodeId From, RegisterReply? Reply)> CallAsync(RegisterPeer peer, RegisterRequest request, PeerErrors problems)
    {
        var reply = await SendAsync(peer, request, problems);
        if (reply is null or RejectedReply)
        {
            _failed[peer.Node] = true;
        }
        else
        {
            _failed.TryRemove(peer.Node, out _);
        }

        return (peer.Node, reply);
    }

    private async Task<RegisterReply?> SendAsync(RegisterPeer peer, RegisterRequest request, PeerErrors problems)
    {
        var address = peers.AddressOf(peer);
        var clusterId = acceptor.Votes.ClusterId;
        try
        {
            var reply = peer.Node == peers.Self.Node
                ? await acceptor.VoteAsync(clusterId, request, stopping)
                : await client.CallAsync(address, clusterId, request, stopping, peer.Node);
            if (PeerRules.Validate(reply) is { } violation)
            {
                problems[address] = $"{address}: invalid reply from node {peer.Node}: {violation}";
                return null;
            }

            if (reply is WelcomeReply successor)
            {
                reply = new RejectedReply($"{address}: the node there belongs to cluster {successor.ClusterId}");
            }

            if (reply is RejectedReply rejected)
            {
                problems[address] = rejected.Reason;
                peers.MarkUnreachable(peer, address);
            }

            return reply;
        }
        catch (OperationCanceledException)
        {
            problems[address] = "the node is stopping";
        }
        catch (Exception exception)
        {
            // The network or the local disk failed, so there is no reply. A disk failure has already been logged.
            problems[address] = exception.Message;
            peers.MarkUnreachable(peer, address);
        }

        return null;
    }
}

/// <summary>The reasons why nodes did not answer, by address.</summary>
internal sealed class PeerErrors() : ConcurrentDictionary<string, string>(StringComparer.Ordinal)
{
    public override string ToString() =>
        string.Join("; ", this.OrderBy(problem => problem.Key, StringComparer.Ordinal).Select(problem => problem.Value));
}
