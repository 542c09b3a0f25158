using System.Diagnostics.CodeAnalysis;

namespace Orleans.Doozer.Streaming;

/// <summary>
/// Limits one reader's calls to one subscriber. A grain handles its calls in turn, so the calls of many streams would time out in
/// its mailbox although it is healthy. The other lanes wait here instead, where that uses up no attempt.
/// </summary>
internal sealed class CallWindow(GrainId subscriber, RetryPolicy policy)
{
    public const int MaxCalls = 8;

    // The oldest batch is first, so that a repeated call still finds the receipt of a slow handler.
    private readonly PriorityQueue<Lane, long> _waiting = new();
    private double _limit = MaxCalls;
    private int _calls;
    private long _lastTicket;
    private long _lastCompletedTicket;
    private TimeSpan _progressAt;

    public GrainId Subscriber => subscriber;

    /// <summary>Gets or sets the number of lanes that share the window.</summary>
    public int Lanes { get; set; }

    /// <summary>Gets the number of further calls that may start. It is negative after the window has shrunk.</summary>
    public int Room => (int)_limit - _calls;

    public bool HasWaitingLanes => _waiting.Count > 0;

    /// <summary>Admits a lane's call, or keeps the lane until <see cref="TryWake"/> returns it.</summary>
    public bool TryEnter(Lane lane, TimeSpan now)
    {
        // The batches of a hanging subscriber must fail in the time of all attempts, but none without a call of its own.
        var isOverdue = IsOverdue(lane, now);
        lane.HasWaited |= Room <= 0;
        lane.IsLastCall = lane.HasWaited && isOverdue;
        if (Room <= 0 && !isOverdue)
        {
            _waiting.Enqueue(lane, lane.Turn!.Value);
            return false;
        }

        _calls++;
        _lastTicket++;
        lane.Ticket = _lastTicket;
        return true;
    }

    /// <summary>Returns the oldest waiting lane, if there is room for it or its wait is overdue.</summary>
    public bool TryWake(bool hasRoom, TimeSpan now, [NotNullWhen(true)] out Lane? lane)
    {
        if (!_waiting.TryPeek(out lane, out _) || !(hasRoom || IsOverdue(lane, now)))
        {
            return false;
        }

        _waiting.Dequeue();
        return true;
    }

    public void OnAnswered(Lane lane, Answer answer, TimeSpan now)
    {
        _calls--;
        if (answer.Kind != AnswerKind.Failed)
        {
            _progressAt = now;
        }

        if (answer.Kind == AnswerKind.Handled)
        {
            _lastCompletedTicket = Math.Max(_lastCompletedTicket, lane.Ticket);
            _limit = Math.Min(_limit + (1 / _limit), MaxCalls);
        }

        // The other calls would be refused too, or be forwarded from one deactivated grain to the next until Orleans rejects
        // them.
        if (answer.Kind == AnswerKind.NoRoom)
        {
            _limit = 1;
        }

        // If a later call has completed, this one was not waiting in the mailbox: its own handler hangs.
        if (answer.Exception is TimeoutException && _lastCompletedTicket < lane.Ticket)
        {
            _limit = 1;
            lane.ExcuseTimeout(_progressAt, now);
        }
    }

    private bool IsOverdue(Lane lane, TimeSpan now) =>
        policy.IsOverdue(now - lane.DueSince) && policy.IsOverdue(now - _progressAt);
}
