using Microsoft.Extensions.Logging;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Operations.Health;
using Orleans.Doozer.Protocol.Wire;
using Orleans.Doozer.Runtime.Requests;

namespace Orleans.Doozer.Runtime.Diagnostics;

/// <summary>The result of asking all nodes for their status.</summary>
/// <remarks>
/// It is cached until the next one, which a healthy cluster may never need. A view of the store in it would retain every file that
/// has been replaced since.
/// </remarks>
/// <param name="Replies">One reply for each node.</param>
/// <param name="State">The state that follows from the replies.</param>
/// <param name="Summary">The health summary of that state.</param>
/// <param name="Unreachable">Since when each unreachable node has been unreachable.</param>
/// <param name="Since">When the health status last changed, in Unix milliseconds; null if it never has.</param>
internal sealed record ClusterObservation(
    NodeReply<NodeStatus>[] Replies, ClusterState State, HealthSummary Summary,
    IReadOnlyDictionary<string, NodeOutage> Unreachable, long? Since);

/// <summary>
/// Evaluates a store's health across all nodes, for the metrics, the readiness check and the web UI. One node cannot tell alone
/// that writes are unavailable, for example because the disks of the others are full. The monitor has no timer: it sends requests
/// only when a consumer calls it.
/// </summary>
internal sealed partial class ClusterHealthMonitor(IStoreNode store, IStoreInspector inspector, TimeProvider time, ILogger logger)
    : INodeProbe
{
    private static readonly TimeSpan QuorumTimeout = TimeSpan.FromMilliseconds(700);
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(5);
    private static readonly Glob SlotFiles = Glob.Parse(MemberFiles.SlotsGlob);
    private static readonly Glob NodeFiles = Glob.Parse(MemberFiles.NodesGlob);

    private readonly CachedQuery<ClusterObservation> _observations = new(TimeSpan.Zero, time);
    private readonly OutageTracker _outages = new(time);
    private volatile HealthSummary? _summary;
    private int _isPolling;
    private long? _polledAt;
    private Slot _decided;
    private (long At, Slot Decided)? _leaderQuery;

    /// <summary>Gets the summary of the latest observation, or null before the first.</summary>
    public HealthSummary? Summary => _summary;

    /// <summary>Gets whether the latest observation found writes unavailable.</summary>
    public bool AreWritesUnavailable => _summary is { Status: ClusterHealth.Stopped };

    /// <summary>Starts a poll, and returns <see cref="AreWritesUnavailable"/> without waiting for other nodes.</summary>
    public bool PollWritesUnavailable()
    {
        _ = PollAsync();
        return AreWritesUnavailable;
    }

    /// <summary>Asks all nodes now. Concurrent callers share one observation.</summary>
    public Task<ClusterObservation> ObserveAsync() => _observations.GetAsync(this, QueryAllNodesAsync);

    /// <summary>Refreshes <see cref="Summary"/> if this node or the leader suspects a problem. The task never fails.</summary>
    public async Task PollAsync()
    {
        if (Interlocked.Exchange(ref _isPolling, 1) == 1)
        {
            return;
        }

        try
        {
            if (IsObservationDue() || await LeaderReportsProblemAsync())
            {
                _polledAt = time.GetTimestamp();
                await ObserveAsync();
            }
        }
        catch (ObjectDisposedException)
        {
            // A consumer can outlive the silo, whose services are disposed when it stops.
        }
        catch (Exception exception)
        {
            LogPollFailed(logger, exception);
        }
        finally
        {
            Volatile.Write(ref _isPolling, 0);
        }
    }

    async Task<bool> INodeProbe.ReachesQuorumAsync(CancellationToken cancellationToken)
    {
        using var timeout = new CancellationTokenSource(QuorumTimeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellationToken);
        try
        {
            await store.ReadAsync(DoozerRead.Linearizable, either.Token);
            return true;
        }
        catch (Exception exception) when (exception is OperationCanceledException or DoozerException)
        {
            return false;
        }
    }

    private static MemberFiles ReadMembers(StoreView view)
    {
        return new(view.Revision.Value, MemberFiles.ReadSlots(Read(SlotFiles)), MemberFiles.ReadNodes(Read(NodeFiles)));

        IEnumerable<ControlFile> Read(Glob files) =>
            view.Walk(files).Select(file => new ControlFile(file.Path, file.Text, file.Revision.Value));
    }

    [LoggerMessage(Level = LogLevel.Error, Message = "Unexpected error while polling the cluster's health; please report it.")]
    private static partial void LogPollFailed(ILogger logger, Exception exception);

    private bool IsObservationDue()
    {
        if (AreWritesUnavailable)
        {
            return true;
        }

        if (_polledAt is { } last && time.GetElapsedTime(last) < PollInterval)
        {
            return false;
        }

        return (_polledAt is null && store.HasJoined) || store.Status.Leader.IsNone || HasMissingNode() || SuspectsDisks();
    }

    private bool HasMissingNode() => _outages.Any || inspector.Nodes.Any(node => !inspector.IsActive(node));

    /// <summary>Returns whether a node reports a bad disk, or writes stall as they do when most disks fill up at once.</summary>
    private bool SuspectsDisks()
    {
        var (status, before) = (store.Status, _decided);
        _decided = status.Decided;
        return (status.Accepted > status.Decided && status.Decided == before)
            || (store.HasJoined && inspector.Nodes.Any(node => ControlFiles.IsDiskBad(store.Current, node)));
    }

    /// <summary>Asks the leader whether it has no room, or whether its proposals stall, which a non-voter cannot see.</summary>
    private async Task<bool> LeaderReportsProblemAsync()
    {
        var status = store.Status;
        var isIdle = status.Decided == _leaderQuery?.Decided;
        var isRecent = _leaderQuery is { } last && time.GetElapsedTime(last.At) < PollInterval;
        if (isRecent || status.Leader.IsNone || (isIdle && status.IsVoter))
        {
            return false;
        }

        _leaderQuery = (time.GetTimestamp(), status.Decided);
        var replies = await NodeQuery.QueryAllAsync([status.Leader], inspector.GetStatusAsync, time);
        return replies[0].Answer is { } leader && (leader.IsStoreFull || (isIdle && leader.Accepted > leader.Decided));
    }

    private async Task<ClusterObservation> QueryAllNodesAsync()
    {
        var view = store.HasJoined ? store.Current : null;
        var reference = view?.Revision.Value ?? 0;

        // Both queries run in parallel, because each can take its whole timeout while nodes are down.
        var search = HasMissingNode() ? FindReplacedAsync() : Task.FromResult<IReadOnlyList<string>>([]);
        var replies = await NodeQuery.QueryAllAsync(inspector.Nodes, inspector.GetStatusAsync, time);

        // This node may be the one that lags. Only a second query shows that, because the nodes of a busy store always differ.
        var newest = replies.Select(reply => reply.Answer?.Revision.Value ?? 0).DefaultIfEmpty().Max();
        if (view is not null && store.Status.Revision.Value < newest)
        {
            reference = newest;
            replies = await RequeryAsync(replies);
        }

        List<string> unresponsive = [.. replies.Where(reply => reply.Answer is null).Select(reply => reply.Node.Value)];
        var replaced = unresponsive.Count == 0 ? [] : await search;

        var state = await ClusterState.EvaluateAsync(
            view is null ? MemberFiles.None : ReadMembers(view),
            [.. replies.Select(reply => ToAnswer(reply, view, replaced)).OfType<NodeAnswer>()],
            reference,
            witness: view is null || store.Leader.IsNone ? null : this,
            CancellationToken.None);
        var summary = _summary = HealthSummary.Of(state);
        var (unreachable, since) = _outages.Observe(unresponsive, summary.StatusName);
        return new(replies, state, summary, unreachable, since);
    }

    /// <summary>Queries the nodes that have answered again. Each of the others could take its whole timeout.</summary>
    private async Task<NodeReply<NodeStatus>[]> RequeryAsync(NodeReply<NodeStatus>[] replies)
    {
        List<NodeId> responsive = [.. replies.Where(reply => reply.Answer is not null).Select(reply => reply.Node)];
        var again = await NodeQuery.QueryAllAsync(responsive, inspector.GetStatusAsync, time);
        return [.. replies.Select(reply => again.FirstOrDefault(later => later.Node == reply.Node, reply))];
    }

    /// <summary>Converts a reply. Returns null if the node's address is unknown.</summary>
    private NodeAnswer? ToAnswer(NodeReply<NodeStatus> reply, StoreView? view, IReadOnlyList<string> replaced)
    {
        var text = reply.Answer?.Address ?? (view is null ? null : ControlFiles.Address(view, reply.Node)) ?? "";
        if (!ServerAddress.TryParse(text, out var address))
        {
            return null;
        }

        if (reply.Answer is null && inspector.FindOtherCluster(reply.Node) is { } other)
        {
            return NodeAnswer.FromOtherCluster(address, other);
        }

        return new(address, reply.Answer is { } status ? StatusReports.Of(status) : null, reply.Problem ?? "")
        {
            IsReplaced = replaced.Contains(text),
            IsRefusal = reply.IsRefusal,
        };
    }

    /// <summary>Asks the membership register: a node with a new disk cannot be asked until a majority admits it.</summary>
    private async Task<IReadOnlyList<string>> FindReplacedAsync()
    {
        using var timeout = new CancellationTokenSource(NodeQuery.Timeout, time);
        try
        {
            return await inspector.FindReplacedAsync(timeout.Token);
        }
        catch (OperationCanceledException)
        {
            return [];
        }
    }
}
