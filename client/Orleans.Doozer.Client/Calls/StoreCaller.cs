using System.Runtime.CompilerServices;
using Orleans.Doozer.Grains;

namespace Orleans.Doozer;

/// <summary>Calls the store through its channels until one answers, applying the client's timeouts and retries.</summary>
/// <remarks>
/// Only calls that may wait for a long time pass the caller's cancellation token to the node, because each token costs a
/// registration there and a write that was sent cannot be withdrawn. Cancellation always stops the caller's wait immediately.
/// </remarks>
internal sealed partial class StoreCaller
{
    // A smaller write costs about as much as asking for the limit, so a node may as well reject it.
    private const int SmallWriteBytes = 16 << 10;

    // A node waits 5 s for a revision that it does not have yet.
    private static readonly TimeSpan RevisionWait = TimeSpan.FromSeconds(6);

    // Stands for the argument of a route query, which has none.
    private static readonly object RouteQuery = new();
    private readonly IStoreTransport _transport;
    private readonly DoozerClientOptions _options;
    private readonly TimeProvider _time;
    private readonly ClusterConnection _connection;
    private readonly WatchStartResolver _starts;
    private readonly KnownStore _storeState;
    private readonly RetryPolicy _retryPolicy;
    private readonly ChannelPool _channels;
    private readonly RetryBudget _budget;
    private readonly BatchedCalls<WriteRequest, WriteReply> _writes;
    private readonly BatchedCalls<PathRequest, GetReply> _gets;
    private string? _lastError;       // The latest attempt's error, reported to callers that shared its request.

    public StoreCaller(
        IStoreTransport transport, DoozerClientOptions options, ClusterConnection connection, RetryPolicy retryPolicy,
        WatchStartResolver starts, KnownStore storeState, TimeProvider time)
    {
        (_transport, _options, _connection, _retryPolicy) = (transport, options, connection, retryPolicy);
        (_starts, _storeState, _time) = (starts, storeState, time);
        _channels = new ChannelPool(transport, options, time, connection.Retry.Random);
        _budget = new(options.AttemptTimeout, time);
        _writes = new(
            _channels,
            connection,
            time,
            _channels.NextToLeader,
            static (channel, request) => channel.Write(request, CancellationToken.None),
            static async (channel, requests) => await channel.WriteAll(requests).ConfigureAwait(false),
            static request => request.Transaction.SizeBytes,
            static (_, reply) => MajorityReplies.Includes(reply));
        _gets = new(
            _channels,
            connection,
            time,
            _channels.Next,
            static (channel, request) => channel.Get(request, CancellationToken.None),
            static (channel, requests) => channel.GetAll(requests),
            static request => request.Path.Length,
            static (request, reply) => MajorityReplies.Includes(request, request.Read, reply.Status));
    }

    /// <summary>Gets the channels and the health of their nodes, which watches share with calls.</summary>
    public ChannelPool Channels => _channels;

    /// <summary>Gets why a gateway or a call filter has rejected the latest attempt, or null if none has.</summary>
    public string? Rejection { get; private set; }

    /// <summary>Creates the deadline of a call that starts now.</summary>
    public CallDeadline CreateDeadline() => new(_time, _options.RequestTimeout, _connection.Progress, _connection.Startup);

    /// <summary>Waits for a request that several calls share, until this call's own deadline.</summary>
    /// <exception cref="DoozerUnavailableException">The reply did not arrive in time.</exception>
    public async Task<T> WaitSharedAsync<T>(Task<T> answer, CallDeadline deadline, CancellationToken cancellationToken)
    {
        await RequireAsync(answer, deadline, null, cancellationToken).ConfigureAwait(false);
        return await answer.ConfigureAwait(false);
    }

    /// <summary>Returns a log position for a new write, and requests one if no reply is recent enough.</summary>
    public async ValueTask<long> GetPositionAsync(CallDeadline deadline, CancellationToken cancellationToken)
    {
        // The request for a position is shared, so it has no token of its own.
        cancellationToken.ThrowIfCancellationRequested();
        if (_transport.RetriesItself)
        {
            return 0;
        }

        while (true)
        {
            try
            {
                return _storeState.FreshPosition
                    ?? await WaitSharedAsync(RefreshRouteAsync(deadline), deadline, cancellationToken).ConfigureAwait(false);
            }
            catch (DoozerUnavailableException) when (!deadline.IsExpired)
            {
                // The shared request ran under an earlier write's deadline. This write still has time.
            }
        }
    }

