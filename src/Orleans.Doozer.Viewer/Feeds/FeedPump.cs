using System.Text.Json;
using Orleans.Doozer.Viewer.Access;
using Orleans.Doozer.Viewer.Api;
using Orleans.Doozer.Viewer.Live;

namespace Orleans.Doozer.Viewer.Feeds;

/// <summary>Polls the feeds of one page. A feed that waits for an unresponsive node does not block the others.</summary>
internal sealed class FeedPump(
    ServingNode serving, Caller caller, ClusterFeed cluster, LockFeed locks, PaxosFeed paxos, Series series, TimeProvider time)
{
    private readonly PaxosCursor _paxos = new();
    private readonly Feed _clusterFeed = new(FeedKinds.Cluster, TimeSpan.FromSeconds(1));
    private readonly Feed _lockFeed = new(FeedKinds.Locks, TimeSpan.FromSeconds(1));
    private readonly Feed _paxosFeed = new(FeedKinds.Paxos, TimeSpan.FromMilliseconds(250));
    private readonly Feed _seriesFeed = new(FeedKinds.Series, TimeSpan.FromSeconds(1));
    private long _lastPointAt;

    /// <summary>Starts the queries that are due and collects the results of completed ones.</summary>
    /// <param name="wanted">The feeds that the page has subscribed to.</param>
    /// <param name="wake">Receives the queries that are still in flight.</param>
    /// <param name="delay">The time that the caller may sleep; reduced to when the next query is due.</param>
    /// <returns>The frames to send.</returns>
    public List<byte[]> Step(FeedKinds wanted, List<Task> wake, ref TimeSpan delay)
    {
        var frames = new List<byte[]>();
        Step(_clusterFeed, wanted, QueryClusterAsync, frames, wake, ref delay);
        Step(_lockFeed, wanted, QueryLocksAsync, frames, wake, ref delay);
        Step(_paxosFeed, wanted, QueryPaxosAsync, frames, wake, ref delay);
        Step(_seriesFeed, wanted, () => Task.FromResult(TakeSeries()), frames, wake, ref delay);
        return frames;
    }

    private void Step(
        Feed feed, FeedKinds wanted, Func<Task<byte[]?>> query, List<byte[]> frames, List<Task> wake, ref TimeSpan delay)
    {
        if (!wanted.HasFlag(feed.Kind))
        {
            feed.Pending = null;
            feed.StartedAt = null;
            return;
        }

        if (feed.Pending is null && (feed.StartedAt is not { } started || time.GetElapsedTime(started) >= feed.Interval))
        {
            feed.StartedAt = time.GetTimestamp();
            feed.Pending = query();
        }

        if (feed.Pending is { IsCompleted: false } pending)
        {
            wake.Add(pending);
            return;
        }

        // An exception here is a bug, so it propagates and closes the page's connection.
        if (feed.Pending?.GetAwaiter().GetResult() is { } frame)
        {
            frames.Add(frame);
        }

        feed.Pending = null;
        var next = feed.Interval - time.GetElapsedTime(feed.StartedAt!.Value);
        delay = next < delay ? next : delay;
    }

    private async Task<byte[]?> QueryClusterAsync() =>
        JsonSerializer.SerializeToUtf8Bytes(await cluster.ReadAsync(serving), ViewerJson.Shapes.ClusterFrame);

    private async Task<byte[]?> QueryLocksAsync() =>
        JsonSerializer.SerializeToUtf8Bytes((await locks.ReadAsync(serving)).For(caller), ViewerJson.Shapes.LocksFrame);

    private async Task<byte[]?> QueryPaxosAsync()
    {
        var traces = await paxos.ReadAsync(serving);
        return JsonSerializer.SerializeToUtf8Bytes(_paxos.Next(traces, time.GetUtcNow()), ViewerJson.Shapes.PaxosFrame);
    }

    private byte[]? TakeSeries()
    {
        var frame = series.After(_lastPointAt);
        if (frame.Points.Count == 0)
        {
            return null;
        }

        _lastPointAt = frame.Points[^1].At;
        return JsonSerializer.SerializeToUtf8Bytes(frame, ViewerJson.Shapes.SeriesFrame);
    }

    private sealed class Feed(FeedKinds kind, TimeSpan interval)
    {
        public FeedKinds Kind => kind;

        public TimeSpan Interval => interval;

        /// <summary>Gets or sets the in-flight query.</summary>
        public Task<byte[]?>? Pending { get; set; }

        /// <summary>Gets or sets the timestamp at which the last query started.</summary>
        public long? StartedAt { get; set; }
    }
}
