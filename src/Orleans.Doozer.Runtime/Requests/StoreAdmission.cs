using Orleans.Doozer.Operations.Console;
using Orleans.Doozer.Operations.Health;
using Orleans.Doozer.Runtime.Paxos;

namespace Orleans.Doozer.Runtime.Requests;

/// <summary>
/// Applies the <see cref="AdmissionPolicy"/> before a write is forwarded, with the leader's limits, and explains why a full store
/// has rejected a write.
/// </summary>
internal sealed class StoreAdmission(ReplicaHost host, ReplicaServices services)
{
    private static readonly TimeSpan QueryTimeout = TimeSpan.FromSeconds(3);

    private readonly StatusReader _status = new(host, services);
    private readonly CachedQuery<NodeStatus?> _leader = new(TimeSpan.FromSeconds(1), services.Time);

    /// <summary>Returns why a store of the given size rejects a transaction, or null if the leader is to decide.</summary>
    public async ValueTask<string?> CheckAsync(DoozerTransaction transaction, long bytes)
    {
        if (Ceiling.Of(WriteClasses.Of(transaction)) is { IsBelowLimit: true } ceiling)
        {
            var usage = await ReadUsageAsync().ConfigureAwait(false);
            if (host.Machine?.Current is { } view
                && AdmissionPolicy.CheckCeiling(view, transaction, ceiling, usage) is { } refusal)
            {
                return refusal;
            }
        }

        if (await HasRoomAsync(transaction, bytes).ConfigureAwait(false))
        {
            return null;
        }

        if (await GetLeaderStatusAsync().ConfigureAwait(false) is { NeedsDiskSpace: true })
        {
            return await DescribeLeaderAsync().ConfigureAwait(false);
        }

        return Describe(new(CapacityResource.Size, bytes, services.Options.MaxStoreBytes), "this node");
    }

    /// <summary>Returns why this leader rejects a write that a follower has admitted, or null if it does not.</summary>
    /// <remarks>
    /// A follower acknowledges writes before it applies them, and its report of the leader can be a second old. While it lags, it
    /// therefore admits any amount beyond a ceiling.
    /// </remarks>
    public string? CheckForwarded(DoozerTransaction transaction)
    {
        if (Ceiling.Of(WriteClasses.Of(transaction)) is not { IsBelowLimit: true } ceiling || host.Machine is not { } machine)
        {
            return null;
        }

        return AdmissionPolicy.CheckCeiling(machine.Current, transaction, ceiling, _status.ReadUsage());
    }

    /// <inheritdoc cref="IStoreNode.HasRoomAsync"/>
    public async ValueTask<bool> HasRoomAsync(DoozerTransaction transaction, long bytes)
    {
        var excess = bytes - services.Options.MaxStoreBytes;
        if (excess <= 0
            || AdmissionPolicy.IsAdmittedBeyondLimit(host.Machine?.Current, transaction, services.Memory.Files, excess))
        {
            return true;
        }

        // Without a leader, the write is admitted. It waits for a leader and fails with that reason if none is elected.
        return await GetLeaderStatusAsync().ConfigureAwait(false) is not { } leader || bytes <= leader.MaxBytes;
    }

    /// <summary>Returns the error message for a write that the leader had no room for.</summary>
    public async Task<string> DescribeLeaderAsync()
    {
        var node = await GetLeaderStatusAsync().ConfigureAwait(false) ?? _status.Read();
        return Describe((node with { MaxBytes = 0 }).Usage.Fullest, $"node {node.Node}");
    }

    /// <summary>Returns the use of the leader's limits. Its report can be a second old, so this node's use counts too.</summary>
    private async ValueTask<StoreUsage> ReadUsageAsync()
    {
        var leader = host.Leader.Node == host.Self ? null : await GetLeaderStatusAsync().ConfigureAwait(false);
        var own = _status.ReadUsage();
        return leader?.Usage.WithUseOfAtLeast(own) ?? own;
    }

    private string Describe(StoreCapacity capacity, string node)
    {
        var problem = $"the store is full: {node} uses {capacity.Description}";
        if (capacity.NeedsDiskSpace)
        {
            return $"{problem}; without room for a snapshot, deletes free no space either; nothing was changed; "
                + capacity.Enlargement;
        }

        var remedy = "delete files ('doozer du' shows the largest)";
        if (capacity.Resource != CapacityResource.Size && host.Machine?.Current is { } view)
        {
            var results = services.Memory.Machines.Sum(static store => store.RequestBytes);
            problem += $" (in memory, this store's {view.FileCount} files take {ByteSize.Format(view.MemoryBytes)}, its versions "
                + $"{ByteSize.Format(view.VersionBytes)}, and the request results of all stores {ByteSize.Format(results)})";
            if (results > services.Memory.Files.UsedBytes / 2 && services.Options.Stores.Count > 1)
            {
                remedy = "use fewer stores";
            }
            else if (view.VersionBytes > view.MemoryBytes)
            {
                remedy = "lower the limits of 'doozer versions'";
            }
        }

        return $"{problem}; nothing was changed; {remedy}, or {capacity.Enlargement}";
    }

    private Task<NodeStatus?> GetLeaderStatusAsync()
    {
        var leader = host.Leader;
        return leader.Node == host.Self
            ? Task.FromResult<NodeStatus?>(_status.Read())
            : _leader.GetAsync(leader, () => QueryAsync(leader));
    }

    private async Task<NodeStatus?> QueryAsync(LeaderView leader)
    {
        if (services.Peers.Find(host.Store, leader.Node) is not { } peer)
        {
            return null;
        }

        try
        {
            return await peer.GetStatusAsync(services.Envelope)
                .WaitAsync(QueryTimeout, services.Time, leader.Changed).ConfigureAwait(false);
        }
        catch (Exception exception) when (exception is not OutOfMemoryException)
        {
            StoreLogMessages.MessageLost(services.Logger, host.Store, leader.Node, exception.Message);
            return null;
        }
    }
}
