using System.Runtime.CompilerServices;
using Orleans.Doozer.Grains;

namespace Orleans.Doozer;

/// <summary>Calls the store's front doors until one answers: the client's whole policy of time limits and retries.</summary>
/// <remarks>Only calls that may wait for long carry the caller's token to the node: it costs each a registration there, and a write that
/// was sent is not taken back. The caller's own waiting ends at once in any case.</remarks>
internal sealed class StoreCaller
{
    // A front door waits 5 s for a revision that it does not have yet.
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
    private string? _failure;       // of the last attempt that failed, for those that waited for it

    public StoreCaller(
        IStoreDoors ways, DoozerClientOptions options, ClusterConnection connection, Attempts attempts, WatchStarts starts, KnownStore known,
        TimeProvider time)
    {
        (_options, _connection, _attempts, _starts, _known, _time) = (options, connection, attempts, starts, known, time);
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

    /// <summary>The time of a call that begins now.</summary>
    public TimeLimit Begin() => new(_time, _options.RequestTimeout, _connection);

    /// <summary>Waits for what other calls wait for as well; each for as long as it may take itself.</summary>
    /// <exception cref="DoozerUnavailableException">It did not come in time.</exception>
    public async Task<T> ShareAsync<T>(Task<T> answer, TimeLimit limit, CancellationToken cancellationToken)
    {
        await WaitAsync(Task.WhenAny(answer, _connection.Refused), limit, cancellationToken).ConfigureAwait(false);
        return answer.IsCompleted ? await answer.ConfigureAwait(false) : throw Unanswered(limit, _connection.Opened.IsCompleted ? _failure : _connection.Problem);
    }

    /// <summary>A log position for a new write. Asks for one when all replies were long ago.</summary>
    public async ValueTask<long> GetPositionAsync(TimeLimit limit, CancellationToken cancellationToken)
    {
        while (true)
        {
            try
            {
                return _known.FreshPosition ?? await ShareAsync(_known.AskPositionAsync(AskAsync), limit, cancellationToken).ConfigureAwait(false);
            }
            catch (DoozerUnavailableException) when (!limit.IsOver)
            {
                // An earlier write has asked, and its time is over. This one's is not.
            }
        }

        async Task<long> AskAsync() => (await RouteAsync(CancellationToken.None, limit).ConfigureAwait(false)).Status.Position;
    }

    /// <summary>Reads a file through any front door.</summary>
    /// <exception cref="DoozerException">The store refused, or could not answer in time.</exception>
    public Task<GetReply> GetAsync(PathRequest request, CancellationToken cancellationToken) => MayWait(request.Read)
        ? ReadAsync(request, request.Read, static (door, asked, token) => door.Get(asked, token), static reply => reply.Status, cancellationToken)
        : MeasureAsync(nameof(GetAsync), () => ReadAsync(
            request.Path, request.Read, () => _gets.Send(request), static reply => reply.Status, null, Begin(), cancellationToken));

    /// <summary>Reads through any front door, once <paramref name="before"/> has completed; null for the watches that were called so far. The time is that of
    /// <paramref name="limit"/> if this is a part of a call.</summary>
    /// <exception cref="DoozerException">The store refused, or could not answer in time.</exception>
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
        return MeasureAsync(operation, () => ReadAsync((request as PathRequest)?.Path, read, Send, statusOf, before, limit ?? Begin(), cancellationToken));

        Attempt<TReply> Send()
        {
            var door = _doors.Next();
            return new Attempt<TReply>(CallAsync(door)) { Door = door };
        }

        async Task<TReply> CallAsync(int door) =>
            await _connection.WaitAsync(call(_doors[door], request, MayWait(read) ? cancellationToken : CancellationToken.None)).ConfigureAwait(false);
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
                var reply = await AttemptAsync(sent, attempt, waits, patience, limit, cancellationToken).ConfigureAwait(false);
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

    /// <summary>Waits as long as a call may take, which may become longer meanwhile.</summary>
    public async Task WaitAsync(Task first, TimeLimit limit, CancellationToken cancellationToken)
    {
        while (!first.IsCompleted && !limit.IsOver && !cancellationToken.IsCancellationRequested)
        {
            await first.WaitAsync(limit.Left, _time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        cancellationToken.ThrowIfCancellationRequested();
    }

    /// <summary>Waits for what has to come first, in the time of the call.</summary>
    private async Task FollowAsync(Task before, TimeLimit limit, CancellationToken cancellationToken)
    {
        var first = before.IsCompleted ? before : Task.WhenAny(before, _connection.Refused);
        await WaitAsync(first, limit, cancellationToken).ConfigureAwait(false);
        if (!before.IsCompleted)
        {
            throw first.IsCompleted ? Refusal()
                : Unanswered(limit, _connection.Opened.IsCompleted ? "a watch that was called before has not begun yet" : _connection.Problem);
        }
    }

    /// <summary>Pauses after an attempt; false when there is no other.</summary>
    private async Task<bool> MayTryAgainAsync(int attempt, string? failure, TimeLimit limit, CancellationToken cancellationToken)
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

    // To try again changes nothing before somebody mends the secret, the name or the address: so it is no outage.
    private Exception Refusal() =>
        _connection.IsEnded ? new ObjectDisposedException(nameof(DoozerClient), _connection.Problem) : new DoozerException(DoozerErrorCode.AccessDenied, _connection.Problem);

    private Exception Unanswered(TimeLimit limit, string? failure) =>
        _connection.Refused.IsCompleted ? Refusal() : new DoozerUnavailableException(Silence(limit, failure));

    private string Silence(TimeLimit limit, string? failure) =>
        $"store '{_options.Store}' did not answer within {limit}; "
        + $"{_connection.Unstarted ?? _connection.Away ?? $"last error: {failure}"} ({TimeLimit.ThreadPoolState})";

    /// <summary>An attempt was lost.</summary>
    /// <returns>Why, for people.</returns>
    /// <exception cref="DoozerException">The silos have no store, so no other attempt helps.</exception>
    private string Lose(int door, int attempt, Exception exception)
    {
        _doors.Failed(door);
        if (exception is TimeoutException)
        {
            _connection.TimedOut();
        }

        // One silo may lack what another has: so each door is asked, and for as long as a call may take where a store was seen before.
        return exception is StoreMissingException && attempt + 1 >= _options.FrontDoors && _known.Revision == default
            ? throw new DoozerException(DoozerErrorCode.Other, exception.Message) : DescribeLoss(exception);
    }

    /// <summary>A node that lacks a majority takes requests, and can answer only some of them.</summary>
    private static string DescribeLoss(Exception exception) =>
        exception is TimeoutException ? "a node did not answer in time, possibly because it cannot reach a "
            + "majority" : exception.Message;

    private static TimeSpan Shorter(TimeSpan one, TimeSpan other) => one < other ? one : other;

    /// <summary>Where a front door stands that has joined the store, and which nodes there are.</summary>
    public Task<RouteReply> RouteAsync(CancellationToken cancellationToken, TimeLimit? limit = null) => ReadAsync(
        0, DoozerRead.Local, static (door, _, _) => door.Route(), static reply => reply.Status, cancellationToken, limit: limit);

    /// <summary>Writes through any front door; a retry is the same request, so the store applies it once.</summary>
    /// <returns>The answer of the store's log.</returns>
    /// <exception cref="DoozerUnavailableException">Nothing was changed.</exception>
    /// <exception cref="DoozerOutcomeUnknownException">It may have been carried out.</exception>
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
                var reply = await AttemptAsync(sent, attempt, waits: false, _options.AttemptTimeout, limit, cancellationToken).ConfigureAwait(false);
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
                throw DoozerException.From(
                    mayHaveHappened ? DoozerErrorCode.OutcomeUnknown : _connection.Refused.IsCompleted ? DoozerErrorCode.AccessDenied : DoozerErrorCode.Unavailable,
                    mayHaveHappened ? $"the write may or may not have happened; read the file: {detail}" : $"nothing was changed: {detail}");
            }
        }
    }

