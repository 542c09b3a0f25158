using System.Runtime.CompilerServices;
using Orleans.Doozer.Grains;

namespace Orleans.Doozer;

/// <summary>Calls the store through its channels until one answers, applying the client's timeouts and retries.</summary>
/// <remarks>
/// Only calls that may wait for a long time pass the caller's cancellation token to the node, because each token costs a
/// registration there and a write that was sent cannot be withdrawn. Cancellation always stops the caller's wait immediately.
/// </remarks>
internal sealed class StoreCaller
{
    // A node waits 5 s for a revision that it does not have yet.
    private static readonly TimeSpan RevisionWait = TimeSpan.FromSeconds(6);
    private readonly DoozerClientOptions _options;
    private readonly TimeProvider _time;
    private readonly ClusterConnection _connection;
    private readonly WatchStartResolver _starts;
    private readonly KnownStore _storeState;
    private readonly RetryPolicy _retryPolicy;
    private readonly ChannelPool _channels;
    private readonly BatchedCalls<WriteRequest, WriteReply> _writes;
    private readonly BatchedCalls<PathRequest, GetReply> _gets;
    private string? _lastError;       // The latest attempt's error, reported to callers that shared its request.

    public StoreCaller(
        IStoreTransport transport, DoozerClientOptions options, ClusterConnection connection, RetryPolicy retryPolicy,
        WatchStartResolver starts, KnownStore storeState, TimeProvider time)
    {
        (_options, _connection, _retryPolicy) = (options, connection, retryPolicy);
        (_starts, _storeState, _time) = (starts, storeState, time);
        _channels = new ChannelPool(transport, options, time, connection.Retry.Random);
        _writes = new(
            _channels,
            connection,
            time,
            _channels.NextToLeader,
            static (channel, request) => channel.Write(request, CancellationToken.None),
            static async (channel, requests) => await channel.WriteAll(requests).ConfigureAwait(false),
            static request => request.Transaction.SizeBytes);
        _gets = new(
            _channels,
            connection,
            time,
            _channels.Next,
            static (channel, request) => channel.Get(request, CancellationToken.None),
            static (channel, requests) => channel.GetAll(requests),
            static request => request.Path.Length);
    }

    /// <summary>Creates the deadline of a call that starts now.</summary>
    public CallDeadline CreateDeadline() => new(_time, _options.RequestTimeout, _connection);

    /// <summary>Waits for a request that several calls share, until this call's own deadline.</summary>
    /// <exception cref="DoozerUnavailableException">The reply did not arrive in time.</exception>
    public async Task<T> WaitSharedAsync<T>(Task<T> answer, CallDeadline deadline, CancellationToken cancellationToken)
    {
        await WaitAsync(Task.WhenAny(answer, _connection.Refused), deadline, cancellationToken).ConfigureAwait(false);
        return answer.IsCompleted
            ? await answer.ConfigureAwait(false)
            : throw CreateUnavailableException(deadline, _connection.Opened.IsCompleted ? _lastError : _connection.Problem);
    }

    /// <summary>Returns a log position for a new write, and requests one if no reply is recent enough.</summary>
    public async ValueTask<long> GetPositionAsync(CallDeadline deadline, CancellationToken cancellationToken)
    {
        while (true)
        {
            try
            {
                return _storeState.FreshPosition
                    ?? await WaitSharedAsync(_storeState.RefreshPositionAsync(QueryPositionAsync), deadline, cancellationToken)
                        .ConfigureAwait(false);
            }
            catch (DoozerUnavailableException) when (!deadline.IsExpired)
            {
                // The shared request ran under an earlier write's deadline. This write still has time.
            }
        }

        async Task<long> QueryPositionAsync() =>
            (await RouteAsync(CancellationToken.None, deadline).ConfigureAwait(false)).Status.Position;
    }

