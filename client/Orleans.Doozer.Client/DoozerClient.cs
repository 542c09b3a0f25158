using System.Runtime.CompilerServices;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Orleans.Doozer.Grains;

namespace Orleans.Doozer;

/// <summary>
/// Provides access to a store. Create one client for each store and reuse it. It is thread-safe, and its writes carry an id with
/// which the store deduplicates retries.
/// </summary>
/// <remarks>
/// A canceled write throws <see cref="OperationCanceledException"/> and may still be applied. The memory passed as a value must
/// not change until the call has completed, because a retry reads it again.
/// </remarks>
public sealed partial class DoozerClient : IDoozer, ILockStore, IAsyncDisposable, IDisposable
{
    private const int MaxListWaitMs = 400;
    private readonly DoozerClientOptions _options;
    private readonly StoreCaller _caller;
    private readonly WatchStartResolver _starts;
    private readonly Watches _watches;
    private readonly KnownStore _storeState;
    private readonly TimeProvider _time;
    private readonly ReleaseTimeout _releaseTimeout;
    private readonly SharedLease _lease;
    private readonly LeaseKeeper? _keeper;
    private readonly StallMonitor _stalls;
    private readonly LockQueue _locks;
    private readonly IAsyncDisposable? _ownedResource;
    private readonly ClusterConnection _connection;
    private readonly Guid _client = Guid.NewGuid();
    private long _sequence;
    private long _renewedAt = long.MinValue;
    private int _isDisposed;

    /// <summary>Creates a client. It makes no call before its first request.</summary>
    /// <param name="grains">An Orleans client, or a silo's grain factory.</param>
    /// <param name="options">The options, or null for the defaults.</param>
    /// <param name="time">The clock for timeouts and delays, or null for the system clock.</param>
    /// <exception cref="ArgumentException">An option is invalid.</exception>
    public DoozerClient(IGrainFactory grains, DoozerClientOptions? options = null, TimeProvider? time = null)
        : this(
            () => grains,
            options,
            new ClusterConnection
            {
                GetShutdownReason = ApplicationHostState.ObserveShutdown((grains as IClusterClient)?.ServiceProvider),
                Startup = (grains as IClusterClient)?.ServiceProvider.GetService<StoreStartup>(),
                ClientPorts = (grains as IClusterClient)?.ServiceProvider.GetService<ClientPorts>(),
            },
            time,
            loggers: (grains as IClusterClient)?.ServiceProvider.GetService<ILoggerFactory>()) =>
        ArgumentNullException.ThrowIfNull(grains);

    internal DoozerClient(
        Func<IGrainFactory> grains, DoozerClientOptions? options, ClusterConnection connection, TimeProvider? time,
        IAsyncDisposable? ownedResource = null, ILoggerFactory? loggers = null)
        : this(
            checkedOptions => new OrleansTransport(grains, checkedOptions) { FindHostProblem = connection.FindHostProblem },
            options, connection, time, ownedResource, loggers)
    {
        Grains = grains;
    }

