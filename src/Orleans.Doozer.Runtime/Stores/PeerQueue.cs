using System.Collections.Concurrent;
using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.Runtime.Stores;

/// <summary>
/// How much of each peer waits here. One that sends faster than this node can take, or a node that waits for its disk, would else
/// fill the memory; and the others keep their share.
/// </summary>
internal sealed class PeerQueue
{
    /// <summary>What may wait of one peer, in bytes, about: a hundred times what a leader has under way, where there is memory.</summary>
    public static readonly long Limit = ProcessLimits.ShareOfMemory(8, 128L << 20);

    private const int MostPeers = 1024;
    private const int Overhead = 1024;
    private readonly ConcurrentDictionary<NodeId, Share> _shares = [];
    private readonly Share _rest = new();       // of all that came after so many names: somebody makes them up

    /// <summary>Carries out what a peer asks for.</summary>
    /// <param name="from">The peer.</param>
    /// <param name="length">Of its request.</param>
    /// <param name="request">What to do.</param>
    /// <exception cref="DoozerUnavailableException">Too much waits already.</exception>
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

    /// <summary>Takes a message in.</summary>
    /// <returns>What it takes; <see cref="Leave"/> gives it back.</returns>
    /// <exception cref="DoozerUnavailableException">Too much waits already.</exception>
    public (Share Share, long Bytes) Enter(NodeId from, long length)
    {
        var share = _shares.TryGetValue(from, out var found) ? found : _shares.Count < MostPeers ? _shares.GetOrAdd(from, _ => new()) : _rest;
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

    /// <summary>What waits of one peer.</summary>
    internal sealed class Share
    {
        public long Bytes;
    }
}
