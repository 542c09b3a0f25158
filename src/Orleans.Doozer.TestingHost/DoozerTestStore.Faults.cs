using Orleans.Doozer.KeyStore;

namespace Orleans.Doozer.TestingHost;

/// <content>The faults. Each method returns when its fault is in effect.</content>
public sealed partial class DoozerTestStore
{
    /// <summary>Gets the newest applied state. It has every acknowledged write, and needs no quorum.</summary>
    private StoreView? View => Replicas.Newest?.Host.Machine?.Current;

    /// <summary>Waits until the nodes that are not partitioned agree on this store's leader, and returns it.</summary>
    public async Task<DoozerTestNode> LeaderAsync(CancellationToken cancellationToken = default)
    {
        TestReplica? leader = null;
        await WaitAsync(
            () =>
            {
                leader = Replicas.FindOrElectLeader();
                return leader is not null && Replicas.HasQuorum;
            },
            () => $"the store '{Name}' has no leader; it needs a majority of its voters, so start or heal them",
            cancellationToken);
        return leader!.Node;
    }

    /// <summary>
    /// Partitions a node from the other nodes and from external clients, for this store only. If a quorum remains, it has a
    /// leader when this method returns.
    /// </summary>
    /// <exception cref="InvalidOperationException">The node is not running.</exception>
    public async Task PartitionNodeAsync(int index, CancellationToken cancellationToken = default)
    {
        ThrowIfDisposed();
        var node = _cluster.Node(index).Id;
        Replicas.Change(partitions => partitions with { Isolated = partitions.Isolated.Add(node) });
        Disconnect(index);
        await SettleAsync(cancellationToken);
    }

    /// <summary>
    /// Partitions all nodes from each other until <see cref="HealAsync"/>. Clients stay connected, but their writes, linearizable
    /// reads and lease renewals time out.
    /// </summary>
    /// <exception cref="InvalidOperationException">The store has one voter, which is always a quorum.</exception>
    public void LoseQuorum()
    {
        ThrowIfDisposed();
        if (Replicas.Newest?.Host.Status.Voters.Count == 1)
        {
            throw new InvalidOperationException(
                "the store cannot lose its quorum, because it has only one voter; start the cluster with three nodes");
        }

        Replicas.Change(partitions => partitions with { SeparatesAll = true });
    }

    /// <summary>
    /// Ends all partitions of this store's nodes and connections. If a majority of the voters is running, it waits until every
    /// running node serves again.
    /// </summary>
    public async Task HealAsync(CancellationToken cancellationToken = default)
    {
        ThrowIfDisposed();
        RemovePartitions();
        await SettleAsync(cancellationToken);
        if (Replicas.HasQuorum)
        {
            await Task.WhenAll(
                Replicas.Reachable.Select(replica => replica.Store.ReadAsync(DoozerRead.Linearizable, cancellationToken)));
        }
    }

    /// <summary>Waits until a lock has a holder. An election is the lock <c>leader/NAME</c>.</summary>
    public Task WaitForLockAsync(LockTarget target, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(target);
        return WaitAsync(() => FindHolders(target).Any(), () => DescribeFreeLock(target), cancellationToken);
    }

    /// <summary>
    /// Waits until a lock is held, and then expires its holders' leases. A client has one lease, so it loses all its locks. Its
    /// <see cref="IDoozerLock.Lost"/> tokens are canceled shortly afterward, as for a process that was paused. If the holder
    /// releases the lock first, the method waits for the next one.
    /// </summary>
    public Task ExpireLockAsync(LockTarget target, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(target);
        return _cluster.WaitAsync(TryExpireAsync, () => DescribeFreeLock(target), cancellationToken);

        async Task<bool> TryExpireAsync()
        {
            ThrowIfDisposed();
            var hasExpired = false;
            foreach (var (path, lease) in FindHolders(target))
            {
                var result = await Client.If(path).IsBoundTo(lease).Delete(lease.Path).CommitAsync(cancellationToken);
                hasExpired |= result.Succeeded;
            }

            return hasExpired;
        }
    }

    /// <summary>
    /// Makes the next write to a matching path fail with <see cref="DoozerOutcomeUnknownException"/>. A client on the TCP
    /// transport first retries until its <see cref="DoozerClientOptions.RequestTimeout"/>.
    /// </summary>
    /// <param name="glob">A path or a glob. A transaction matches if one of its writes does.</param>
    /// <param name="applied">True if the store executes the write and the reply is lost; false if the request is lost.</param>
    public void MakeOutcomeUnknown(string glob, bool applied = true)
    {
        ThrowIfDisposed();
        Replicas.Writes.Arm(Glob.Parse(glob), applied);
    }

    /// <summary>Waits for a leader if there can be one, and then catches up on a jump of the clock.</summary>
    internal async Task SettleAsync(CancellationToken cancellationToken)
    {
        await _cluster.WaitAsync(
            () => Task.FromResult(!Replicas.HasQuorum || Replicas.FindOrElectLeader() is not null),
            () => $"the nodes do not agree on a leader of the store '{Name}'",
            cancellationToken);
        await AnnounceTimeAsync(cancellationToken);
    }

    private static string DescribeFreeLock(LockTarget target) =>
        $"the lock '{target.Name}' has no holder; check its name, start the work that takes it without awaiting it, "
        + "and keep that work running";

    private IEnumerable<(string Path, LeaseId Lease)> FindHolders(LockTarget target)
    {
        if (View is not { } view)
        {
            return [];
        }

        var files = view.Walk(Glob.Parse($"{target.Path}/**"));
        return LockQueueFiles.Decode(files, file => file.Path)
            .Where((entry, position) => position < target.MaxHolders || entry.State == LockState.Shares)
            .Select(entry => (entry.File.Path, Lease: view.LeaseOf(entry.File.Path)))
            .Where(holder => !holder.Lease.IsNone);
    }

    private void RemovePartitions()
    {
        Replicas.Change(_ => Partitions.None);
        foreach (var ports in _ports)
        {
            ports.Heal();
        }
    }

    private void Disconnect(int index)
    {
        foreach (var ports in _ports)
        {
            ports.Disconnect(index);
        }
    }
}