    /// <summary>Reads a file through any channel.</summary>
    /// <exception cref="DoozerException">The store returned an error or did not answer in time.</exception>
    public Task<GetReply> GetAsync(PathRequest request, CancellationToken cancellationToken) => MayWait(request.Read)
        ? ReadAsync(
            request, request.Read, static (channel, each, token) => channel.Get(each, token), static reply => reply.Status,
            cancellationToken)
        : MeasureAsync(nameof(GetAsync), () => ReadAsync(
            request.Path, request.Read, () => _gets.Send(request), static reply => reply.Status, null, CreateDeadline(),
            cancellationToken));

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
        [CallerMemberName] string operation = "")
    {
        return MeasureAsync(operation, () => ReadAsync(
            (request as PathRequest)?.Path, read, Send, statusOf, before, deadline ?? CreateDeadline(), cancellationToken));

        Attempt<TReply> Send()
        {
            var channel = _channels.Next();
            return new Attempt<TReply>(CallAsync(channel)) { Channel = channel };
        }

        async Task<TReply> CallAsync(int channel)
        {
            var token = MayWait(read) ? cancellationToken : CancellationToken.None;
            return await _connection.WaitAsync(call(_channels[channel], request, token)).ConfigureAwait(false);
        }
    }

    private Task<T> MeasureAsync<T>(string operation, Func<Task<T>> request) =>
        Telemetry.IsEnabled ? Telemetry.MeasureAsync(operation, _options.Store, request) : request();

    private static bool MayWait(DoozerRead read) => read.Consistency is ReadConsistency.At or ReadConsistency.AtLeast;

    private async Task<TReply> ReadAsync<TReply>(
        string? path,
        DoozerRead read,
        Func<Attempt<TReply>> send,
        Func<TReply, ReadStatus> statusOf,
        Task? before,
        CallDeadline deadline,
        CancellationToken cancellationToken)
    {
        if (_connection.IsClosed)
        {
            throw CreateRefusedException();
        }

        var waits = MayWait(read);
        var timeout = waits && _options.AttemptTimeout < RevisionWait ? RevisionWait : _options.AttemptTimeout;
        before ??= read.Consistency == ReadConsistency.Local ? _connection.Opened : _starts.Latest;
        if (!before.IsCompleted || !_connection.Opened.IsCompleted)
        {
            await WaitForConnectionAsync(deadline, cancellationToken).ConfigureAwait(false);
            await WaitForPrerequisiteAsync(before, deadline, cancellationToken).ConfigureAwait(false);
        }

        for (var attempt = 0; ; attempt++)
        {
            var sent = send();
            string? failure;
            try
            {
                var reply = await AttemptAsync(sent, attempt, waits, timeout, deadline, cancellationToken)
                    .ConfigureAwait(false);
                var status = statusOf(reply);
                if (status.Error == DoozerErrorCode.None)
                {
                    _storeState.Update(status);
                    return reply;
                }

                if (status.Error != DoozerErrorCode.Unavailable)
                {
                    throw ErrorMessages.CreateException(status.Error, status.Detail, path);
                }

                failure = status.Detail;
            }
            catch (Exception exception) when (RetryPolicy.IsTransient(exception, cancellationToken))
            {
                failure = RecordLostAttempt(sent.Channel, attempt, exception);
            }

            if (!await PrepareRetryAsync(attempt, failure, deadline, cancellationToken).ConfigureAwait(false))
            {
                throw CreateUnavailableException(deadline, failure);
            }
        }
    }

    /// <summary>Waits for the first connection.</summary>
    private async Task WaitForConnectionAsync(CallDeadline deadline, CancellationToken cancellationToken)
    {
        if (!_connection.Opened.IsCompleted)
        {
            await WaitForPrerequisiteAsync(_connection.Opened, deadline, cancellationToken).ConfigureAwait(false);
            _connection.Advance(ConnectionStep.Open, _time.GetTimestamp());
        }
    }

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

    /// <summary>Waits for a prerequisite of a call, and throws if the deadline passes or the client is rejected first.</summary>
    private async Task WaitForPrerequisiteAsync(Task before, CallDeadline deadline, CancellationToken cancellationToken)
    {
        var first = before.IsCompleted ? before : Task.WhenAny(before, _connection.Refused);
        await WaitAsync(first, deadline, cancellationToken).ConfigureAwait(false);
        if (!before.IsCompleted)
        {
            if (first.IsCompleted)
            {
                throw CreateRefusedException();
            }

            throw CreateUnavailableException(
                deadline,
                _connection.Opened.IsCompleted ? "an earlier watch has not started yet" : _connection.Problem);
        }
    }

    /// <summary>Backs off after a failed attempt. Returns false if the call must not be retried.</summary>
    private async Task<bool> PrepareRetryAsync(
        int attempt, string? failure, CallDeadline deadline, CancellationToken cancellationToken)
    {
        _lastError = failure;
        if (_connection.GetShutdownReason() is { } end)
        {
            _connection.Close(end);
        }

        if (!_connection.Refused.IsCompleted)
        {
            await _retryPolicy.BackOffAsync(attempt, cancellationToken, deadline.Remaining).ConfigureAwait(false);
            if (_connection.Reconnect is { } reconnect && !deadline.IsExpired && !_connection.IsClosed)
            {
                await WaitAsync(reconnect(), deadline, cancellationToken).ConfigureAwait(false);
            }
        }

        return !deadline.IsExpired && !_connection.Refused.IsCompleted;
    }

    // A rejection is not reported as an outage, because retries cannot succeed until the secret, name or address is corrected.
    private Exception CreateRefusedException() => _connection.IsClosed
        ? new ObjectDisposedException(nameof(DoozerClient), _connection.Problem)
        : new DoozerException(DoozerErrorCode.AccessDenied, _connection.Problem);

    private Exception CreateUnavailableException(CallDeadline deadline, string? failure) =>
        _connection.Refused.IsCompleted
            ? CreateRefusedException()
            : new DoozerUnavailableException(DescribeTimeout(deadline, failure));

    private string DescribeTimeout(CallDeadline deadline, string? failure) =>
        $"store '{_options.Store}' did not answer within {deadline}; "
        + $"{_connection.UnstartedReason ?? _connection.OutageReason ?? $"last error: {failure}"} "
        + $"({CallDeadline.ThreadPoolState})";

    /// <summary>Records a lost attempt.</summary>
    /// <returns>The reason, for error messages.</returns>
    /// <exception cref="DoozerException">No silo hosts the store, so a retry cannot succeed.</exception>
    private string RecordLostAttempt(int channel, int attempt, Exception exception)
    {
        _channels.RecordFailure(channel);
        if (exception is TimeoutException)
        {
            _connection.TimedOut();
        }

        // Silos may differ, so every channel is tried. If the store has been seen before, retries continue until the deadline.
        return exception is StoreMissingException && attempt + 1 >= _options.FrontDoors && _storeState.Revision == default
            ? throw new DoozerException(DoozerErrorCode.Other, exception.Message) : DescribeLoss(exception);
    }

    /// <summary>Describes a lost attempt. A node without a majority accepts requests but can answer only some of them.</summary>
    private static string DescribeLoss(Exception exception) =>
        exception is TimeoutException ? "a node did not answer in time, possibly because it cannot reach a "
            + "majority" : exception.Message;

    private static TimeSpan Min(TimeSpan one, TimeSpan other) => one < other ? one : other;

    /// <summary>Returns the node behind a channel that has joined the store, and the list of all nodes.</summary>
    public Task<RouteReply> RouteAsync(CancellationToken cancellationToken, CallDeadline? deadline = null) => ReadAsync(
        0, DoozerRead.Local, static (channel, _, _) => channel.Route(), static reply => reply.Status,
        cancellationToken, deadline: deadline);

    /// <summary>Writes through any channel. A retry has the same request id, so the store applies the write once.</summary>
    /// <returns>The result that the store's log determined.</returns>
    /// <exception cref="DoozerUnavailableException">Nothing was changed.</exception>
    /// <exception cref="DoozerOutcomeUnknownException">The write may have been applied.</exception>
    public Task<WriteReply> WriteAsync(WriteRequest request, CallDeadline deadline, CancellationToken cancellationToken) =>
        MeasureAsync("CommitAsync", () => CommitAsync(request, deadline, cancellationToken));

    private async Task<WriteReply> CommitAsync(WriteRequest request, CallDeadline deadline, CancellationToken cancellationToken)
    {
        if (_connection.IsClosed)
        {
            throw CreateRefusedException();
        }

        if (!_starts.Latest.IsCompleted || !_connection.Opened.IsCompleted)
        {
            await WaitForConnectionAsync(deadline, cancellationToken).ConfigureAwait(false);
            await WaitForPrerequisiteAsync(_starts.Latest, deadline, cancellationToken).ConfigureAwait(false);
        }

        var mayHaveHappened = false;
        for (var attempt = 0; ; attempt++)
        {
            var sent = _writes.Send(request);
            string? failure;
            try
            {
                var reply = await AttemptAsync(sent, attempt, waits: false, _options.AttemptTimeout, deadline, cancellationToken)
                    .ConfigureAwait(false);
                if (IsFinal(reply.Error, mayHaveHappened))
                {
                    _storeState.Update(reply.Revision, reply.Position);
                    if (reply.Error == DoozerErrorCode.None)
                    {
                        _channels.RecordWrite(sent.Channel, reply.AtLeader);
                    }

                    return reply;
                }

                _channels.RecordWrite(sent.Channel, atLeader: false);

                mayHaveHappened |= reply.Error == DoozerErrorCode.OutcomeUnknown;
                failure = reply.Detail;
            }
            catch (Exception exception) when (RetryPolicy.IsTransient(exception, cancellationToken))
            {
                mayHaveHappened |= exception is not NotSentException;
                failure = RecordLostAttempt(sent.Channel, attempt, exception);
            }

            if (!await PrepareRetryAsync(attempt, failure, deadline, cancellationToken).ConfigureAwait(false))
            {
                if (_connection.IsClosed && !mayHaveHappened)
                {
                    throw CreateRefusedException();
                }

                var detail = _connection.Refused.IsCompleted ? _connection.Problem : DescribeTimeout(deadline, failure);
                if (mayHaveHappened)
                {
                    throw DoozerException.From(
                        DoozerErrorCode.OutcomeUnknown, $"the write may or may not have happened; read the file: {detail}");
                }

                var code = _connection.Refused.IsCompleted ? DoozerErrorCode.AccessDenied : DoozerErrorCode.Unavailable;
                throw DoozerException.From(code, $"nothing was changed: {detail}");
            }
        }
    }

    /// <summary>Waits for one attempt, and extends its timeout while its channel has a large transfer in flight.</summary>
    private async Task<T> AttemptAsync<T>(
        Attempt<T> attempt, int number, bool waits, TimeSpan timeout, CallDeadline deadline, CancellationToken cancellationToken)
    {
        while (true)
        {
            try
            {
                return await AttemptAsync(attempt, number, waits, Min(timeout, deadline.Remaining), cancellationToken)
                    .ConfigureAwait(false);
            }
            catch (TimeoutException) when (
                !attempt.Reply.IsCompleted && !deadline.IsExpired && _channels.HasLargeTransfer(attempt.Channel))
            {
                // The reply is only delayed. It cannot be lost unless the connection closes.
            }
        }
    }

    /// <summary>
    /// Waits for one attempt. If the channel answers no request at all, its gateway is paused or partitioned and the attempt
    /// times out early; otherwise, the full timeout applies. A read that waits for a revision is silent by design, so its
    /// channel is probed instead.
    /// </summary>
    private async Task<T> AttemptAsync<T>(
        Attempt<T> attempt, int number, bool waits, TimeSpan timeout, CancellationToken cancellationToken)
    {
        var (call, silence) = (attempt.Reply, _retryPolicy.GetSilenceTimeout(number));
        var started = _time.GetTimestamp();
        T reply;
        try
        {
            reply = waits
                ? await _retryPolicy.WaitAsync(
                    call, _ => _channels.IsAliveAsync(attempt.Channel, silence), silence, timeout, cancellationToken)
                    .ConfigureAwait(false)
                : await call.WaitAsync(Min(silence, timeout), _time, cancellationToken).ConfigureAwait(false);
        }
        catch (TimeoutException) when (!waits
            && (call.IsCompletedSuccessfully || (silence < timeout && _channels.HasAnsweredSince(attempt.Channel, started))))
        {
            // The silence timeout exceeds the attempt's timeout after several retries and near the call's deadline.
            reply = await _retryPolicy.WaitAsync(call, timeout - Min(silence, timeout), cancellationToken).ConfigureAwait(false);
        }
        catch (Exception) when (!call.IsCompleted)
        {
            RetryPolicy.Abandon(call);
            throw;
        }

        _channels.RecordReply(attempt.Channel);
        return reply;
    }

    /// <summary>
    /// Determines whether a reply settles a write. After an attempt with an unknown outcome, only a result from the log does: a
    /// node that is overloaded or too old for the request cannot know whether the earlier attempt was applied.
    /// </summary>
    public static bool IsFinal(DoozerErrorCode error, bool mayHaveHappened) => error switch
    {
        DoozerErrorCode.Unavailable or DoozerErrorCode.OutcomeUnknown or DoozerErrorCode.ReadOnly => false,
        DoozerErrorCode.LimitExceeded or DoozerErrorCode.AccessDenied or DoozerErrorCode.UnknownVerb => !mayHaveHappened,
        _ => true,
    };
}