    /// <summary>Creates a client on any transport. It disposes <paramref name="ownedResource"/> with itself.</summary>
    internal DoozerClient(
        Func<DoozerClientOptions, IStoreTransport> open, DoozerClientOptions? options, ClusterConnection connection,
        TimeProvider? time, IAsyncDisposable? ownedResource, ILoggerFactory? loggers)
    {
        (_ownedResource, _connection) = (ownedResource, connection);
        _options = Validate(options);
        var transport = open(_options);
        _starts = new WatchStartResolver(connection.Opened, ReadWatchStartAsync);
        _time = time ?? TimeProvider.System;
        _storeState = new KnownStore(_time);
        connection.GetLatestRevision = () => _storeState.Revision;
        var retryPolicy = new RetryPolicy(_options, connection, _time);
        _caller = new StoreCaller(transport, _options, connection, retryPolicy, _starts, _storeState, _time);
        var nodes = new NodePicker(transport, _caller, retryPolicy);
        _watches = new Watches(_options, retryPolicy, nodes);
        History = new HistoryReader(_options, retryPolicy, nodes);
        Retained = new RetainedHistory(_options, nodes);
        _releaseTimeout = new(_time);
        _lease = new SharedLease(TakeSharedLeaseAsync, _releaseTimeout);
        if (connection.ClientPorts is { } ports)
        {
            _keeper = new(new(ports, _options.Store), () => connection.GetShutdownReason() is not null);
        }

        var logger = (loggers ?? NullLoggerFactory.Instance).CreateLogger<DoozerClient>();
        _stalls = new(_time, logger);
        _locks = new LockQueue(this, _lease, _options.Owner, _time)
        {
            WaitsForItself = logger.WaitsForItself,
            Lost = name =>
            {
                if (Volatile.Read(ref _isDisposed) == 0)
                {
                    var port = _keeper?.Problem is { } problem ? $"; client port: {problem}" : "";
                    logger.LockLost(name, "this process was partitioned from the cluster, paused or starved of threads, or the "
                        + $"lock was broken ({CallDeadline.ThreadPoolState}{port})");
                }
            },
        };
    }

    /// <summary>
    /// Creates a client with its own connection to a cluster. It needs no host. This method returns immediately; the first
    /// request waits for the connection.
    /// </summary>
    /// <param name="uri">Some of the cluster's nodes: <c>doozer:?ca=host:8046&amp;ca=host:8046</c>.</param>
    /// <param name="options">The options, or null for the defaults.</param>
    /// <param name="loggers">
    /// Receives messages such as those about waiting for the cluster or for a lock that this process holds. Null writes warnings
    /// to standard error; <c>NullLoggerFactory.Instance</c> discards them.
    /// </param>
    /// <param name="time">The clock, or null for the system clock.</param>
    /// <exception cref="ArgumentException">The URI or an option is invalid.</exception>
    public static DoozerClient Connect(
        string uri, DoozerClientOptions? options = null, ILoggerFactory? loggers = null, TimeProvider? time = null)
    {
        ArgumentNullException.ThrowIfNull(uri);
        try
        {
            return EmptyContext.Run(
                () => Open(uri, Validate(options), loggers ?? ErrorStreamLoggers.Instance, time ?? TimeProvider.System));
        }
        catch (FormatException exception)
        {
            throw new ArgumentException(exception.Message, exception);
        }
    }

    private static DoozerClient Open(string uri, DoozerClientOptions options, ILoggerFactory loggers, TimeProvider time)
    {
        // The first condition is a constant under NativeAOT, which lets the compiler trim Orleans.
        if (!RuntimeFeature.IsDynamicCodeSupported || options.SinglePort || options.Identity.IsToken)
        {
            return OpenTcp(uri, options, loggers, time);
        }

        var address = ClusterAddress.Parse(uri);
        if (!ClusterAddress.HasRegisters(address))
        {
            var client = OpenTcp(uri, options, loggers, time);
            var nodes = string.Join(", ", address.Addresses);
            ConnectionReporter.ReportFallback(client.Connection, nodes, loggers.CreateLogger<DoozerClient>());
            return client;
        }

        var dedicated = new DedicatedClient(uri, options, loggers, time);
        IStoreTransport orleans = new OrleansTransport(() => dedicated.Grains, options, clearsContext: true)
        {
            Pages = new(
                observer => dedicated.Grains.CreateObjectReference<IPageObserver>(observer).GetGrainId(),
                time,
                loggers.CreateLogger<DoozerClient>()),
        };
        var transport = new SwitchingTransport(() => dedicated.Fallback ?? orleans);
        return new DoozerClient(_ => transport, options, dedicated.Connection, time, dedicated, loggers)
        {
            Grains = () => dedicated.Grains,
        };
    }

