using Microsoft.Extensions.Logging;
using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.Clustering;

/// <summary>
/// Rejects invalid requests, with rate-limited logging. If a ballot is implausibly high, it asks the ballot's owner and adopts
/// its promise, so that an honest node that is far ahead can still make progress.
/// </summary>
internal sealed class RequestValidator(
    KnownPeers peers, DurableAcceptor acceptor, RegisterClient client, ILogger logger, TimeProvider time,
    CancellationToken stopping)
{
    private static readonly TimeSpan LogInterval = TimeSpan.FromMinutes(1);
    private readonly Lock _gate = new();
    private long? _loggedAt;
    private int _isCatchingUp;

    /// <summary>Returns why a request is rejected, or null if it may be handled.</summary>
    public string? Validate(string clusterId, RegisterRequest request)
    {
        var votes = acceptor.Votes;
        if (clusterId.Length > PeerRules.MaxNameLength)
        {
            return Reject("the cluster id is too long");
        }

        // Requests from other clusters change no state, so they pass here and get a reply that names this cluster.
        var isOwn = clusterId == votes.ClusterId;
        if ((!isOwn && clusterId.Length > 0 && request is not HelloRequest)
            || PeerRules.Validate(request, votes.Promised) is not { } violation)
        {
            return null;
        }

        var ballot = request is PrepareRequest prepare ? prepare.Ballot : (request as AcceptRequest)?.Ballot ?? default;
        if (isOwn && !ballot.IsValidInRequest(votes.Promised) && Interlocked.Exchange(ref _isCatchingUp, 1) == 0)
        {
            _ = CatchUpAsync(ballot.Node, votes.ClusterId);
        }

        return Reject(violation);
    }

    // The ballot may be genuine, if a forged message raised its owner's promise before ballots were validated. A promise cannot
    // be lowered, so the other nodes must catch up, or that node could never change the register again. The owner confirms its
    // promise itself, at the address that the cluster knows.
    private async Task CatchUpAsync(NodeId owner, string clusterId)
    {
        try
        {
            var registered = peers.Acceptors.FirstOrDefault(peer => peer.Node == owner);
            if ((registered.Address ?? peers.ReportedAddressOf(owner)) is { } address && owner != peers.Self.Node
                && await client.CallAsync(address, clusterId, new PrepareRequest(new Ballot(0, peers.Self.Node)), stopping, owner)
                    is RefusedReply refused)
            {
                await acceptor.CatchUpAsync(refused.Promised, stopping);
            }
        }
        catch (Exception exception)
        {
            // The owner retries its request, which triggers another attempt.
            logger.ConnectionClosed(exception.Message);
        }
        finally
        {
            Volatile.Write(ref _isCatchingUp, 0);
        }
    }

    private string Reject(string violation)
    {
        var reason = $"node {peers.Self.Node} rejects an invalid message: {violation}";
        lock (_gate)
        {
            if (_loggedAt is { } logged && time.GetElapsedTime(logged) < LogInterval)
            {
                return reason;
            }

            _loggedAt = time.GetTimestamp();
        }

        logger.Refused(reason);
        return reason;
    }
}