    /// <summary>Reads a file through any channel.</summary>
    /// <exception cref="DoozerException">The store returned an error or did not answer in time.</exception>
    public Task<GetReply> GetAsync(PathRequest request, CancellationToken cancellationToken)
    {
        if (MayWait(request.Read) || _transport.RetriesItself)
        {
            return ReadAsync(
                request, request.Read, static (channel, each, token) => channel.Get(each, token), static reply => reply.Status,
                cancellationToken);
        }

        return MeasureAsync(nameof(GetAsync), () => ReadAsync(
            request, request.Read, () => _gets.Send(request), static reply => reply.Status, null, CreateDeadline(),
            cancellationToken));
    }

    /// <summary>
    /// Reads through any channel once <paramref name="before"/> has completed. If that is null, a read that is not local
    /// waits until earlier watches have started. Pass <paramref name="deadline"/> if the read is part of a larger call.
    /// </summary>
    /// <exception cref="DoozerException">The store returned an error or did not answer in time.</exception>
    public Task<TReply> ReadAsync<TRequest, TReply>(
        TRequest request,
        DoozerRead read,
        Func<IStoreChannel, TRequest, CancellationToken, Task<TReply>> call,
        Func<TReply, ReadStatus> statusOf,
        CancellationToken cancellationToken,
        Task? before = null,
        CallDeadline? deadline = null,
        bool prefersLeader = false,
        [CallerMemberName] string operation = "")
    {
        if (_transport.RetriesItself)
        {
            // Some of a channel's calls take no token.
            return call(_transport[0], request, cancellationToken).WaitAsync(cancellationToken);
        }

        return MeasureAsync(operation, () => ReadAsync(
            request, read, Send, statusOf, before, deadline ?? CreateDeadline(), cancellationToken));

        Attempt<TReply> Send()
        {
            var channel = prefersLeader ? _channels.NextAtLeader() : _channels.Next();
            return new Attempt<TReply>(CallAsync(channel)) { Channel = channel };
        }

        async Task<TReply> CallAsync(ChannelState channel)
        {
            var token = MayWait(read) ? cancellationToken : CancellationToken.None;
            var sentAt = _time.GetTimestamp();
            var reply = await _connection.WaitAsync(call(_channels[channel], request, token)).ConfigureAwait(false);
            _channels.RecordReply(channel, sentAt, MajorityReplies.Includes(request, read, statusOf(reply)));
            return reply;
        }
    }

    /// <summary>Returns the node behind a channel that has joined the store, and the list of all nodes.</summary>
    public async Task<RouteReply> RouteAsync(CancellationToken cancellationToken, CallDeadline? deadline = null)
    {
        var route = await ReadAsync(
            RouteQuery, DoozerRead.Local, static (channel, _, _) => channel.Route(), static reply => reply.Status,
            cancellationToken, deadline: deadline).ConfigureAwait(false);
        _storeState.Update(route);
        return route;
    }

    /// <summary>Writes through any channel. A retry has the same request id, so the store applies the write once.</summary>
    /// <returns>The result that the store's log determined.</returns>
    /// <exception cref="DoozerUnavailableException">Nothing was changed.</exception>
    /// <exception cref="DoozerOutcomeUnknownException">The write may have been applied.</exception>
    public Task<WriteReply> WriteAsync(WriteRequest request, CallDeadline deadline, CancellationToken cancellationToken) =>
        _transport.RetriesItself
            ? _transport[0].Write(request, cancellationToken)
            : MeasureAsync("CommitAsync", () => WritePacedAsync(request, deadline, cancellationToken));

