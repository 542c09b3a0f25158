namespace Orleans.Doozer.Streaming;

internal enum LaneState
{
    /// <summary>The lane takes its next step when it is its turn.</summary>
    Ready,

    /// <summary>The lane waits for room in its subscriber's <see cref="CallWindow"/>.</summary>
    Waiting,

    /// <summary>A call is in flight.</summary>
    Calling,

    /// <summary>The lane waits for its backoff.</summary>
    Pausing,

    /// <summary>The lane waits for a lookup, because its subscription may have ended.</summary>
    Checking,

    /// <summary>The lane has given a batch up, and waits until that batch has left the queue.</summary>
    Blocked,
}

/// <summary>What a lane does about a batch that was not handled.</summary>
internal enum Verdict
{
    Retry,
    RetryInNextAttempt,
    GiveUp,
}

/// <summary>The batches that are meant for one subscription, in their order, and the retries of the first.</summary>
internal sealed class Lane(StreamId stream, Subscription subscription, RetryPolicy policy)
{
    // A handler that fails after the response timeout looks like a call that has waited, and must not be excused forever.
    private const int MaxExcuses = 10;

    // A subscriber that is leaving removes its handler first, and its subscription a moment later.
    private static readonly TimeSpan UnsubscribeTime = TimeSpan.FromSeconds(1);

    private const int MaxFollowerBytes = 32 << 10;

    private readonly Queue<(PendingBatch Batch, long Number)> _batches = [];

    // This follows what the subscriber has taken, so that little is sent in vain to a handler that waits.
    private int _maxFollowers = 8;
    private TimeSpan? _attemptSince;
    private int _repetitions;
    private TimeSpan? _chargedSince;
    private int _excuses;
    private TimeSpan? _offeredAt;
    private Answer? _lastAnswer;
    private Failure? _trouble;

    // These two outlast a batch, so that each batch of a backlog does not wait again.
    private TimeSpan? _absentSince;
    private TimeSpan? _unhandledSince;

    public StreamId Stream => stream;

    public Subscription Subscription { get; set; } = subscription;

    public LaneState State { get; set; }

    /// <summary>Gets or sets whether the last lookup lacked the subscription.</summary>
    public bool HasEnded { get; set; }

    public PendingBatch? First => _batches.TryPeek(out var first) ? first.Batch : null;

    /// <summary>Gets the <see cref="Call.Number"/> of the first batch.</summary>
    public long CallNumber => _batches.Peek().Number;

    /// <summary>Gets or sets the first batch's place among all that have become due, or null before it is due.</summary>
    public long? Turn { get; set; }

    /// <summary>Gets or sets the time at which the first call of the first batch was due.</summary>
    public TimeSpan DueSince { get; set; }

    /// <summary>Gets or sets the subscriber's window, or null before the lane's first call is due.</summary>
    public CallWindow? Window { get; set; }

    /// <summary>Gets or sets the position of the latest call among those of the <see cref="Window"/>.</summary>
    public long Ticket { get; set; }

    /// <summary>Gets or sets whether the first batch has found the <see cref="Window"/> full.</summary>
    public bool HasWaited { get; set; }

    /// <summary>Gets or sets whether the time of all attempts has passed in the wait for a subscriber without progress.</summary>
    public bool IsLastCall { get; set; }

    /// <summary>Gets or sets whether a call of the first batch has had followers.</summary>
    public bool HasOfferedFollowers { get; set; }

    public int FailedAttempts { get; private set; }

    /// <summary>Gets the time at which a pause ends.</summary>
    public TimeSpan RetryAt { get; private set; }

    /// <summary>Gets why the first batch is not handled yet. It is kept, because describing an exception is slow.</summary>
    public Failure Trouble => _trouble ??= _lastAnswer?.ToFailure(Subscription, FailedAttempts)
        ?? new(FailureCause.Slow, "the subscriber has not answered yet", Failure.Shorten(Subscription.Name));

    /// <summary>Gets whether the first batch waits for room in the store or in a quota.</summary>
    public bool LacksRoom => _lastAnswer?.Kind == AnswerKind.NoRoom;

    /// <summary>Determines whether the first batch was offered to the subscriber at least a time ago.</summary>
    public bool IsStuckFor(TimeSpan time, TimeSpan now) => now - _offeredAt >= time;

    public void Add(PendingBatch batch, long callNumber)
    {
        batch.OpenLanes++;
        _batches.Enqueue((batch, callNumber));
    }

