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
    private bool _isInHandler;

    // Whether the subscriber has no usable cursor, and the store's next revision when it last verified the cluster.
    private bool _needsStart;
    private Revision _start;
    private DoozerTooLateException? _tooLate;

    /// <summary>Creates a subscriber without a cursor, which starts at the store's current revision.</summary>
    /// <param name="grains">The grain factory of an Orleans client or silo.</param>
    /// <param name="path">The directory.</param>
    public DirectorySubscriber(IGrainFactory grains, string path)
        : this(grains, path, default) => _needsStart = true;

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
    public Task RunAsync(Func<IReadOnlyList<DoozerEvent>, Task> handler, CancellationToken cancellationToken) =>
        RunCoreAsync(null, handler, cancellationToken);

    /// <summary>
    /// Runs like <see cref="RunAsync(Func{IReadOnlyList{DoozerEvent}, Task}, CancellationToken)"/>, but starts with the
    /// directory's files if there is no cursor. It also starts again with the files whenever the cursor is too late.
    /// </summary>
    /// <param name="reset">Receives all matching files at one revision. They replace everything that was handled before.</param>
    /// <param name="handler">Receives the later changes.</param>
    /// <param name="cancellationToken">Stops the subscriber.</param>
    /// <exception cref="DoozerException">The path, pattern or store is invalid, or no node can take the subscription.</exception>
    /// <exception cref="InvalidOperationException">The subscriber is already running.</exception>
    public Task RunAsync(
        Func<IReadOnlyList<DoozerEntry>, Task> reset, Func<IReadOnlyList<DoozerEvent>, Task> handler,
        CancellationToken cancellationToken) =>
        RunCoreAsync(reset ?? throw new ArgumentNullException(nameof(reset)), handler, cancellationToken);

    private async Task RunCoreAsync(
        Func<IReadOnlyList<DoozerEntry>, Task>? reset, Func<IReadOnlyList<DoozerEvent>, Task> handler,
        CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(grains);
        ArgumentNullException.ThrowIfNull(handler);
        DoozerPath.Require(path);
        if (reset is null && _tooLate is not null)
        {
            // An earlier run lost the cursor, and only the files can replace the missed changes.
            throw _tooLate;
        }

        if (Interlocked.Exchange(ref _isRunning, 1) == 1)
        {
            throw new InvalidOperationException("This subscriber is already running; create one for each handler.");
        }

        try
        {
            _rejected.Clear();
            _isInHandler = false;
            while (true)
            {
                try
                {
                    // Orleans creates object references only outside a grain's turn.
                    await Task.Run(() => ObserveAsync(reset, handler, cancellationToken), cancellationToken)
                        .ConfigureAwait(false);
                }
                catch (DoozerTooLateException exception) when (reset is not null && !_isInHandler)
                {
                    (LastError, _tooLate, _needsStart, _cluster) = (exception, exception, true, null);
                    _rejected.Clear();
                }

                await Task.Delay(RetryInterval, cancellationToken).ConfigureAwait(false);
            }
        }
        finally
        {
            Volatile.Write(ref _isRunning, 0);
        }
    }

    /// <summary>Runs one subscription until it is lost.</summary>
    private async Task ObserveAsync(
        Func<IReadOnlyList<DoozerEntry>, Task>? reset, Func<IReadOnlyList<DoozerEvent>, Task> handler,
        CancellationToken cancellationToken)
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
            if (_needsStart && reset is null)
            {
                _needsStart = false;
                Volatile.Write(ref _cursor, _start.Value);
            }

            var request = new SubscribeRequest(id, _needsStart ? _start : Cursor)
            {
                Pattern = Pattern,
                Heartbeat = Heartbeat,
                IncludeFiles = _needsStart,
                TracesHeartbeats = false,
            };
            var files = new List<DoozerEntry>();
            var isOpen = await TryAsync(() => SubscribeAsync(directory, request, reference)).ConfigureAwait(false)
                is (true, var status) && Accept(status);
            var silence = (2 * SubscribeRequest.Clamp(Heartbeat)) + HeartbeatMargin;
            while (isOpen)
            {
                var next = await TryAsync(() => observer.ReadAsync(silence)).ConfigureAwait(false);
                isOpen = next.Succeeded && Accept(next.Value.Status);
                if (isOpen && _needsStart)
                {
                    isOpen = await CollectAsync(next.Value, files, reset!).ConfigureAwait(false);
                }
                else if (isOpen)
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
    /// cluster from one that it lags behind, so it would skip all changes before the cursor. A subscriber without a cursor
    /// adopts the store's revision.
    /// </summary>
    private async Task<string> VerifyCursorAsync(CancellationToken cancellationToken)
    {
        var read = _needsStart ? DoozerRead.Linearizable : DoozerRead.AtLeast(new(Math.Max(Cursor.Value, 1) - 1));
        var status = await grains.GetGrain<IStoreGrain>(Store).Position(read, cancellationToken).ConfigureAwait(false);
        if (status.Error != DoozerErrorCode.None)
        {
            throw DoozerException.From(status.Error, status.Detail);
        }

        cancellationToken.ThrowIfCancellationRequested();
        _cluster = ClusterOf(status);
        _start = status.Revision.Next;
        return _cluster;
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

    /// <summary>
    /// Collects a page of files, and passes them all on after the last. Returns whether the subscription continues.
    /// </summary>
    private async Task<bool> CollectAsync(
        DirectoryChanges batch, List<DoozerEntry> files, Func<IReadOnlyList<DoozerEntry>, Task> reset)
    {
        if (batch.Files is null)
        {
            var detail = $"node {_node} sent changes instead of the directory's files";
            return Accept(batch.Status with { Error = DoozerErrorCode.Other, Detail = detail });
        }

        // A page whose acknowledgment was lost arrives again.
        if (batch.Files.Length > 0 && (files.Count == 0 || files[^1].Path != batch.Files[^1].Path))
        {
            files.AddRange(batch.Files);
        }

        if (batch.MoreFiles)
        {
            return true;
        }

        _rejected.Clear();
        LastError = null;
        _isInHandler = true;
        await reset([.. files]).ConfigureAwait(false);
        (_isInHandler, _needsStart, _tooLate) = (false, false, null);
        files.Clear();
        Volatile.Write(ref _cursor, batch.Next.Value);
        return true;
    }

    private async Task HandleAsync(DirectoryChanges batch, Func<IReadOnlyList<DoozerEvent>, Task> handler)
    {
        _rejected.Clear();
        LastError = null;
        if (Array.FindAll(batch.Events, change => change.Revision >= Cursor) is { Length: > 0 } events)
        {
            _isInHandler = true;
            await handler(events).ConfigureAwait(false);
            _isInHandler = false;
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