    private static DoozerClient OpenTcp(string uri, DoozerClientOptions options, ILoggerFactory loggers, TimeProvider time)
    {
        var transport = TcpTransport.Open(uri, options, loggers.CreateLogger<DoozerClient>(), time);
        return new DoozerClient(_ => transport, options, transport.Connection, time, transport, loggers);
    }

    /// <inheritdoc/>
    public string Store => _options.Store;

    /// <summary>Gets the function that returns the grain factory once connected, or null on the TCP transport.</summary>
    internal Func<IGrainFactory>? Grains { get; private init; }

    /// <inheritdoc/>
    public async Task<DoozerEntry?> GetAsync(
        string path, DoozerRead read = default, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(path);
        return (await _caller.GetAsync(new PathRequest(path, read), cancellationToken).ConfigureAwait(false)).Entry;
    }

    /// <inheritdoc/>
    public async Task<DoozerStat> StatAsync(string path, DoozerRead read = default, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(path);
        return (await _caller.ReadAsync(
            new PathRequest(path, read), read, static (channel, request, token) => channel.Stat(request, token),
            static reply => reply.Status, cancellationToken).ConfigureAwait(false)).Stat;
    }

    /// <inheritdoc/>
    public async Task<IReadOnlyList<string>> ListAsync(
        string path, DoozerRead read = default, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(path);
        var request = new PathRequest(path, read, null, _options.PageSize);
        var limit = _caller.CreateDeadline();
        List<string>? names = null;
        while (true)
        {
            var reply = await _caller.ReadAsync(
                request, request.Read, static (channel, page, token) => channel.List(page, token), static page => page.Status,
                cancellationToken, deadline: limit).ConfigureAwait(false);
            if (!reply.More && names is null)
            {
                return reply.Names;
            }

            names ??= [];
            names.AddRange(reply.Names);
            if (!reply.More)
            {
                return names;
            }

            // All pages are read at the revision of the first page, whichever node serves them.
            var at = names.Count == reply.Names.Length ? DoozerRead.At(reply.Status.Revision) : request.Read;
            request = request with { Read = at, After = names[^1] };
        }
    }

    /// <inheritdoc/>
    public async IAsyncEnumerable<DoozerEntry> WalkAsync(
        string glob, DoozerRead read = default, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(glob);
        var request = new WalkRequest(glob, read, null, _options.PageSize);
        while (true)
        {
            var reply = await _caller.ReadAsync(
                request, request.Read, static (channel, page, token) => channel.Walk(page, token), static page => page.Status,
                cancellationToken).ConfigureAwait(false);
            foreach (var entry in reply.Entries)
            {
                yield return entry;
            }

            if (!reply.More)
            {
                yield break;
            }

            var at = request.After is null ? DoozerRead.At(reply.Status.Revision) : request.Read;
            request = request with { Read = at, After = reply.Entries[^1].Path };
        }
    }

    /// <inheritdoc/>
    public async Task<DoozerPage> ReadPageAsync(
        string glob, string? after, int limit, DoozerRead read = default, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(glob);
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(limit);
        var reply = await _caller.ReadAsync(
            new WalkRequest(glob, read, after, limit), read, static (channel, page, token) => channel.Walk(page, token),
            static page => page.Status, cancellationToken).ConfigureAwait(false);
        return new(reply.Entries, reply.Status.Revision, reply.More);
    }

    /// <inheritdoc/>
    public async Task<Revision> RevisionAsync(DoozerRead read = default, CancellationToken cancellationToken = default) =>
        (await ReadStatusAsync(read, cancellationToken).ConfigureAwait(false)).Revision;

    /// <inheritdoc/>
    public Task<Revision> SetAsync(
        string path, ReadOnlyMemory<byte> value, Revision expected, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(path);
        return WriteAsync(WriteKind.Set, path, value, expected, cancellationToken);
    }

