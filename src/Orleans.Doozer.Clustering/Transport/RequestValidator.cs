using Microsoft.Extensions.Logging;
using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.Clustering;

/// <summary>Refuses requests that cannot be true, and tells of them once in a while. An honest node whose promise is far ahead is heard all the same: it is
/// asked, and followed.</summary>
internal sealed class RequestValidator(
    KnownPeers peers, DurableAcceptor acceptor, RegisterClient client, ILogger logger, TimeProvider time, CancellationToken stopping)
{
    private static readonly TimeSpan Quiet = TimeSpan.FromMinutes(1);
    private readonly Lock _gate = new();
    private long? _loggedAt;
    private int _asking;

    /// <summary>Why this node does not look at a request; null when it does.</summary>
    public string? Refuse(string clusterId, RegisterRequest request)
    {
        var votes = acceptor.Votes;
        if (clusterId.Length > PeerRules.NameLength)
        {
            return Reject("the cluster id is too long");
        }

        // Of another cluster's requests nothing is kept; their senders are told which one this is.
        var isOwn = clusterId == votes.ClusterId;
        if ((!isOwn && clusterId.Length > 0 && request is not HelloRequest) || PeerRules.Refuse(request, votes.Promised) is not { } flaw)
        {
            return null;
        }

        var ballot = request is PrepareRequest prepare ? prepare.Ballot : (request as AcceptRequest)?.Ballot ?? default;
        if (isOwn && !ballot.CanFollow(votes.Promised) && Interlocked.Exchange(ref _asking, 1) == 0)
        {
            _ = FollowAsync(ballot.Node, votes.ClusterId);
        }

        return Reject(flaw);
    }

    // The promise may be true, of a node that a forged message led there when it still took any: it cannot go back, so the others must follow it, or it
    // could change nothing any more. The ballot's owner says so itself, where the cluster knows it to be.
    private async Task FollowAsync(NodeId owner, string clusterId)
    {
        try
        {
            var seat = peers.Acceptors.FirstOrDefault(peer => peer.Node == owner);
            if ((seat.Address ?? peers.ReportedAddressOf(owner)) is { } address && owner != peers.Self.Node
                && await client.CallAsync(address, clusterId, new PrepareRequest(new Ballot(0, peers.Self.Node)), stopping, owner) is RefusedReply refused)
            {
                await acceptor.CatchUpAsync(refused.Promised, stopping);
            }
        }
        catch (Exception exception)
        {
            // It asks again, and so will this node.
            logger.ConnectionClosed(exception.Message);
        }
        finally
        {
            Volatile.Write(ref _asking, 0);
        }
    }

    private string Reject(string flaw)
    {
        var reason = $"node {peers.Self.Node} rejects an invalid message: {flaw}";
        lock (_gate)
        {
            if (_loggedAt is { } logged && time.GetElapsedTime(logged) < Quiet)
            {
                return reason;
            }

            _loggedAt = time.GetTimestamp();
        }

        logger.Refused(reason);
        return reason;
    }
}
