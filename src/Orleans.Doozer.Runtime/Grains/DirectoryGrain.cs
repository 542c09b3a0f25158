using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Orleans.Concurrency;
using Orleans.Doozer.Grains;
using Orleans.Doozer.Runtime.Directories;
using Orleans.Doozer.Runtime.Node;
using Orleans.Doozer.Runtime.Placement;
using Orleans.Doozer.Runtime.Requests;
using Orleans.Doozer.Runtime.Watches;
using Orleans.GrainDirectory;

namespace Orleans.Doozer.Runtime.Grains;

/// <summary>
/// One directory of a node's replica. It holds the files of its subtree, applies their changes in log order, and delivers them to
/// its watches, its observers and the directories below it (<see cref="DirectoryActivation"/>).
/// </summary>
/// <remarks>
/// An activation whose key is only a path forwards its calls (<see cref="DirectoryForwarder"/>). A separate grain class would
/// make <c>GetGrain</c> ambiguous.
/// </remarks>
[AcceptorQuorumPlacement, GrainDirectory(NodeGrainDirectory.Name), Orleans.Placement.Immovable, Reentrant]
internal sealed class DirectoryGrain(
    OpenStores stores, NodeLocator nodes, [FromKeyedServices(DoozerClock.ServiceKey)] TimeProvider time,
    ILogger<DirectoryGrain> logger)
    : Grain, IDirectoryGrain, IDirectoryLogGrain, IDisposable
{
    private string _path = null!;
    private OpenStore _store = null!;
    private DirectoryActivation? _state;
    private ReadRequests? _reads;
    private DirectoryForwarder? _forwarder;

    private ReadRequests Reads
    {
        get
        {
            _state!.Use();
            return _reads ??= new(_store.Node, time);
        }
    }

    public override Task OnActivateAsync(CancellationToken cancellationToken)
    {
        var key = this.GetPrimaryKeyString();
        if (DirectoryGrainKeys.IsPath(key))
        {
            _forwarder = new(key, stores.Self, GrainFactory, nodes, time, logger, Deactivate);
            return Task.CompletedTask;
        }

        if (!DirectoryGrainKeys.TryParse(key, out var store, out var node, out _path) || node != stores.Self.Value)
        {
            throw new DoozerException(
                DoozerErrorCode.BadPath,
                $"'{DoozerPath.Shorten(key)}' is not the key of a directory on node {stores.Self}; use GetDirectoryAsync");
        }

        _store = stores.GetStore(store);
        _state = new(_store.Watches.Directories, _path, Deactivate);
        return Task.CompletedTask;
    }

    public override Task OnDeactivateAsync(DeactivationReason reason, CancellationToken cancellationToken)
    {
        _state?.Unload();
        return Task.CompletedTask;
    }

    public void Dispose() => _forwarder?.Dispose();

    public Task<Revision> Apply(ChangeBatch batch) => batch.Changes is null ? ApplyFromHistoryAsync(batch) : ApplyLoaded(batch);

    public Task<GetReply> Get(string name, DoozerRead read) => _forwarder?.UseLocal().Get(name, read)
        ?? Reads.GetAsync(new(DoozerPath.Combine(_path, name), read), CancellationToken.None);

    public Task<ListReply> List(DoozerRead read, string? after) => _forwarder?.UseLocal().List(read, after)
        ?? Reads.ListAsync(new(_path, read, after), CancellationToken.None);

    public Task<WalkReply> Walk(DoozerRead read, string? after) => _forwarder?.UseLocal().Walk(read, after)
        ?? Reads.WalkAsync(new(DoozerPath.Combine(_path, "**"), read, after, Limit: 0), CancellationToken.None);

    public Task<ReadStatus> Subscribe(SubscribeRequest request, IDirectoryObserver observer)
    {
        if (_forwarder is not null)
        {
            return _forwarder.SubscribeAsync(request, observer);
        }

        var status = request is null || observer is null
            ? HistoryRange.StatusOf(
                _store.Host.Machine, DoozerErrorCode.MissingArgument, "Subscribe needs a request and an observer")
            : _store.Watches.Observers.Subscribe(_path, request, observer);
        _state!.Use();
        return Task.FromResult(status);
    }

    public Task Unsubscribe(Guid id)
    {
        if (_forwarder is not null)
        {
            return _forwarder.UnsubscribeAsync(id);
        }

        _store.Watches.Observers.Unsubscribe(id);
        _state!.Use();
        return Task.CompletedTask;
    }

    private async Task<Revision> ApplyFromHistoryAsync(ChangeBatch batch)
    {
        await _state!.LoadPageAsync(batch, _store.Host.OldValues);
        return await ApplyLoaded(batch);
    }

    private Task<Revision> ApplyLoaded(ChangeBatch batch) =>
        _state!.IsSlow ? ApplyWithPermitAsync(batch) : Task.FromResult(_state.Apply(batch));

    // The permits limit the threads that slow directories use together.
    private async Task<Revision> ApplyWithPermitAsync(ChangeBatch batch)
    {
        using var work = new SlowWorkLimiter(time);
        await work.YieldAsync(CancellationToken.None);
        return _state!.Apply(batch);
    }

    // Unlike DeactivateOnIdle, the context's method may be called from outside a turn.
    private void Deactivate() =>
        GrainContext.Deactivate(new(DeactivationReasonCode.ApplicationRequested, "The directory is no longer watched."));
}