    /// <summary>Waits for a task until the call's deadline, which may be extended during the wait.</summary>
    public async Task WaitAsync(Task first, CallDeadline deadline, CancellationToken cancellationToken)
    {
        while (!first.IsCompleted && !deadline.IsExpired && !cancellationToken.IsCancellationRequested)
        {
            await first.WaitAsync(deadline.Remaining, _time, cancellationToken)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        cancellationToken.ThrowIfCancellationRequested();
    }

    private Task<T> MeasureAsync<T>(string operation, Func<Task<T>> request) =>
        Telemetry.IsEnabled ? Telemetry.MeasureAsync(operation, _options.Store, request) : request();

    /// <summary>Starts or joins the route query that writes share, and returns its log position.</summary>
    private Task<long> RefreshRouteAsync(CallDeadline deadline) => _storeState.RefreshPositionAsync(
        async () => (await RouteAsync(CancellationToken.None, deadline).ConfigureAwait(false)).Status.Position);

    private static bool MayWait(DoozerRead read) => read.Consistency is ReadConsistency.At or ReadConsistency.AtLeast;

    private async Task<TReply> ReadAsync<TReply>(
        object? request, DoozerRead read, Func<Attempt<TReply>> send, Func<TReply, ReadStatus> statusOf, Task? before,
        CallDeadline deadline, CancellationToken cancellationToken)
    {
        before ??= read.Consistency == ReadConsistency.Local ? _connection.Opened : _starts.Latest;
        var call = new Call<TReply>(this, isWrite: false, send, statusOf, before, deadline, cancellationToken)
        {
            Request = request,
            Waits = MayWait(read),
            IsLocal = MajorityReplies.IsLocal(request, read),
        };
        var reply = await call.RunAsync().ConfigureAwait(false);
        var status = statusOf(reply);
        if (status.Error != DoozerErrorCode.None)
        {
            throw ErrorMessages.CreateException(status.Error, status.Detail, (request as PathRequest)?.Path);
        }

        _storeState.Update(status);
        return reply;
    }

    /// <summary>Writes again after a rate or an overload has rejected the write, so that it was not applied.</summary>
    private async Task<WriteReply> WritePacedAsync(
        WriteRequest request, CallDeadline deadline, CancellationToken cancellationToken)
    {
        if (await DescribeExcessAsync(request.Transaction, deadline, cancellationToken).ConfigureAwait(false) is { } excess)
        {
            return new(DoozerErrorCode.LimitExceeded, excess, default, 0);
        }

        while (true)
        {
            var call = new Call<WriteReply>(
                this, isWrite: true, () => _writes.Send(request), static reply => new(reply.Error, reply.Detail, default, 0),
                _starts.Latest, deadline, cancellationToken)
            {
                Replied = static (caller, reply, channel) => caller.RecordWrite(reply, channel),
            };
            var result = await call.RunAsync().ConfigureAwait(false);
            if (result.RetryAfterMs <= 0)
            {
                return result;
            }

            // An attempt that the deadline interrupts would turn a definite rejection into an unknown outcome.
            var pause = _connection.Retry.Spread(result.RetryAfterMs);
            if (pause + _options.AttemptTimeout > deadline.Remaining)
            {
                return result;
            }

            await Task.Delay(pause, _time, cancellationToken).ConfigureAwait(false);
            var since = await GetPositionAsync(deadline, cancellationToken).ConfigureAwait(false);
            request = request with { Id = request.Id with { Since = since } };
        }
    }

    /// <summary>Applies the nodes' value limit, because an oversized message can close a connection that others share.</summary>
    private async ValueTask<string?> DescribeExcessAsync(
        DoozerTransaction transaction, CallDeadline deadline, CancellationToken cancellationToken)
    {
        var (_, then, otherwise) = transaction;
        if (ValueLimit.SizeOf(then) + ValueLimit.SizeOf(otherwise) <= SmallWriteBytes)
        {
            return null;
        }

        // A write that the limit admits must not wait for a refresh, which could queue behind other large writes.
        if (_storeState.Limit is { } known && (known.IsRecent || Describe(known.Bytes) is null))
        {
            if (known is { Bytes: 0, IsRecent: false })
            {
                // The nodes may have been upgraded to a version that reports its limit.
                RefreshRouteAsync(deadline).Abandon();
            }

            return Describe(known.Bytes);
        }

        return Describe((await RouteAsync(cancellationToken, deadline).ConfigureAwait(false)).MaxValueBytes);

        string? Describe(int limit) =>
            limit == 0 ? null : ValueLimit.Describe(then, limit) ?? ValueLimit.Describe(otherwise, limit);
    }

    private void RecordWrite(WriteReply reply, ChannelState channel)
    {
        _storeState.Update(reply.Revision, reply.Position);
        if (reply.Error is DoozerErrorCode.None or DoozerErrorCode.Unavailable or DoozerErrorCode.OutcomeUnknown)
        {
            _channels.RecordWrite(channel, reply.Error == DoozerErrorCode.None && reply.AtLeader);
        }
    }

    /// <summary>Waits for a prerequisite of a call, and throws if the deadline passes or the client is rejected first.</summary>
    private async Task RequireAsync(Task first, CallDeadline deadline, string? failure, CancellationToken cancellationToken)
    {
        await WaitAsync(Task.WhenAny(first, _connection.Refused), deadline, cancellationToken).ConfigureAwait(false);
        if (!first.IsCompleted)
        {
            throw CreateFailure(deadline, _connection.Opened.IsCompleted ? failure ?? _lastError : _connection.Problem);
        }
    }

    // A rejection is not reported as an outage, because retries cannot succeed until the secret, name or address is corrected.
    private Exception CreateFailure(CallDeadline deadline, string? failure) => _connection switch
    {
        { IsClosed: true } => new ObjectDisposedException(nameof(DoozerClient), _connection.Problem),
        { Refused.IsCompleted: true } => new DoozerException(DoozerErrorCode.AccessDenied, _connection.Problem),
        _ => new DoozerUnavailableException($"store '{_options.Store}' did not answer within {deadline}; "
            + $"{_connection.UnstartedReason ?? _connection.OutageReason ?? $"last error: {failure}"} "
            + $"({CallDeadline.ThreadPoolState})"),
    };
}