    /// <inheritdoc/>
    public Task<Revision> CreateAsync(string path, ReadOnlyMemory<byte> value, CancellationToken cancellationToken = default) =>
        SetAsync(path, value, Revision.Missing, cancellationToken);

    /// <inheritdoc/>
    public Task<Revision> DeleteAsync(string path, Revision expected, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(path);
        return WriteAsync(WriteKind.Delete, path, default, expected, cancellationToken);
    }

    /// <inheritdoc/>
    public Task<Revision> NopAsync(CancellationToken cancellationToken = default) =>
        WriteAsync(WriteKind.Nop, DoozerPath.Root, default, Revision.Clobber, cancellationToken);

    /// <inheritdoc/>
    public async Task<DateTimeOffset> GetTimeAsync(CancellationToken cancellationToken = default)
    {
        // An empty transaction gets a timestamp like any other.
        var result = await CommitAsync(new DoozerTransaction([], [], []), null, cancellationToken).ConfigureAwait(false);
        return result.Time ?? throw new DoozerException(DoozerErrorCode.UnknownVerb, "the store reported no time");
    }

    /// <inheritdoc/>
    public async Task<TransactionResult> CommitAsync(
        DoozerTransaction transaction, IReadOnlyList<string>? read = null, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(transaction);
        var reply = await WriteAsync(transaction, read is { Count: > 0 } ? [.. read] : null, cancellationToken)
            .ConfigureAwait(false);
        if (reply.Error is not (DoozerErrorCode.None or DoozerErrorCode.RevisionMismatch))
        {
            throw ErrorMessages.CreateException(reply, transaction);
        }

        return read is { Count: > 0 } && reply.Found is null
            ? throw new DoozerTooLateException(
                $"the transaction was applied at revision {reply.Revision}, but the results of its reads are no longer "
                + "in the history")
            : new(reply.Error == DoozerErrorCode.None, reply.Revision, reply.Found ?? []) { Time = reply.Time };
    }

    /// <inheritdoc/>
    public async Task<IDoozerLock> AcquireLockAsync(LockTarget target, CancellationToken cancellationToken = default) =>
        (await AcquireAsync(target, Timeout.InfiniteTimeSpan, cancellationToken).ConfigureAwait(false))!;

    /// <inheritdoc/>
    public Task<IDoozerLock?> TryAcquireLockAsync(
        LockTarget target, TimeSpan timeout, CancellationToken cancellationToken = default)
    {
        CallDeadline.ValidateTimeout(timeout);
        return AcquireAsync(target, timeout, cancellationToken);
    }

    /// <inheritdoc/>
    public async Task<IDoozerLease> TakeLeaseAsync(TimeSpan time, CancellationToken cancellationToken = default)
    {
        if (time.TotalMilliseconds is < LeaseFile.ShortestMs or > LeaseFile.LongestMs)
        {
            throw new ArgumentOutOfRangeException(nameof(time), time, "the TTL of a lease must be between 1 s and 24 h");
        }

        return await RunOperationAsync(
            token => Lease.AcquireAsync(this, time, _options.Owner, _time, token),
            isLimited: true,
            () => new($"the cluster did not grant a lease: {UnavailableReason}"),
            cancellationToken).ConfigureAwait(false);
    }

