using System.Runtime.CompilerServices;
using Orleans.Doozer.Grains;

namespace Orleans.Doozer;

/// <content>Watches, and where they start.</content>
public sealed partial class DoozerClient
{
    internal HistoryReader History { get; }

    internal RetainedHistory Retained { get; }

    /// <inheritdoc/>
    public async Task<DoozerEvent> WaitAsync(string glob, Revision from, CancellationToken cancellationToken = default)
    {
        await foreach (var change in WatchAsync(glob, from, cancellationToken).ConfigureAwait(false))
        {
            return change;
        }

        throw new InvalidOperationException("the watch completed without an event");
    }

    /// <inheritdoc/>
    public IAsyncEnumerable<DoozerEvent> WatchAsync(
        string glob, Revision? from = null, CancellationToken cancellationToken = default) =>
        WatchAsync(new WatchOptions(glob) { From = from }, cancellationToken);

    /// <inheritdoc/>
    public IAsyncEnumerable<DoozerEvent> WatchAsync(WatchOptions options, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(options);

        // This is not an iterator, so that an invalid pattern throws immediately and the watch starts with this call.
        if (_connection.IsClosed)
        {
            throw new ObjectDisposedException(nameof(DoozerClient), _connection.Problem);
        }

        var watch = new WatchTarget(Glob.Parse(options.Glob), options.ProgressInterval, options.IncludesPurged);
        if (options.From is { } revision)
        {
            var cluster = _storeState.Cluster;
            return ReadEventsAsync(watch, token => VerifyStartAsync(revision, cluster, token), cancellationToken);
        }

        if (cancellationToken.IsCancellationRequested)
        {
            return ReadEventsAsync(watch, ValueTask.FromCanceled<WatchStart>, cancellationToken);
        }

        var now = _starts.ResolveAsync();
        return ReadEventsAsync(watch, token => StartAfterAsync(now, token), cancellationToken);
    }

    /// <summary>
    /// Streams the changes of whole transactions. It completes if the end of one cannot be found or buffered, and the caller must
    /// then read the files again.
    /// </summary>
    internal async IAsyncEnumerable<List<DoozerEvent>> WatchTransactionsAsync(
        string glob, Revision from, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var (_, cluster) = await VerifyStartAsync(from, _storeState.Cluster, cancellationToken).ConfigureAwait(false);
        var buffer = new TransactionBuffer();
        var pages = _watches.ReadAsync(new(Glob.Parse(glob)), from, cluster, completesTransactions: true, cancellationToken);
        await foreach (var page in pages.ConfigureAwait(false))
        {
            if (buffer.Add(page) is [_, ..] changes)
            {
                yield return changes;
            }

            if (buffer.IsFull)
            {
                yield break;
            }
        }
    }

    /// <summary>Reads the store's revision together with its cluster's ID.</summary>
    internal Task<ReadStatus> ReadStatusAsync(DoozerRead read, CancellationToken cancellationToken) =>
        _caller.ReadAsync(
            read, read, static (channel, request, token) => channel.Position(request, token), static status => status,
            cancellationToken, operation: nameof(RevisionAsync));

    private async IAsyncEnumerable<DoozerEvent> ReadEventsAsync(
        WatchTarget watch, Func<CancellationToken, ValueTask<WatchStart>> findStart,
        [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var (from, cluster) = await findStart(cancellationToken).ConfigureAwait(false);
        var delivered = new Revision(Math.Max(from.Value, 1) - 1);
        var pages = _watches.ReadAsync(watch, from, cluster, completesTransactions: false, cancellationToken);
        await foreach (var page in pages.ConfigureAwait(false))
        {
            foreach (var change in page.Events)
            {
                delivered = change.Revision;
                yield return change;
            }

            if (page.CompleteThrough >= WatchTarget.FindProgressAfter(delivered, watch.ProgressInterval))
            {
                delivered = page.CompleteThrough;
                yield return new(DoozerEventKind.Progress, DoozerPath.Root, default, delivered, Previous: null);
            }
        }
    }

    private async ValueTask<WatchStart> StartAfterAsync(Task<ReadStatus> now, CancellationToken cancellationToken)
    {
        var last = await _caller.WaitSharedAsync(now, _caller.CreateDeadline(), cancellationToken).ConfigureAwait(false);
        return new(last.Revision.Next, last.Cluster);
    }

    /// <summary>
    /// Verifies a revision that the caller specifies, because one from another store may refer to changes that have already
    /// occurred or never will.
    /// </summary>
    private async ValueTask<WatchStart> VerifyStartAsync(Revision from, string? cluster, CancellationToken cancellationToken)
    {
        while (cluster is null || from > _storeState.Revision.Next)
        {
            try
            {
                var reached = await ReadStatusAsync(DoozerRead.AtLeast(new(from.Value - 1)), cancellationToken)
                    .ConfigureAwait(false);
                return new(from, cluster ?? reached.Cluster);
            }
            catch (DoozerUnavailableException)
            {
                // A watch survives temporary outages.
            }
        }

        return new(from, cluster);
    }

    private Task<ReadStatus> ReadWatchStartAsync() => _caller.ReadAsync(
        UrgentRequests.WatchStart, DoozerRead.Linearizable,
        static (channel, _, token) => channel.Position(DoozerRead.Linearizable, token), static status => status,
        CancellationToken.None, _connection.Opened, operation: nameof(RevisionAsync));

    private readonly record struct WatchStart(Revision From, string? Cluster);
}
