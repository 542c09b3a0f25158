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
    private readonly WatchStarts _starts;
    private readonly KnownStore _known;
    private readonly Attempts _attempts;
    private readonly FrontDoors _doors;
    private readonly BatchedCalls<WriteRequest, WriteReply> _writes;
    private readonly BatchedCalls<PathRequest, GetReply> _gets;
    private string? _failure;       // The latest attempt's error, reported to callers that shared its request.

    public StoreCaller(
        IStoreDoors ways, DoozerClientOptions options, ClusterConnection connection, Attempts attempts,
        WatchStarts starts, KnownStore known, TimeProvider time)
    {
        (_options, _connection, _attempts) = (options, connection, attempts);
        (_starts, _known, _time) = (starts, known, time);
        _doors = new FrontDoors(ways, options, time);
        _writes = new(
            _doors,
            connection,
            time,
            _doors.NextToLeader,
            static (door, request) => door.Write(request, CancellationToken.None),
            static async (door, requests) => await door.WriteAll(requests).ConfigureAwait(false),
            static request => request.Transaction.SizeBytes);
        _gets = new(
            _doors,
            connection,
            time,
            _doors.Next,
            static (door, request) => door.Get(request, CancellationToken.None),
            static (door, requests) => door.GetAll(requests),
            static request => request.Path.Length);
    }

    /// <summary>Creates the deadline of a call that starts now.</summary>
    public TimeLimit Begin() => new(_time, _options.RequestTimeout, _connection);

    /// <summary>Waits for a request that several calls share, until this call's own deadline.</summary>
    /// <exception cref="DoozerUnavailableException">The reply did not arrive in time.</exception>
    public async Task<T> ShareAsync<T>(Task<T> answer, TimeLimit limit, CancellationToken cancellationToken)
    {
        await WaitAsync(Task.WhenAny(answer, _connection.Refused), limit, cancellationToken).ConfigureAwait(false);
        return answer.IsCompleted
            ? await answer.ConfigureAwait(false)
            : throw Unanswered(limit, _connection.Opened.IsCompleted ? _failure : _connection.Problem);
    }

    /// <summary>Returns a log position for a new write, and requests one if no reply is recent enough.</summary>
    public async ValueTask<long> GetPositionAsync(TimeLimit limit, CancellationToken cancellationToken)
    {
        while (true)
        {
            try
            {
                return _known.FreshPosition
                    ?? await ShareAsync(_known.AskPositionAsync(AskAsync), limit, cancellationToken)
                        .ConfigureAwait(false);
            }
            catch (DoozerUnavailableException) when (!limit.IsOver)
            {
                // The shared request ran under an earlier write's deadline. This write still has time.
            }
        }

        async Task<long> AskAsync() =>
            (await RouteAsync(CancellationToken.None, limit).ConfigureAwait(false)).Status.Position;
    }

    /// <summary>Reads a file through any channel.</summary>
    /// <exception cref="DoozerException">The store returned an error or did not answer in time.</exception>
    public Task<GetReply> GetAsync(PathRequest request, CancellationToken cancellationToken) => MayWait(request.Read)
        ? ReadAsync(
            request, request.Read, static (door, each, token) => door.Get(each, token), static reply => reply.Status,
            cancellationToken)
        : MeasureAsync(nameof(GetAsync), () => ReadAsync(
            request.Path, request.Read, () => _gets.Send(request), static reply => reply.Status, null, Begin(),
            cancellationToken));

    /// <summary>
    /// Reads through any channel once <paramref name="before"/> has completed. If that is null, a read that is not local
    /// waits until earlier watches have started. Pass <paramref name="limit"/> if the read is part of a larger call.
    /// </summary>
    /// <exception cref="DoozerException">The store returned an error or did not answer in time.</exception>
    public Task<TReply> ReadAsync<TRequest, TReply>(
        TRequest request,
        DoozerRead read,
        Func<IStoreDoor, TRequest, CancellationToken, Task<TReply>> call,
        Func<TReply, ReadStatus> statusOf,
        CancellationToken cancellationToken,
        Task? before = null,
        TimeLimit? limit = null,
        [CallerMemberName] string operation = "")
    {
        return MeasureAsync(operation, () => ReadAsync(
            (request as PathRequest)?.Path, read, Send, statusOf, before, limit ?? Begin(), cancellationToken));

        Attempt<TReply> Send()
        {
            var door = _doors.Next();
            return new Attempt<TReply>(CallAsync(door)) { Door = door };
        }

        async Task<TReply> CallAsync(int door)
        {
            var token = MayWait(read) ? cancellationToken : CancellationToken.None;
            return await _connection.WaitAsync(call(_doors[door], request, token)).ConfigureAwait(false);
        }
    }

    private Task<T> MeasureAsync<T>(string operation, Func<Task<T>> request) =>
        Telemetry.IsOn ? Telemetry.MeasureAsync(operation, _options.Store, request) : request();

    private static bool MayWait(DoozerRead read) => read.Consistency is ReadConsistency.At or ReadConsistency.AtLeast;

    private async Task<TReply> ReadAsync<TReply>(
        string? path,
        DoozerRead read,
        Func<Attempt<TReply>> send,
        Func<TReply, ReadStatus> statusOf,
        Task? before,
        TimeLimit limit,
        CancellationToken cancellationToken)
    {
        if (_connection.IsEnded)
        {
            throw Refusal();
        }

        var waits = MayWait(read);
        var patience = waits && _options.AttemptTimeout < RevisionWait ? RevisionWait : _options.AttemptTimeout;
        before ??= read.Consistency == ReadConsistency.Local ? _connection.Opened : _starts.Latest;
        if (!before.IsCompleted || !_connection.Opened.IsCompleted)
        {
            await OpenAsync(limit, cancellationToken).ConfigureAwait(false);
            await FollowAsync(before, limit, cancellationToken).ConfigureAwait(false);
        }

        for (var attempt = 0; ; attempt++)
        {
            var sent = send();
            string? failure;
            try
            {
                var reply = await AttemptAsync(sent, attempt, waits, patience, limit, cancellationToken)
                    .ConfigureAwait(false);
                var status = statusOf(reply);
                if (status.Error == DoozerErrorCode.None)
                {
                    _known.Learn(status);
                    return reply;
                }

                if (status.Error != DoozerErrorCode.Unavailable)
                {
                    throw Refusals.Of(status.Error, status.Detail, path);
                }

                failure = status.Detail;
            }
            catch (Exception exception) when (Attempts.IsLost(exception, cancellationToken))
            {
                failure = Lose(sent.Door, attempt, exception);
            }

            if (!await MayTryAgainAsync(attempt, failure, limit, cancellationToken).ConfigureAwait(false))
            {
                throw Unanswered(limit, failure);
            }
        }
    }

    /// <summary>Waits for the first connection.</summary>
    private async Task OpenAsync(TimeLimit limit, CancellationToken cancellationToken)
    {
        if (!_connection.Opened.IsCompleted)
        {
            await FollowAsync(_connection.Opened, limit, cancellationToken).ConfigureAwait(false);
            _connection.Advance(ConnectionStep.Open, _time.GetTimestamp());
        }
    }

    /// <summary>Waits for a task until the call's deadline, which may be extended during the wait.</summary>
    public async Task WaitAsync(Task first, TimeLimit limit, CancellationToken cancellationToken)
    {
        while (!first.IsCompleted && !limit.IsOver && !cancellationToken.IsCancellationRequested)
        {
            await first.WaitAsync(limit.Left, _time, cancellationToken)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        cancellationToken.ThrowIfCancellationRequested();
    }

    /// <summary>Waits for a prerequisite of a call, and throws if the deadline passes or the client is rejected first.</summary>
    private async Task FollowAsync(Task before, TimeLimit limit, CancellationToken cancellationToken)
    {
        var first = before.IsCompleted ? before : Task.WhenAny(before, _connection.Refused);
        await WaitAsync(first, limit, cancellationToken).ConfigureAwait(false);
        if (!before.IsCompleted)
        {
            if (first.IsCompleted)
            {
                throw Refusal();
            }

            throw Unanswered(
                limit,
                _connection.Opened.IsCompleted ? "a watch that was called before has not begun yet" : _connection.Problem);
        }
    }

    /// <summary>Backs off after a failed attempt. Returns false if the call must not be retried.</summary>
    private async Task<bool> MayTryAgainAsync(
        int attempt, string? failure, TimeLimit limit, CancellationToken cancellationToken)
    {
        _failure = failure;
        if (_connection.DescribeEnd() is { } end)
        {
            _connection.End(end);
        }

        if (!_connection.Refused.IsCompleted)
        {
            await _attempts.PauseAsync(attempt, cancellationToken, limit.Left).ConfigureAwait(false);
            if (_connection.Reconnect is { } reconnect && !limit.IsOver && !_connection.IsEnded)
            {
                await WaitAsync(reconnect(), limit, cancellationToken).ConfigureAwait(false);
            }
        }

        return !limit.IsOver && !_connection.Refused.IsCompleted;
    }

    // A rejection is not reported as an outage, because retries cannot succeed until the secret, name or address is corrected.
    private Exception Refusal() => _connection.IsEnded
        ? new ObjectDisposedException(nameof(DoozerClient), _connection.Problem)
        : new DoozerException(DoozerErrorCode.AccessDenied, _connection.Problem);

    private Exception Unanswered(TimeLimit limit, string? failure) =>
        _connection.Refused.IsCompleted
            ? Refusal()
            : new DoozerUnavailableException(Silence(limit, failure));

    private string Silence(TimeLimit limit, string? failure) =>
        $"store '{_options.Store}' did not answer within {limit}; "
        + $"{_connection.Unstarted ?? _connection.Away ?? $"last error: {failure}"} "
        + $"({TimeLimit.ThreadPoolState})";

    /// <summary>Records a lost attempt.</summary>
    /// <returns>The reason, for error messages.</returns>
    /// <exception cref="DoozerException">No silo hosts the store, so a retry cannot succeed.</exception>
    private string Lose(int door, int attempt, Exception exception)
    {
        _doors.Failed(door);
        if (exception is TimeoutException)
        {
            _connection.TimedOut();
        }

        // Silos may differ, so every channel is tried. If the store has been seen before, retries continue until the deadline.
        return exception is StoreMissingException && attempt + 1 >= _options.FrontDoors && _known.Revision == default
            ? throw new DoozerException(DoozerErrorCode.Other, exception.Message) : DescribeLoss(exception);
    }

    /// <summary>Describes a lost attempt. A node without a majority accepts requests but can answer only some of them.</summary>
    private static string DescribeLoss(Exception exception) =>
        exception is TimeoutException ? "a node did not answer in time, possibly because it cannot reach a "
            + "majority" : exception.Message;

    private static TimeSpan Shorter(TimeSpan one, TimeSpan other) => one < other ? one : other;

    /// <summary>Returns the node behind a channel that has joined the store, and the list of all nodes.</summary>
    public Task<RouteReply> RouteAsync(CancellationToken cancellationToken, TimeLimit? limit = null) => ReadAsync(
        0, DoozerRead.Local, static (door, _, _) => door.Route(), static reply => reply.Status,
        cancellationToken, limit: limit);

    /// <summary>Writes through any channel. A retry has the same request id, so the store applies the write once.</summary>
    /// <returns>The result that the store's log determined.</returns>
    /// <exception cref="DoozerUnavailableException">Nothing was changed.</exception>
    /// <exception cref="DoozerOutcomeUnknownException">The write may have been applied.</exception>
    public Task<WriteReply> WriteAsync(WriteRequest request, TimeLimit limit, CancellationToken cancellationToken) =>
        MeasureAsync("CommitAsync", () => CommitAsync(request, limit, cancellationToken));

    private async Task<WriteReply> CommitAsync(WriteRequest request, TimeLimit limit, CancellationToken cancellationToken)
    {
        if (_connection.IsEnded)
        {
            throw Refusal();
        }

        if (!_starts.Latest.IsCompleted || !_connection.Opened.IsCompleted)
        {
            await OpenAsync(limit, cancellationToken).ConfigureAwait(false);
            await FollowAsync(_starts.Latest, limit, cancellationToken).ConfigureAwait(false);
        }

        var mayHaveHappened = false;
        for (var attempt = 0; ; attempt++)
        {
            var sent = _writes.Send(request);
            string? failure;
            try
            {
                var reply = await AttemptAsync(sent, attempt, waits: false, _options.AttemptTimeout, limit, cancellationToken)
                    .ConfigureAwait(false);
                if (IsFinal(reply.Error, mayHaveHappened))
                {
                    _known.Learn(reply.Revision, reply.Position);
                    if (reply.Error == DoozerErrorCode.None)
                    {
                        _doors.Wrote(sent.Door, reply.AtLeader);
                    }

                    return reply;
                }

                _doors.Wrote(sent.Door, atLeader: false);

                mayHaveHappened |= reply.Error == DoozerErrorCode.OutcomeUnknown;
                failure = reply.Detail;
            }
            catch (Exception exception) when (Attempts.IsLost(exception, cancellationToken))
            {
                mayHaveHappened |= exception is not NotSentException;
                failure = Lose(sent.Door, attempt, exception);
            }

            if (!await MayTryAgainAsync(attempt, failure, limit, cancellationToken).ConfigureAwait(false))
            {
                if (_connection.IsEnded && !mayHaveHappened)
                {
                    throw Refusal();
                }

                var detail = _connection.Refused.IsCompleted ? _connection.Problem : Silence(limit, failure);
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
        Attempt<T> attempt, int number, bool waits, TimeSpan patience, TimeLimit limit, CancellationToken cancellationToken)
    {
        while (true)
        {
            try
            {
                return await AttemptAsync(attempt, number, waits, Shorter(patience, limit.Left), cancellationToken)
                    .ConfigureAwait(false);
            }
            catch (TimeoutException) when (
                !attempt.Reply.IsCompleted && !limit.IsOver && _doors.IsLoaded(attempt.Door))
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
        Attempt<T> attempt, int number, bool waits, TimeSpan patience, CancellationToken cancellationToken)
    {
        var (call, silence) = (attempt.Reply, _attempts.SilenceAllowed(number));
        var started = _time.GetTimestamp();
        T reply;
        try
        {
            reply = waits
                ? await _attempts.WaitAsync(
                    call, _ => _doors.IsAliveAsync(attempt.Door, silence), silence, patience, cancellationToken)
                    .ConfigureAwait(false)
                : await call.WaitAsync(Shorter(silence, patience), _time, cancellationToken).ConfigureAwait(false);
        }
        catch (TimeoutException) when (!waits
            && (call.IsCompletedSuccessfully || (silence < patience && _doors.HasAnsweredSince(attempt.Door, started))))
        {
            reply = await _attempts.WaitAsync(call, patience - silence, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception) when (!call.IsCompleted)
        {
            Attempts.Abandon(call);
            throw;
        }

        _doors.Answered(attempt.Door);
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