    /// <summary>
    /// Releases all locks of this client, and closes its connection if it owns one. Pending calls are aborted, and later calls
    /// throw <see cref="ObjectDisposedException"/>.
    /// </summary>
    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _isDisposed, 1) != 0)
        {
            return;
        }

        // Releasing the locks needs the connection, so the connection is closed afterwards.
        await _lease.DisposeAsync().ConfigureAwait(false);
        _keeper?.Dispose();
        _connection.Close();
        if (_ownedResource is not null)
        {
            await _ownedResource.DisposeAsync().ConfigureAwait(false);
        }
    }

    /// <summary>Gets the state of the connection to the cluster.</summary>
    internal ClusterConnection Connection => _connection;

    /// <summary>Gets the ID of the cluster that answered last, or null before its first answer.</summary>
    internal string? ClusterId => _storeState.Cluster;

    /// <summary>Gets the limit for a value that the nodes reported last, or null if they have not reported one.</summary>
    internal int? MaxValueBytes => _storeState.Limit is { Bytes: > 0 } known ? known.Bytes : null;

    /// <summary>Gets when the latest successful grant or renewal of a lease was sent, or null before the first lock.</summary>
    internal long? RenewedAt => Volatile.Read(ref _renewedAt) is not long.MinValue and var sent ? sent : null;

    /// <summary>Gets the likely reason why the cluster does not answer, as a clause for error messages.</summary>
    internal string UnavailableReason => _connection.UnstartedReason
        ?? _connection.OutageReason
        ?? (_connection.Opened.IsCompleted
            ? $"{FailureClause} ({CallDeadline.ThreadPoolState})"
            : _connection.Problem);

    private string FailureClause =>
        _caller.Rejection is { } reason ? $"the last request was rejected: {reason}" : "no majority of its nodes answers";

    /// <summary>Stops renewing the shared lease until a lock needs one again.</summary>
    internal Task EndIdleLeaseAsync() => _lease.RevokeIfIdleAsync();

    /// <summary>
    /// Disposes the client synchronously. It blocks for at most 2 s; if the cluster is unreachable, cleanup continues in the
    /// background.
    /// </summary>
    public void Dispose() => Task.WaitAny([Task.Run(() => DisposeAsync().AsTask())], ReleaseTimeout.Duration);

    /// <inheritdoc/>
    public async Task<IReadOnlyList<TimeSpan?>> AskLeasesAsync(
        IReadOnlyList<LeaseId> leases, bool prolong, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(leases);
        var sent = _time.GetTimestamp();
        var reply = await _caller.ReadAsync(
            new LeaseRequest([.. leases], prolong),
            DoozerRead.Local,
            static (channel, request, _) => channel.Leases(request),
            static reply => reply.Status,
            cancellationToken).ConfigureAwait(false);
        if (prolong)
        {
            Volatile.Write(ref _renewedAt, sent);
        }

        return Array.ConvertAll(reply.RemainingMs, ms => ms < 0 ? (TimeSpan?)null : TimeSpan.FromMilliseconds(ms));
    }

    private static DoozerClientOptions Validate(DoozerClientOptions? options)
    {
        options ??= new();
        return options.Describe() is { } problem ? throw new ArgumentException(problem, nameof(options)) : options;
    }

    /// <inheritdoc/>
    TimeProvider ILockStore.Time => _time;

    /// <inheritdoc/>
    ReleaseTimeout ILockStore.ReleaseTimeout => _releaseTimeout;

    /// <inheritdoc/>
    StallMonitor ILockStore.Stalls => _stalls;

    /// <inheritdoc/>
    LeaseKeeper? ILockStore.Keeper => _keeper;

    /// <summary>Gets whether locks wait out an outage. A cluster that was never reached may have a wrong address.</summary>
    bool ILockStore.WaitsThroughOutages =>
        _options.WaitsOnlyWithLease ? RenewedAt is not null : _connection.Opened.IsCompletedSuccessfully;

    /// <inheritdoc/>
    TimeSpan ILockStore.LockResponseTimeout => _options.LockResponseTimeout;

    /// <inheritdoc/>
    DoozerUnavailableException ILockStore.CreateNoResponseException(LockTarget target) =>
        new($"the cluster did not report whether the lock '{target.Name}' is free: {UnavailableReason}");

    /// <inheritdoc/>
    async Task<ListReply> ILockStore.ListBeforeAsync(
        string path, string name, int limit, Revision from, bool mayWait, CancellationToken cancellationToken)
    {
        // The wait ends before the client would probe a silent node.
        var waitMs = (int)Math.Min(MaxListWaitMs, _options.RequestTimeout.TotalMilliseconds / 4);
        var request = new PathRequest(path, DoozerRead.AtLeast(from), null, limit, name) { WaitMs = mayWait ? waitMs : 0 };
        return await _caller.ReadAsync(
            request, request.Read, static (channel, page, token) => channel.List(page, token), static page => page.Status,
            cancellationToken, prefersLeader: true).ConfigureAwait(false);
    }

    /// <summary>Acquires a lock. Non-blocking attempts are limited by the request timeout; others only by their own.</summary>
    private Task<IDoozerLock?> AcquireAsync(LockTarget target, TimeSpan timeout, CancellationToken cancellationToken) =>
        RunOperationAsync(
            token => _locks.AcquireAsync(target, timeout, token),
            isLimited: timeout == TimeSpan.Zero,
            () => ((ILockStore)this).CreateNoResponseException(target),
            cancellationToken);

    /// <summary>
    /// Runs an operation that consists of several requests. An outage is reported for the operation as a whole, because the
    /// unknown outcome of a single request concerns a file that the caller does not know and cannot check.
    /// </summary>
    /// <param name="call">The operation, which cleans up after itself when it is canceled.</param>
    /// <param name="isLimited">Whether the request timeout applies to all its requests together.</param>
    /// <param name="createUnavailable">Creates the exception for an outage.</param>
    /// <param name="cancellationToken">Cancels the operation.</param>
    private async Task<T> RunOperationAsync<T>(
        Func<CancellationToken, Task<T>> call, bool isLimited, Func<DoozerUnavailableException> createUnavailable,
        CancellationToken cancellationToken)
    {
        using var cancellation = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        try
        {
            var answer = call(cancellation.Token);
            if (isLimited)
            {
                await _caller.WaitAsync(answer, _caller.CreateDeadline(), CancellationToken.None).ConfigureAwait(false);
                if (!answer.IsCompleted)
                {
                    await cancellation.CancelAsync().ConfigureAwait(false);
                }
            }

            return await answer.ConfigureAwait(false);
        }
        catch (Exception exception) when (exception is DoozerUnavailableException or DoozerOutcomeUnknownException
            || (exception is OperationCanceledException
                && cancellation.IsCancellationRequested && !cancellationToken.IsCancellationRequested))
        {
            throw createUnavailable();
        }
    }

    private async Task<Lease> TakeSharedLeaseAsync()
    {
        var sent = _time.GetTimestamp();
        var lease = await Lease.AcquireAsync(this, _options.LeaseTime, _options.Owner, _time, CancellationToken.None)
            .ConfigureAwait(false);
        Volatile.Write(ref _renewedAt, sent);
        return lease;
    }

    private async Task<Revision> WriteAsync(
        WriteKind kind, string path, ReadOnlyMemory<byte> value, Revision expected, CancellationToken cancellationToken)
    {
        var transaction = DoozerTransaction.OfOne(new(kind, path, value), expected, CompareKind.At);
        var reply = await WriteAsync(transaction, null, cancellationToken).ConfigureAwait(false);
        return reply.Error == DoozerErrorCode.None
            ? reply.Revision
            : throw ErrorMessages.CreateException(reply, kind == WriteKind.Nop ? null : path, expected);
    }

    private async Task<WriteReply> WriteAsync(DoozerTransaction transaction, string[]? read, CancellationToken cancellationToken)
    {
        var limit = _caller.CreateDeadline();
        var since = await _caller.GetPositionAsync(limit, cancellationToken).ConfigureAwait(false);
        var id = new RequestId(_client, Interlocked.Increment(ref _sequence), since);
        var by = transaction.TouchesControl ? $"Orleans client {_options.Owner}" : null;
        var request = new WriteRequest(id, transaction, read, by) { Author = _options.Author };
        return await _caller.WriteAsync(request, limit, cancellationToken).ConfigureAwait(false);
    }
}
