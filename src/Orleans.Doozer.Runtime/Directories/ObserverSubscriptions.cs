using Orleans.Doozer.Grains;
using Orleans.Doozer.Runtime.Paxos;

namespace Orleans.Doozer.Runtime.Directories;

/// <summary>The observers of a store's directories, by subscription id. The directories' grains deliver to them.</summary>
internal sealed class ObserverSubscriptions(ReplicaHost host, DirectoryTree tree, ReplicaServices services) : IDisposable
{
    private readonly Lock _lock = new();
    private readonly Dictionary<Guid, ObserverDelivery> _observers = [];

    /// <summary>Opens a subscription, and closes an earlier one with the same id. A rejected call changes nothing.</summary>
    public ReadStatus Subscribe(string directory, SubscribeRequest request, IDirectoryObserver observer)
    {
        if (host.Machine is not { } machine)
        {
            return HistoryRange.StatusOf(null, DoozerErrorCode.Unavailable, host.UnavailableReason);
        }

        var delivery = new ObserverDelivery(directory, request, observer, this, host, tree, services);
        ObserverDelivery? replaced;
        lock (_lock)
        {
            if (delivery.Open() is { } refused)
            {
                return HistoryRange.StatusOf(machine, refused.Error, refused.Detail);
            }

            _observers.Remove(request.Id, out replaced);
            _observers.Add(request.Id, delivery);
        }

        replaced?.Close();
        return HistoryRange.StatusOf(machine) with { Cluster = services.ClusterId };
    }

    public void Unsubscribe(Guid id)
    {
        ObserverDelivery? delivery;
        lock (_lock)
        {
            _observers.Remove(id, out delivery);
        }

        delivery?.Close();
    }

    /// <summary>Forgets a subscription that has closed, unless another one has replaced it.</summary>
    public void Remove(Guid id, ObserverDelivery delivery)
    {
        lock (_lock)
        {
            if (_observers.GetValueOrDefault(id) == delivery)
            {
                _observers.Remove(id);
            }
        }
    }

    public void Dispose()
    {
        Guid[] ids;
        lock (_lock)
        {
            ids = [.. _observers.Keys];
        }

        Array.ForEach(ids, Unsubscribe);
    }
}
