using System.Collections.Concurrent;
using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.Runtime.Replication;

/// <summary>
/// Limits the queued bytes of each peer. Otherwise, a peer that sends faster than this node or its disk can process would exhaust
/// the memory. The limit is per peer, so that one peer cannot starve the others.
/// </summary>
internal sealed class PeerQueue
{
    /// <summary>The approximate limit per peer in bytes. Given enough memory, it is 100 times a leader's in-flight
    /// data.</summary>
    public static readonly long Limit = ProcessLimits.ShareOfMemory(8, 128L << 20);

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
        if (Interlocked.Add(ref share.Bytes, bytes) > Limit)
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