    /// <summary>One attempt through a front door. It goes on for as long as something large is under way there.</summary>
    private async Task<T> AttemptAsync<T>(Attempt<T> attempt, int number, bool waits, TimeSpan patience, TimeLimit limit, CancellationToken cancellationToken)
    {
        while (true)
        {
            try
            {
                return await AttemptAsync(attempt, number, waits, Shorter(patience, limit.Left), cancellationToken).ConfigureAwait(false);
            }
            catch (TimeoutException) when (!attempt.Reply.IsCompleted && !limit.IsOver && _doors.IsLoaded(attempt.Door))
            {
                // What it waits for is lost only with its connection.
            }
        }
    }

    /// <summary>
    /// One attempt through a front door. A door that answers nobody stands at a gateway that is frozen or cut off, and the attempt is over
    /// early; where others are answered, the request takes its time. One that may wait for a revision is silent by design, so its door is asked.
    /// </summary>
    private async Task<T> AttemptAsync<T>(Attempt<T> attempt, int number, bool waits, TimeSpan patience, CancellationToken cancellationToken)
    {
        var (call, silence) = (attempt.Reply, _attempts.SilenceAllowed(number));
        var started = _time.GetTimestamp();
        T reply;
        try
        {
            reply = waits
                ? await _attempts.WaitAsync(call, _ => _doors.IsAliveAsync(attempt.Door, silence), silence, patience, cancellationToken).ConfigureAwait(false)
                : await call.WaitAsync(Shorter(silence, patience), _time, cancellationToken).ConfigureAwait(false);
        }
        catch (TimeoutException) when (!waits && (call.IsCompletedSuccessfully || (silence < patience && _doors.HasAnsweredSince(attempt.Door, started))))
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

    /// <summary>After an attempt whose outcome is not known, only the log's own answer counts: a front door that is full, or too old for the
    /// request, says nothing about it.</summary>
    public static bool IsFinal(DoozerErrorCode error, bool mayHaveHappened) => error switch
    {
        DoozerErrorCode.Unavailable or DoozerErrorCode.OutcomeUnknown or DoozerErrorCode.ReadOnly => false,
        DoozerErrorCode.LimitExceeded or DoozerErrorCode.AccessDenied or DoozerErrorCode.UnknownVerb => !mayHaveHappened,
        _ => true,
    };
}
