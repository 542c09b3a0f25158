using System.Text.Json;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.Runtime.Diagnostics;

namespace Orleans.Doozer.Viewer.Feeds;

/// <summary>One page's position in the Paxos feed. Each event is sent once, and counts are relative to the last frame.</summary>
internal sealed class PaxosCursor
{
    private const int EventsPerNode = 400;
    private static readonly string[] Names =
        [.. Enum.GetNames<ProtocolKind>().Select(JsonNamingPolicy.CamelCase.ConvertName)];

    private readonly Dictionary<NodeId, (long Last, IReadOnlyList<long> Counts)> _sent = [];

    public PaxosFrame Next(IReadOnlyList<PaxosTrace> traces, DateTimeOffset now)
    {
        var nodes = traces.Select(Next).ToList();
        foreach (var gone in _sent.Keys.Except(traces.Select(trace => trace.Node)).ToList())
        {
            _sent.Remove(gone);
        }

        return new("paxos", now.ToUnixTimeMilliseconds(), nodes);
    }

    private PaxosNode Next(PaxosTrace trace)
    {
        var node = new PaxosNode
        {
            Node = trace.Node.Value,
            Self = trace.IsSelf,
            Reachable = trace.Status is not null,
            Problem = trace.Problem,
        };
        if (trace.Status is not { } status)
        {
            return node;
        }

        // The first frame starts with the retained events. So does the first after a silo restart, which resets the numbers.
        var sent = _sent.TryGetValue(trace.Node, out var before) && before.Last <= trace.Last
            ? before
            : (Last: trace.Last - trace.Events.Count, Counts: trace.Counts);
        var fresh = trace.Events
            .Where(item => item.Number > sent.Last)
            .TakeLast(EventsPerNode)
            .Select(Describe)
            .ToList();
        _sent[trace.Node] = (trace.Last, trace.Counts);
        return node with
        {
            Leader = JsonNames.Of(status.Leader),
            Ballot = JsonNames.Of(status.Ballot),
            Promised = JsonNames.Of(status.Promised),
            Accepted = status.Accepted.Value,
            Decided = status.Decided.Value,
            Applied = status.Applied.Value,
            Voter = status.IsVoter,
            Counts = Subtract(trace.Counts, sent.Counts),
            Dropped = trace.Last - sent.Last - fresh.Count,
            Events = fresh,
        };
    }

    private static Dictionary<string, long> Subtract(IReadOnlyList<long> now, IReadOnlyList<long> before)
    {
        var counts = new Dictionary<string, long>(StringComparer.Ordinal);
        for (var kind = 0; kind < Math.Min(now.Count, Names.Length); kind++)
        {
            // Counts restart at 0 after the node has stopped recording.
            var count = kind < before.Count && now[kind] >= before[kind] ? now[kind] - before[kind] : now[kind];
            if (count > 0)
            {
                counts.Add(Names[kind], count);
            }
        }

        return counts;
    }

    private static PaxosEvent Describe(ProtocolEvent item) => new(
        item.Number,
        item.At.ToUnixTimeMilliseconds(),
        // A newer version may know kinds that this one does not.
        (int)item.Kind < Names.Length ? Names[(int)item.Kind] : "unknown",
        item.IsIncoming switch { true => "in", false => "out", null => null },
        JsonNames.Of(item.Peer),
        JsonNames.Of(item.Ballot),
        item.Slot == Slot.Zero ? null : item.Slot.Value,
        JsonNames.Of(item.Promised),
        item.Bytes,
        item.Entries,
        item.IsGranted,
        item.Voters is { } voters ? [.. voters.Select(voter => voter.Value)] : null);
}
