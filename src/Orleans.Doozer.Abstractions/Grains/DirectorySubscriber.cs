using System.Threading.Channels;
using Orleans.Doozer.Grains;

namespace Orleans.Doozer;

/// <summary>
/// Observes a directory and passes each change to a handler once, in revision order. It drops duplicates, and subscribes again
/// from its cursor when a silo fails, restarts or closes the subscription.
/// </summary>
/// <param name="grains">The grain factory of an Orleans client or silo.</param>
/// <param name="path">The directory.</param>
/// <param name="from">The first revision of interest, at most the store's next revision.</param>
public sealed class DirectorySubscriber(IGrainFactory grains, string path, Revision from)
{
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan HeartbeatMargin = TimeSpan.FromSeconds(1);

    // Nodes differ in their history and load, so a rejection is final only when every node has given it.
    private readonly Dictionary<string, DoozerException> _rejected = [];
    private long _cursor = from.Value;
    private string? _node;

    // The cluster that the cursor belongs to, or null until the cursor has been verified.
    private string? _cluster;
    private int _isRunning;

    /// <summary>Gets the store's name. The default is <c>default</c>.</summary>
    public string Store { get; init; } = "default";

    /// <inheritdoc cref="SubscribeRequest.Pattern"/>
    public string Pattern { get; init; } = SubscribeRequest.DefaultPattern;

    /// <summary>
    /// Gets the heartbeat interval. The default is 2 s. After a silence of two intervals plus 1 s, the next node is used.
    /// </summary>
    public TimeSpan Heartbeat { get; init; } = SubscribeRequest.DefaultHeartbeat;

    /// <summary>Gets the first revision that has not been handled. Store it to continue in another process.</summary>
    public Revision Cursor => new(Volatile.Read(ref _cursor));

    /// <summary>Gets the reason why the last subscription was lost, or null once batches arrive again.</summary>
    public Exception? LastError { get; private set; }

    /// <summary>
    /// Calls the handler on the thread pool with one batch at a time, until it throws or the token is canceled. The cursor
    /// advances when the handler returns, so another call of this method continues with the batch that failed.
    /// </summary>
    /// <exception cref="DoozerTooLateException">The cursor is no longer in the history, or the cluster was replaced.</exception>
    /// <exception cref="DoozerException">The path, pattern or store is invalid, or no node can take another watch.</exception>
    /// <exception cref="InvalidOperationException">The subscriber is already running.</exception>
    public async Task RunAsync(Func<IReadOnlyList<DoozerEvent>, Task> handler, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(grains);
        ArgumentNullException.ThrowIfNull(handler);
        DoozerPath.Require(path);
        if (Interlocked.Exchange(ref _isRunning, 1) == 1)
        {
            throw new InvalidOperationException("This subscriber is already running; create one for each handler.");
        }

        try
        {
            _rejected.Clear();
            while (true)
            {
                // Orleans creates object references only outside a grain's turn.
                await Task.Run(() => ObserveAsync(handler, cancellationToken), cancellationToken).ConfigureAwait(false);
                await Task.Delay(RetryInterval, cancellationToken).ConfigureAwait(false);
            }
        }
        finally
        {
            Volatile.Write(ref _isRunning, 0);
        }
    }

    /// <summary>Runs one subscription until it is lost.</summary>
    private async Task ObserveAsync(Func<IReadOnlyList<DoozerEvent>, Task> handler, CancellationToken cancellationToken)
    {
        var (id, observer) = (Guid.NewGuid(), new Observer());
        var reference = grains.CreateObjectReference<IDirectoryObserver>(observer);
        IDirectoryGrain? directory = null;
        try
        {
            if (await TryAsync(() => grains.GetGrain<IStoreGrain>(Store).Route()).ConfigureAwait(false) is not (true, var route))
            {
                return;
            }

            if (_cluster is null
                && await TryAsync(() => VerifyCursorAsync(cancellationToken)).ConfigureAwait(false) is (false, _))
            {
                return;
            }

            directory = grains.GetGrain<IDirectoryGrain>(DirectoryGrainKeys.Create(Store, ChooseNode(route), path));
            var request = new SubscribeRequest(id, Cursor) { Pattern = Pattern, Heartbeat = Heartbeat };
            var isOpen = await TryAsync(() => SubscribeAsync(directory, request, reference)).ConfigureAwait(false)
                is (true, var status) && Accept(status);
            var silence = (2 * SubscribeRequest.Clamp(Heartbeat)) + HeartbeatMargin;
            while (isOpen)
            {
                var next = await TryAsync(() => observer.ReadAsync(silence)).ConfigureAwait(false);
                isOpen = next.Succeeded && Accept(next.Value.Status);
                if (isOpen)
                {
                    await HandleAsync(next.Value, handler).ConfigureAwait(false);
                }
            }
        }
        finally
        {
            observer.Close();
            _ = ReleaseAsync(directory, id, observer, reference);
        }

        async Task<(bool Succeeded, T Value)> TryAsync<T>(Func<Task<T>> call)
        {
            try
            {
                cancellationToken.ThrowIfCancellationRequested();
                return (true, await call().WaitAsync(cancellationToken).ConfigureAwait(false));
            }
            catch (Exception exception) when (!cancellationToken.IsCancellationRequested
                && exception is not DoozerException { Code: not DoozerErrorCode.Unavailable })
            {
                LastError = exception;
                return default;
            }
        }
    }

