using Orleans.Doozer.Grains;
using Orleans.Doozer.KeyStore;

namespace Orleans.Doozer.Viewer.Feeds;

/// <summary>Reports the holders and waiters of locks. The remaining time of leases comes from the leader, which is the only node
/// that tracks it.</summary>
internal sealed class LockFeed(TimeProvider time)
{
    private static readonly TimeSpan QueryTimeout = TimeSpan.FromSeconds(1);
    private readonly CachedQuery<LocksFrame> _cache = new(TimeSpan.FromMilliseconds(900), time);

    public Task<LocksFrame> ReadAsync(ServingNode serving) =>
        _cache.GetAsync(serving, () => ReadAsync(serving, serving.Store.Current, filter: default, askLeader: true));

    /// <summary>Reads a given state instead of the result that the open pages share.</summary>
    public async Task<LocksFrame> ReadAsync(ServingNode serving, StoreView view, LockFilter filter, bool askLeader)
    {
        var (count, unexamined, waiting, contended, matching, locks) = new LockReader(view).Read(filter);
        string[] leases = [.. locks.SelectMany(held => held.Queue).Select(entry => entry.Lease?.Id).OfType<string>().Distinct()];
        var (left, problem) = leases.Length == 0 ? ([], null)
            : askLeader ? await AskLeaderAsync(serving, leases)
            : ([], "this response comes from local state, and only the leader tracks the remaining time of leases");
        LockInfo WithRemainingTime(LockInfo held) =>
            held with { Queue = [.. held.Queue.Select(entry => entry with { Lease = AddRemaining(entry.Lease, left) })] };

        return new(
            "locks", time.GetUtcNow().ToUnixTimeMilliseconds(), view.Revision.Value, view.Stat(LeaseId.Directory).Length,
            count, unexamined, waiting, contended, matching, problem, [.. locks.Select(WithRemainingTime)]);
    }

    private static LeaseInfo? AddRemaining(LeaseInfo? lease, Dictionary<string, int> left) =>
        lease is not null && left.TryGetValue(lease.Id, out var leftMs) ? lease with { LeftMs = Math.Max(leftMs, 0) } : lease;

    private async Task<(Dictionary<string, int> Left, string? Problem)> AskLeaderAsync(ServingNode serving, string[] leases)
    {
        LeaseId[] ids = [.. leases.Select(name => LeaseId.TryParse(name, out var id) ? id : LeaseId.None)];
        try
        {
            var reply = await serving.Store.RequestLeasesAsync(new LeaseRequest(ids, Prolong: false)).WaitAsync(QueryTimeout, time);
            return reply.Status.Error == DoozerErrorCode.None
                ? (leases.Zip(reply.RemainingMs).ToDictionary(pair => pair.First, pair => pair.Second), null)
                : ([], reply.Status.Detail);
        }
        catch (TimeoutException)
        {
            return ([], $"the leader did not respond within {QueryTimeout.TotalSeconds:0} s");
        }
    }
}