    /// <summary>Returns the batches that may accompany the first. They need no read, and have its request context.</summary>
    public IReadOnlyList<Follower> ChooseFollowers()
    {
        if (_batches.Count == 1 || _repetitions > 0 || FailedAttempts > 0 || First!.Content is not { } first)
        {
            return [];
        }

        var followers = new List<Follower>();
        var bytes = 0;
        foreach (var (batch, number) in _batches.Skip(1).Take(_maxFollowers))
        {
            bytes += batch.Bytes;
            if (bytes > MaxFollowerBytes || batch.Content is not { } content)
            {
                break;
            }

            if (HandledList.MayExist(content) || !content.HasContextOf(first))
            {
                break;
            }

            followers.Add(new(batch, content, number));
        }

        return followers;
    }

    public PendingBatch TakeFirst()
    {
        Turn = null;
        HasWaited = false;
        HasOfferedFollowers = false;
        _chargedSince = null;
        _excuses = 0;
        _offeredAt = null;
        _lastAnswer = null;
        _trouble = null;
        FailedAttempts = 0;
        _attemptSince = null;
        _repetitions = 0;
        return _batches.Dequeue().Batch;
    }

    public void OnCalled(TimeSpan now)
    {
        _attemptSince ??= now;
        _chargedSince ??= now;
        _offeredAt ??= now;
        _absentSince = null;
    }

    /// <summary>Starts the attempts again, if the subscriber has made progress with other batches during them.</summary>
    public void ExcuseTimeout(TimeSpan progressAt, TimeSpan now)
    {
        if (progressAt > _chargedSince && _excuses < MaxExcuses)
        {
            _excuses++;
            _chargedSince = now;
            _attemptSince = now;
            FailedAttempts = 0;
            IsLastCall = false;
        }
    }

    public void OnHandled(Call call, Answer answer)
    {
        _unhandledSince = null;
        if (answer.Followers < call.Followers.Count || answer.Followers >= _maxFollowers)
        {
            _maxFollowers = (2 * answer.Followers) + 1;
        }
    }

    /// <summary>Decides about the first batch, and sets <see cref="RetryAt"/>.</summary>
    /// <param name="answer">Why the batch was not handled.</param>
    /// <param name="now">The time.</param>
    /// <param name="canWait">Whether the reader has room for batches that wait for a class.</param>
    public Verdict Judge(Answer answer, TimeSpan now, bool canWait)
    {
        _offeredAt ??= now;
        if (answer.Kind != AnswerKind.Postponed)
        {
            _lastAnswer = answer;
            _trouble = null;
        }

        RetryAt = now + policy.Backoff(_repetitions);
        _repetitions++;
        return answer.Kind switch
        {
            AnswerKind.Failed => JudgeFailure(now),
            AnswerKind.NoHandler => JudgeMissingHandler(now),
            AnswerKind.Absent when canWait => JudgeAbsence(now),
            AnswerKind.Postponed => Verdict.Retry,
            AnswerKind.NoRoom => RestartAttempts(),
            _ => Verdict.GiveUp,
        };
    }

    // A refused commit deactivates its grain, which can fail the calls that wait for it. Those failures must not add up.
    private Verdict RestartAttempts()
    {
        FailedAttempts = 0;
        _attemptSince = null;
        _chargedSince = null;
        return Verdict.Retry;
    }

    private Verdict JudgeFailure(TimeSpan now)
    {
        var rest = policy.AttemptTime - (now - _attemptSince!.Value);
        if (rest > TimeSpan.Zero && !IsLastCall)
        {
            if (rest < RetryAt - now)
            {
                RetryAt = now + rest;
            }

            return Verdict.Retry;
        }

        FailedAttempts++;
        _attemptSince = null;
        _repetitions = 0;
        RetryAt = now;
        return FailedAttempts < policy.MaxAttempts && !IsLastCall ? Verdict.RetryInNextAttempt : Verdict.GiveUp;
    }

    private Verdict JudgeMissingHandler(TimeSpan now)
    {
        _unhandledSince ??= now;
        RetryAt = _unhandledSince.Value + UnsubscribeTime;
        return now < RetryAt ? Verdict.Retry : Verdict.GiveUp;
    }

    private Verdict JudgeAbsence(TimeSpan now)
    {
        _absentSince ??= now;
        var isOverdue = policy.IsOverdue(now - _absentSince.Value) && policy.IsOverdue(now - First!.ReadAt);
        return isOverdue ? Verdict.GiveUp : Verdict.Retry;
    }
}
