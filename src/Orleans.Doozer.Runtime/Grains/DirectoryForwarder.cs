using Microsoft.Extensions.Logging;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.Grains;
using Orleans.Doozer.Runtime.Directories;
using Orleans.Doozer.Runtime.Paxos;
using Orleans.Doozer.Runtime.Placement;

namespace Orleans.Doozer.Runtime.Grains;

/// <summary>
/// Forwards the calls of a directory's path key to its grain on this node. A caller may have subscribed through another silo, so
/// a subscription is replaced and closed on all nodes.
/// </summary>
internal sealed class DirectoryForwarder : IDisposable
{
    private const string Store = "default";
    private static readonly TimeSpan PeerTimeout = TimeSpan.FromSeconds(2);
    private readonly Func<NodeId, IDirectoryGrain> _grainOn;
    private readonly IDirectoryGrain _local;
    private readonly NodeId _self;
    private readonly NodeLocator _nodes;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly ITimer _sweep;
    private bool _isUsed = true;

    public DirectoryForwarder(
        string path, NodeId self, IGrainFactory grains, NodeLocator nodes, TimeProvider time, ILogger logger, Action onIdle)
    {
        _grainOn = node => grains.GetGrain<IDirectoryGrain>(DirectoryGrainKeys.Create(Store, node.Value, path));
        _local = _grainOn(self);
        _self = self;
        _nodes = nodes;
        _time = time;
        _logger = logger;

        // Callers can name any number of paths, and Orleans would keep each activation for 15 minutes.
        _sweep = BackgroundWork.Run(
            () => time.CreateTimer(_ => Sweep(onIdle), null, DirectoryTree.SweepInterval, DirectoryTree.SweepInterval));
    }

    /// <summary>Returns the directory's grain on this node, and keeps the forwarder active.</summary>
    public IDirectoryGrain UseLocal()
    {
        Volatile.Write(ref _isUsed, true);
        return _local;
    }

    public async Task<ReadStatus> SubscribeAsync(SubscribeRequest request, IDirectoryObserver observer)
    {
        var status = await UseLocal().Subscribe(request, observer);
        if (status.Error == DoozerErrorCode.None)
        {
            await CloseOnPeersAsync(request.Id);
        }

        return status;
    }

    public Task UnsubscribeAsync(Guid id) => Task.WhenAll(UseLocal().Unsubscribe(id), CloseOnPeersAsync(id));

    public void Dispose() => _sweep.Dispose();

    private Task CloseOnPeersAsync(Guid id) =>
        Task.WhenAll(_nodes.ActiveNodes().Where(node => node != _self).Select(node => CloseAsync(node, id)));

    private async Task CloseAsync(NodeId node, Guid id)
    {
        try
        {
            var call = _grainOn(node).Unsubscribe(id);
            call.Ignore();
            await call.WaitAsync(PeerTimeout, _time);
        }
        catch (Exception exception) when (exception is not OutOfMemoryException)
        {
            // A node that has crashed has no subscriptions, and one that has lost its leader closes them itself.
            StoreLogMessages.MessageLost(_logger, Store, node, exception.Message);
        }
    }

    private void Sweep(Action onIdle)
    {
        if (!Interlocked.Exchange(ref _isUsed, false))
        {
            onIdle();
        }
    }
}
