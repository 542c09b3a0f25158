using Orleans.Doozer.Consensus;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Runtime.Paxos;
using Orleans.Doozer.Runtime.Requests;

namespace Orleans.Doozer.Runtime.Diagnostics;

/// <summary>Queries the other nodes through their key store grains, and this node directly.</summary>
internal sealed class StoreInspector(ReplicaHost host, StoreRequests node, ReplicaServices services, HostHooks? hooks)
    : IStoreInspector
{
    private const int MaxEvents = 1000;

    private ClusterHealthMonitor? _health;

    public NodeId Self => host.Self;

    public ClusterHealthMonitor Health =>
        LazyInitializer.EnsureInitialized(ref _health, () => new(node, this, services.Time, services.Logger));

    public IReadOnlyList<NodeId> Nodes
    {
        get
        {
            var nodes = new SortedSet<NodeId>(services.Peers.ActiveNodes()) { Self };
            if (host.Machine is { } machine)
            {
                nodes.UnionWith(ControlFiles.Nodes(machine.Current));
            }

            return [.. nodes];
        }
    }

    public bool IsActive(NodeId other) => other == Self || services.Peers.IsActive(other);

    public Task<NodeStatus> GetStatusAsync(NodeId other, CancellationToken cancellationToken) => other == Self
        ? Task.FromResult(ReadStatus())
        : QueryAsync(other, peer => peer.GetStatusAsync(services.Envelope), cancellationToken);

    public Task<ProtocolPage> GetProtocolAsync(NodeId other, long after, int limit, CancellationToken cancellationToken) =>
        other == Self
            ? Task.FromResult(ReadProtocol(after, limit))
            : QueryAsync(other, peer => peer.GetProtocolAsync(services.Envelope, after, limit), cancellationToken);

    public Task<IReadOnlyList<string>> FindReplacedAsync(CancellationToken cancellationToken) =>
        hooks?.FindReplaced(cancellationToken) ?? Task.FromResult<IReadOnlyList<string>>([]);

    public string? FindOtherCluster(NodeId other) => AddressOf(other) is { } address ? hooks?.OtherClusterAt(address) : null;

    public async Task PingAsync(CancellationToken cancellationToken)
    {
        // A replica that is being loaded makes progress, and one that is never opened does not.
        if (host.Holder.Replica is not null)
        {
            await host.Holder.Opened.WaitAsync(cancellationToken);
        }

        var ping = new ActionInput(static (_, _, _) => { });
        host.Post(ping);
        await ping.HasRun.WaitAsync(cancellationToken);
    }

    /// <summary>Returns this node's status, including its disk usage and the information from its host.</summary>
    public NodeStatus ReadStatus()
    {
        var status = DiskSpace.AddTo(node.Status, services.Identity.Directory?.Path);
        return hooks is null ? status : status with
        {
            Notices = [.. status.Notices ?? [], .. hooks.Notices()],
            RegisterKeepers = [.. hooks.RegisterAcceptors()],
            WebUrl = hooks.WebUrl(),
        };
    }

    /// <summary>Returns this node's protocol events.</summary>
    public ProtocolPage ReadProtocol(long after, int limit)
    {
        var (counts, events, last) = host.ProtocolTap.Read(after, Math.Clamp(limit, 0, MaxEvents));
        return new(node.Status, counts, events, last);
    }

    private async Task<T> QueryAsync<T>(NodeId other, Func<IPeer, Task<T>> query, CancellationToken cancellationToken)
    {
        if (services.Peers.Find(host.Store, other) is not { } peer)
        {
            throw CreateUnreachableError(other);
        }

        try
        {
            return await query(peer).WaitAsync(cancellationToken);
        }
        catch (Exception exception) when (exception is not DoozerException
            && (exception is not OperationCanceledException || CreateUnreachableError(other).Code == DoozerErrorCode.AccessDenied))
        {
            throw CreateUnreachableError(other);
        }
    }

    private string? AddressOf(NodeId other) => host.Machine is { } machine ? ControlFiles.Address(machine.Current, other) : null;

    private DoozerException CreateUnreachableError(NodeId other) =>
        AddressOf(other) is { } address && hooks?.GetRejectionReason(address) is { } reason
            ? new DoozerException(DoozerErrorCode.AccessDenied, reason)
            : new DoozerUnavailableException("it does not answer");
}