    /// <summary>
    /// Checks that the store has reached the cursor, and adopts the cluster's id. A node cannot tell a cursor of a replaced
    /// cluster from one that it lags behind, so it would skip all changes before the cursor.
    /// </summary>
    private async Task<string> VerifyCursorAsync(CancellationToken cancellationToken)
    {
        var read = DoozerRead.AtLeast(new(Math.Max(Cursor.Value, 1) - 1));
        var status = await grains.GetGrain<IStoreGrain>(Store).Position(read, cancellationToken).ConfigureAwait(false);
        return _cluster = status.Error == DoozerErrorCode.None
            ? ClusterOf(status)
            : throw DoozerException.From(status.Error, status.Detail);
    }

    /// <summary>Subscribes at a node, and checks that the node belongs to the cursor's cluster.</summary>
    private async Task<ReadStatus> SubscribeAsync(
        IDirectoryGrain directory, SubscribeRequest request, IDirectoryObserver observer)
    {
        ReadStatus status;
        try
        {
            status = await directory.Subscribe(request, observer).ConfigureAwait(false);
        }
        catch (DoozerException exception) when (exception.Code == DoozerErrorCode.Other)
        {
            // The grain fails to activate on a node that does not host the store.
            return new(exception.Code, exception.Message, default, 0);
        }

        return status.Error != DoozerErrorCode.None || ClusterOf(status) == _cluster
            ? status
            : throw new DoozerTooLateException(
                $"revision {Cursor} belongs to a replaced cluster; read the directory again and continue from its revision");
    }

    private static string ClusterOf(ReadStatus status) => status.Cluster is { Length: > 0 } cluster
        ? cluster
        : throw new DoozerUnavailableException("the node has not joined a cluster yet; try again later");

    private async Task HandleAsync(DirectoryChanges batch, Func<IReadOnlyList<DoozerEvent>, Task> handler)
    {
        _rejected.Clear();
        LastError = null;
        if (Array.FindAll(batch.Events, change => change.Revision >= Cursor) is { Length: > 0 } events)
        {
            await handler(events).ConfigureAwait(false);
        }

        Volatile.Write(ref _cursor, Revision.Max(Cursor, batch.Next).Value);
    }

    /// <summary>Starts with the nearest node, and then tries the nodes in turn.</summary>
    private string ChooseNode(RouteReply route)
    {
        var nodes = Array.FindAll(route.Nodes, node => !_rejected.ContainsKey(node));
        if (nodes.Length == 0 && LastError is DoozerException { Code: not DoozerErrorCode.Unavailable } rejection)
        {
            // A node that hosts the store has the more useful reason.
            throw _rejected.Values.FirstOrDefault(reason => reason.Code != DoozerErrorCode.Other) ?? rejection;
        }

        return _node = _node is null || nodes.Length == 0 ? route.Node : nodes[(Array.IndexOf(nodes, _node) + 1) % nodes.Length];
    }

    /// <summary>Returns whether the subscription continues, and throws if no other node can do better.</summary>
    private bool Accept(ReadStatus status)
    {
        if (status.Error == DoozerErrorCode.None)
        {
            return true;
        }

        var error = DoozerException.From(status.Error, status.Detail);
        LastError = error;
        if (status.Error is DoozerErrorCode.TooLate or DoozerErrorCode.LimitExceeded or DoozerErrorCode.Other)
        {
            _rejected[_node!] = error;
        }
        else if (status.Error != DoozerErrorCode.Unavailable)
        {
            throw error;
        }

        return false;
    }

    /// <summary>Closes a subscription. If the call fails, the silo closes it when its next batch is not acknowledged.</summary>
    private async Task ReleaseAsync(IDirectoryGrain? directory, Guid id, Observer observer, IDirectoryObserver reference)
    {
        await (directory?.Unsubscribe(id) ?? Task.CompletedTask).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        grains.DeleteObjectReference<IDirectoryObserver>(reference);

        // Orleans holds an observer only weakly.
        GC.KeepAlive(observer);
    }

    /// <summary>Buffers one batch. The next one is not acknowledged until the handler has taken it.</summary>
    private sealed class Observer : IDirectoryObserver
    {
        private readonly Channel<DirectoryChanges> _batches = Channel.CreateBounded<DirectoryChanges>(1);

        public async Task OnChanges(DirectoryChanges changes)
        {
            while (await _batches.Writer.WaitToWriteAsync().ConfigureAwait(false))
            {
                if (_batches.Writer.TryWrite(changes))
                {
                    return;
                }
            }
        }

        public Task<DirectoryChanges> ReadAsync(TimeSpan timeout) => _batches.Reader.ReadAsync().AsTask().WaitAsync(timeout);

        public void Close() => _batches.Writer.TryComplete();
    }
}
