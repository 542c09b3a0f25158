using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Operations.Console;
using Orleans.Doozer.Operations.Health;
using Orleans.Doozer.Runtime.Paxos;

namespace Orleans.Doozer.Runtime.Requests;

/// <summary>
/// Applies a store's size limit before a write is forwarded, and explains why a full store has rejected a write. The leader
/// applies the limits of memory and disk, because only it knows the pending writes.
/// </summary>
internal sealed class StoreAdmission(ReplicaHost host, ReplicaServices services)
{
    // A tombstone can be larger than the state that it replaces, and stays for an hour. If it were admitted up to the limit,
    // clearing small states would never make room. After a rejection, the provider deletes the file.
    private const int TombstonePercent = 90;

    private static readonly TimeSpan QueryTimeout = TimeSpan.FromSeconds(3);

    private readonly StatusReader _status = new(host, services);
    private readonly CachedQuery<NodeStatus?> _leader = new(TimeSpan.FromSeconds(1), services.Time);

    /// <summary>Returns why a store of the given size rejects a transaction, or null if the leader is to decide.</summary>
    public async ValueTask<string?> CheckAsync(DoozerTransaction transaction, long bytes)
    {
        var urgency = host.Machine?.Current is { } view ? MarkRoom.UrgencyOf(transaction, view) : MarkUrgency.NoMark;

        // A backlog of stream events grows while a consumer fails. It must leave room for state, also that of access tokens.
        if (Publishes(transaction) && await FindNearlyFullAsync().ConfigureAwait(false) is { } full
            && full.Percent >= EventPercentOf(full, urgency) && AddsEvents(transaction))
        {
            return $"the store is too full for stream events: it uses {full.Description}, and accepts events only below "
                + $"{EventPercentOf(full, urgency)}%; nothing was changed; repair the consumers and retry or discard failed "
                + $"events ('doozer streams' lists the contents of {OrleansFiles.Streams}), or {full.Enlargement}";
        }

        if (urgency == MarkUrgency.Early && await FindNearlyFullAsync().ConfigureAwait(false) is { } marked
            && marked.Percent >= marked.WarningPercent + MarkRoom.EarlyPercent)
        {
            return $"the store is too full to apply this event before the older ones: it uses {marked.Description}; nothing was "
                + $"changed; repair the subscriber that lags ('doozer streams' names it), or {marked.Enlargement}";
        }

        if (!await HasRoomAsync(transaction, bytes).ConfigureAwait(false))
        {
            if (await GetLeaderStatusAsync().ConfigureAwait(false) is { NeedsDiskSpace: true })
            {
                return await DescribeLeaderAsync().ConfigureAwait(false);
            }

            return Describe(new(CapacityResource.Size, bytes, services.Options.MaxStoreBytes), "this node");
        }

        // This node may be smaller than the leader, whose limits decide.
        if (WritesTombstone(transaction) && _status.Read().Usage.Fullest.Percent >= TombstonePercent
            && await GetLeaderStatusAsync().ConfigureAwait(false) is { Usage.Fullest: { Percent: >= TombstonePercent } capacity })
        {
            return $"the store is too full to mark state as cleared: {capacity.Description}; delete the file instead";
        }

        return null;
    }

    /// <inheritdoc cref="IStoreNode.HasRoomAsync"/>
    public async ValueTask<bool> HasRoomAsync(DoozerTransaction transaction, long bytes)
    {
        var limit = services.Options.MaxStoreBytes;
        if (bytes <= limit || services.Memory.Files.RoomFor(transaction, limit - bytes) > 0 || KeepsSize(transaction))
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

    // The subscriber that frees the marks of the others may have to publish in order to apply its event.
    private static int EventPercentOf(StoreCapacity capacity, MarkUrgency urgency) =>
        capacity.WarningPercent + (urgency == MarkUrgency.Urgent ? MarkRoom.PublicationPercent : 0);

    private static bool WritesTombstone(DoozerTransaction transaction) => Array.Exists(transaction.Then, OrleansFiles.IsTombstone);

    private static bool Publishes(DoozerTransaction transaction) =>
        Array.Exists(transaction.Then, OrleansFiles.IsPublication) || Array.Exists(transaction.Else, OrleansFiles.IsPublication);

    /// <summary>
    /// Returns a nearly full resource. The leader's limits decide, but its report of their use can be a second old.
    /// </summary>
    private async ValueTask<StoreCapacity?> FindNearlyFullAsync()
    {
        var leader = host.Leader.Node == host.Self ? null : await GetLeaderStatusAsync().ConfigureAwait(false);
        var own = _status.ReadUsage();
        return (leader?.Usage.WithUseOfAtLeast(own) ?? own).NearlyFull;
    }

    // A retry only moves failed events back to their queue, and is the way out of a store that they have filled.
    private bool AddsEvents(DoozerTransaction transaction) =>
        host.Machine is not { } machine || NetGrowth.EnlargesSize(machine.Current, transaction, OrleansFiles.Streams);

    private bool KeepsSize(DoozerTransaction transaction) =>
        host.Machine is { } machine && !WritesTombstone(transaction) && !NetGrowth.EnlargesSize(machine.Current, transaction);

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
