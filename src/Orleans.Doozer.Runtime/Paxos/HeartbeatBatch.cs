using Orleans.Doozer.Consensus;
using Orleans.Doozer.Runtime.Grains;

namespace Orleans.Doozer.Runtime.Paxos;

/// <summary>One store's calls for its heartbeats to one node.</summary>
internal interface IHeartbeatRoute
{
    string Store { get; }

    NodeId Node { get; }

    Task<Message> SendAloneAsync(Envelope envelope, Heartbeat heartbeat);

    /// <inheritdoc cref="IHeartbeatGrain.Heartbeats"/>
    Task<HeartbeatReply?[]> SendTogetherAsync(Envelope envelope, string[] stores, Heartbeat[] heartbeats);
}

/// <summary>
/// Combines the heartbeats that stores send during one shared tick into one call for each peer. A heartbeat that the peer leaves
/// unanswered is sent again alone, which is safe because the protocol tolerates duplicates.
/// </summary>
internal static class HeartbeatBatch
{
    // A tick steps its replica on the timer's thread. Heartbeats from other threads announce decisions, and must not wait.
    [ThreadStatic]
    private static List<Pending>? _collected;

    /// <summary>Runs ticks, and then sends their heartbeats.</summary>
    public static void Collect(Action ticks)
    {
        List<Pending> collected = [];
        _collected = collected;
        try
        {
            ticks();
        }
        finally
        {
            _collected = null;
            foreach (var peer in collected.GroupBy(pending => pending.Route.Node))
            {
                _ = SendTogetherAsync([.. peer]);
            }
        }
    }

    /// <summary>Sends a heartbeat with the others of a shared tick, or immediately if this thread runs none.</summary>
    public static Task<Message> SendAsync(IHeartbeatRoute route, Envelope envelope, Heartbeat heartbeat)
    {
        if (_collected is not { } collected)
        {
            return route.SendAloneAsync(envelope, heartbeat);
        }

        var pending = new Pending(route, envelope, heartbeat, new());
        collected.Add(pending);
        return AwaitReplyAsync(pending);
    }

    private static async Task<Message> AwaitReplyAsync(Pending pending) =>
        await pending.Reply.Task ?? await pending.Route.SendAloneAsync(pending.Envelope, pending.Heartbeat);

    private static async Task SendTogetherAsync(Pending[] batch)
    {
        HeartbeatReply?[]? replies = null;
        try
        {
            if (batch is [var first, _, ..])
            {
                replies = await first.Route.SendTogetherAsync(
                    first.Envelope, [.. batch.Select(each => each.Route.Store)], [.. batch.Select(each => each.Heartbeat)]);
            }
        }
        catch (Exception exception)
        {
            Array.ForEach(batch, pending => pending.Reply.SetException(exception));
            return;
        }

        for (var i = 0; i < batch.Length; i++)
        {
            batch[i].Reply.SetResult(replies?.ElementAtOrDefault(i));
        }
    }

    private sealed record Pending(
        IHeartbeatRoute Route, Envelope Envelope, Heartbeat Heartbeat, TaskCompletionSource<HeartbeatReply?> Reply);
}
