using System.Runtime.CompilerServices;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.Runtime.Diagnostics;

namespace Orleans.Doozer.Viewer.Feeds;

/// <summary>
/// Collects Paxos events from all nodes. While any page is subscribed, each node is polled four times a second, regardless of the
/// number of pages. The number of retained events is bounded per node.
/// </summary>
internal sealed class PaxosFeed(TimeProvider time)
{
    private const int EventsPerRead = 1000;
    private const int EventsKept = 2048;

    // The nodes also discard their events when they are not polled.
    private static readonly TimeSpan Retention = TimeSpan.FromSeconds(5);
    private readonly CachedQuery<IReadOnlyList<PaxosTrace>> _cache = new(TimeSpan.FromMilliseconds(200), time);
    private readonly ConditionalWeakTable<ServingNode, LastPoll> _polls = [];

    /// <summary>Returns each node's recent protocol activity.</summary>
    public Task<IReadOnlyList<PaxosTrace>> ReadAsync(ServingNode serving) => _cache.GetAsync(serving, () => PollAsync(serving));

    private async Task<IReadOnlyList<PaxosTrace>> PollAsync(ServingNode serving)
    {
        // Only one query of a store runs at a time, so its state is not modified concurrently.
        var last = _polls.GetOrAdd(serving, static _ => new LastPoll());
        var known = time.GetElapsedTime(last.At) < Retention ? last.Traces.ToDictionary(trace => trace.Node) : [];
        last.At = time.GetTimestamp();
        var answers = await NodeQuery.QueryAllAsync(
            serving.Inspector.Nodes,
            (node, cancellationToken) => serving.Inspector.GetProtocolAsync(
                node, known.GetValueOrDefault(node)?.Last ?? 0, EventsPerRead, cancellationToken),
            time);
        return last.Traces =
            [.. answers.Select(answer => Merge(known.GetValueOrDefault(answer.Node), answer, serving.Inspector.Self))];
    }

    private static PaxosTrace Merge(PaxosTrace? before, NodeReply<ProtocolPage> answer, NodeId self)
    {
        if (answer.Answer is not { } page)
        {
            var known = before ?? new PaxosTrace(answer.Node);
            return known with { IsSelf = answer.Node == self, Status = null, Problem = answer.Problem };
        }

        // A lower event number means that the node's silo has restarted.
        var earlier = before is null || page.Last < before.Last ? [] : before.Events;
        ProtocolEvent[] events = [.. earlier, .. page.Events];
        return new(answer.Node)
        {
            IsSelf = answer.Node == self,
            Status = page.Status,
            Counts = page.Counts,
            Events = events.Length <= EventsKept ? events : events[^EventsKept..],
            Last = page.Last,
        };
    }

    private sealed class LastPoll
    {
        public IReadOnlyList<PaxosTrace> Traces { get; set; } = [];

        public long At { get; set; }
    }
}

/// <summary>The protocol activity that one node has reported so far.</summary>
internal sealed record PaxosTrace(NodeId Node)
{
    public bool IsSelf { get; init; }

    /// <summary>Gets the node's status, or null if it did not respond to the last poll.</summary>
    public Runtime.Requests.NodeStatus? Status { get; init; }

    public string? Problem { get; init; }

    /// <summary>Gets the number of events of each kind since the node started recording.</summary>
    public IReadOnlyList<long> Counts { get; init; } = [];

    /// <summary>Gets the newest events.</summary>
    public IReadOnlyList<ProtocolEvent> Events { get; init; } = [];

    /// <summary>Gets the sequence number of the last event.</summary>
    public long Last { get; init; }
}
