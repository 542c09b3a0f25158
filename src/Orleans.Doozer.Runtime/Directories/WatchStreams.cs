using System.Collections.Concurrent;
using Orleans.Doozer.Grains;
using Orleans.Doozer.Runtime.Paxos;

namespace Orleans.Doozer.Runtime.Directories;

/// <summary>
/// The watch streams of a store on this node, each with all watches of one client. A stream may be discarded at any time,
/// because its client knows each watch's cursor and opens a new stream on any node.
/// </summary>
internal sealed class WatchStreams : IDisposable
{
    private const int StreamBytes = 2048;
    private static readonly TimeSpan IdleTimeout = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan SweepInterval = TimeSpan.FromSeconds(5);
    private readonly ConcurrentDictionary<Guid, WatchStream> _streams = [];
    private readonly ReplicaHost _host;
    private readonly DirectoryTree _tree;
    private readonly ReplicaServices _services;
    private readonly ITimer _sweep;

    public WatchStreams(ReplicaHost host, DirectoryTree tree, ReplicaServices services)
    {
        _host = host;
        _tree = tree;
        _services = services;
        _sweep = services.Time.CreateTimer(_ => Remove(IdleTimeout), null, SweepInterval, SweepInterval);
    }

    /// <summary>Applies a change to a stream. The first change opens the stream.</summary>
    public WatchStreamChanged Change(WatchStreamChange change, string? token = null)
    {
        if (_host.Machine is null)
        {
            return Reject(DoozerErrorCode.Unavailable, _host.UnavailableReason);
        }

        if (change.Added.Length > WatchStreamChange.MaxGlobs || change.Removed.Length > WatchStreamChange.MaxGlobs)
        {
            return Reject(
                DoozerErrorCode.LimitExceeded, $"one call can add or remove at most {WatchStreamChange.MaxGlobs} globs");
        }

        if (!_streams.TryGetValue(change.Stream, out var stream))
        {
            if (change.Number != 1)
            {
                return Reject(
                    DoozerErrorCode.Unavailable,
                    $"node {_host.Self} does not have the watch stream {change.Stream}; open a new one");
            }

            if (_streams.Count >= _services.Options.MaxWatchers)
            {
                return Reject(
                    DoozerErrorCode.LimitExceeded,
                    $"node {_host.Self} has {_streams.Count} watch streams, its limit (MaxWatchers)");
            }

            if (!AccountOf(token).TryReserve(StreamBytes))
            {
                return Reject(
                    DoozerErrorCode.LimitExceeded, DirectoryTree.DescribeFullMemory(_host.Self, _services.Memory.Watches, token));
            }

            var created = new WatchStream(_host, _tree, _services.Time);
            created.Subscriber.Owner = new(token);
            stream = _streams.GetOrAdd(change.Stream, created);
            if (stream != created)
            {
                AccountOf(token).Release(StreamBytes);
            }
        }

        var refused = stream.TryUpdateSubscriptions(change);
        return refused is null
            ? Reject(
                DoozerErrorCode.Unavailable,
                $"watch stream {change.Stream} missed a change before change {change.Number}; open a new one")
            : new(HistoryRange.StatusOf(_host.Machine), refused);
    }

    /// <summary>Reads the next changes of a stream, and closes the stream after an error.</summary>
    public Task<WatchStreamReply> FollowAsync(WatchStreamRequest request, CancellationToken cancellationToken) =>
        FollowAsync(request, sink: null, cancellationToken);

    /// <summary>Reads a stream's changes until <paramref name="sink"/> refuses a page or the wait is over.</summary>
    public async Task<WatchStreamReply> FollowAsync(
        WatchStreamRequest request, PageSink? sink, CancellationToken cancellationToken)
    {
        if (!_streams.TryGetValue(request.Stream, out var stream))
        {
            return ReportMissing(request.Stream);
        }

        var reply = await FollowAsync(stream, request, sink, cancellationToken).ConfigureAwait(false);
        if (reply.Status.Error != DoozerErrorCode.None)
        {
            Remove(request.Stream);
        }

        return reply;
    }

    /// <summary>
    /// Pushes a stream's changes to an Orleans client. The reply is the last page, and counts the earlier ones.
    /// </summary>
    public async Task<WatchStreamReply> PushAsync(
        WatchStreamRequest request, IPageObserver observer, CancellationToken leaving, CancellationToken cancellationToken)
    {
        if (!_streams.TryGetValue(request.Stream, out var stream))
        {
            return ReportMissing(request.Stream);
        }

        var sink = new ObserverSink(request.Id, observer, _services.Memory.PushedPages, leaving);
        stream.Attach(sink);

        // Pages that have probably arrived must not take the memory that a new watch needs.
        var hasRoom = _services.Memory.Watches.Used < _services.Memory.Watches.Limit / 2;
        var last = await FollowAsync(request, hasRoom ? sink.TrySend : null, cancellationToken).ConfigureAwait(false);
        return last with { Pushed = sink.Pushed };
    }

    /// <summary>Reads the next changes of a stream, and reports a node that has stopped serving in the status.</summary>
    public static async Task<WatchStreamReply> FollowAsync(
        WatchStream stream, WatchStreamRequest request, PageSink? sink, CancellationToken cancellationToken)
    {
        try
        {
            return await stream.FollowAsync(request, sink, cancellationToken).ConfigureAwait(false);
        }
        catch (DoozerUnavailableException exception)
        {
            return new(HistoryRange.StatusOf(null, exception.Code, exception.Message), [], default, 0);
        }
    }

    /// <summary>Takes back changes that were read but not sent. The stream reads them again from the history.</summary>
    public void Rewind(Guid id, Revision from) => _streams.GetValueOrDefault(id)?.Subscriber.Rewind(from);

    /// <summary>Closes the streams that have had no request for longer than <paramref name="idleTimeout"/>.</summary>
    public void Remove(TimeSpan idleTimeout)
    {
        // The order must not depend on the random ids, so that simulations are repeatable.
        var idle = _streams.Where(pair => pair.Value.IdleTime > idleTimeout).OrderByDescending(pair => pair.Value.IdleTime);
        foreach (var (id, _) in idle)
        {
            Remove(id);
        }
    }

    public void Dispose() => _sweep.Dispose();

    /// <summary>Closes and removes a stream, for example because its client has disconnected.</summary>
    public void Remove(Guid id)
    {
        if (_streams.TryRemove(id, out var stream))
        {
            stream.Close();
            AccountOf(stream.Subscriber.Owner.Token).Release(StreamBytes);
        }
    }

    // A client needs its stream to wait for a lock.
    private MemoryAccount AccountOf(string? token) => _services.Memory.Watches.For(new(token, IsCoordination: true));

    private WatchStreamReply ReportMissing(Guid id)
    {
        var detail = $"node {_host.Self} does not have the watch stream {id}; open a new one";
        return new(HistoryRange.StatusOf(_host.Machine, DoozerErrorCode.Unavailable, detail), [], default, 0);
    }

    private WatchStreamChanged Reject(DoozerErrorCode error, string detail) =>
        new(HistoryRange.StatusOf(_host.Machine, error, detail), []);
}
