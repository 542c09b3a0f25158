using System.Collections.Concurrent;
using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.Runtime.Paxos;

/// <summary>
/// Limits the queued bytes of each peer. Otherwise, a peer that sends faster than this node or its disk can process would exhaust
/// the memory. The limit is per peer, so that one peer cannot starve the others.
/// </summary>
/// <param name="limit">The limit per peer in bytes. An empty queue admits a request of any size.</param>
internal sealed class PeerQueue(long limit)
{
    // Forwarded writes that fill the queue must not block the peer's heartbeats and votes.
    private const int ProtocolBytes = 512 * 1024;
    private const int MaxPeers = 1024;
    private const int Overhead = 1024;
    private readonly ConcurrentDictionary<NodeId, Share> _shares = [];
    private readonly Share _overflow = new();       // Shared by all ids beyond the peer limit, which must be made up.

    /// <summary>Runs a peer's request, and counts its <paramref name="length"/> in bytes against the peer's limit.</summary>
    /// <exception cref="DoozerUnavailableException">The peer's limit is exceeded.</exception>
    public async Task<T> RunAsync<T>(NodeId from, long length, Func<Task<T>> request)
    {
        var (share, bytes) = Enter(from, length);
        try
        {
            return await request();
        }
        finally
        {
            Leave(share, bytes);
        }
    }

    /// <summary>Counts a message against its sender's limit.</summary>
    /// <returns>The reservation, which <see cref="Leave"/> releases.</returns>
    /// <exception cref="DoozerUnavailableException">The peer's limit is exceeded.</exception>
    public (Share Share, long Bytes) Enter(NodeId from, long length)
    {
        if (!_shares.TryGetValue(from, out var share))
        {
            share = _shares.Count < MaxPeers ? _shares.GetOrAdd(from, _ => new()) : _overflow;
        }

        var bytes = Overhead + length;
        var queued = Interlocked.Add(ref share.Bytes, bytes);
        var allowed = length == 0 ? limit + ProtocolBytes : limit;
        if (queued > allowed && queued > bytes)
        {
            Leave(share, bytes);
            throw new DoozerUnavailableException($"too many messages from node {from} are queued; retry later");
        }

        return (share, bytes);
    }

    /// <summary>Releases the share of a message that a step has taken.</summary>
    public static void Leave(Share share, long bytes) => Interlocked.Add(ref share.Bytes, -bytes);

    /// <summary>The queued bytes of one peer.</summary>
    internal sealed class Share
    {
        public long Bytes;
    }
}
