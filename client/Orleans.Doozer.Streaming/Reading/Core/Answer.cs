using System.Runtime.Serialization;
using System.Text.RegularExpressions;

namespace Orleans.Doozer.Streaming;

/// <summary>How a call to a subscriber has ended.</summary>
internal enum AnswerKind
{
    /// <summary>The subscriber has handled all events, or the application does not want it to get them.</summary>
    Handled,

    /// <summary>The call has thrown or timed out. It is repeated until the attempts are used up.</summary>
    Failed,

    /// <summary>The subscriber can never handle the batch.</summary>
    Rejected,

    /// <summary>The subscription has no handler, because it is ending or was not resumed.</summary>
    NoHandler,

    /// <summary>No active silo has the class of a recorded implicit subscriber.</summary>
    Absent,

    /// <summary>The call says nothing about the subscriber, and uses up no attempt.</summary>
    Postponed,

    /// <summary>A write of the handler has found the store or a quota full. Failing the batch would free no room.</summary>
    NoRoom,

    /// <summary>The batch is no longer in its queue, because another reader or an operator has removed it.</summary>
    Missing,
}

/// <summary>The result of a call, with the reason that a failed batch keeps.</summary>
internal sealed partial record Answer(AnswerKind Kind, string Reason = "", Exception? Exception = null)
{
    public static Answer Handled { get; } = new(AnswerKind.Handled);

    public static Answer Postponed { get; } = new(AnswerKind.Postponed);

    public static Answer Missing { get; } = new(AnswerKind.Missing);

    /// <summary>Gets the publisher's request context. The batch's file may have moved when the subscriber is notified.</summary>
    public Dictionary<string, object>? Context { get; init; }

    /// <summary>Gets how many of the lane's next batches were handled too, by this call or by one that it repeats.</summary>
    public int Followers { get; init; }

    /// <summary>Returns the answer of a call that has thrown.</summary>
    public static Answer Of(Exception exception)
    {
        for (var cause = exception; cause is not null; cause = cause.InnerException)
        {
            if (cause is DoozerException { IsFull: true })
            {
                return new(AnswerKind.NoRoom, cause.Message);
            }
        }

        // Lists show only the start of a reason, which the long name of a SerializationException would fill.
        var reason = exception is SerializationException ? exception.Message : $"{exception.GetType()}: {exception.Message}";
        return new(AnswerKind.Failed, reason, exception);
    }

    public Failure ToFailure(Subscription subscription, int failedAttempts)
    {
        var subscriber = Failure.Shorten(subscription.Name);
        if (IsTimeoutOf(subscription.Subscriber))
        {
            return new(FailureCause.TimedOut, "the handler hangs or is too slow", subscriber, failedAttempts);
        }

        var cause = Kind switch
        {
            AnswerKind.Rejected => FailureCause.Rejected,
            AnswerKind.NoHandler => FailureCause.NoHandler,
            AnswerKind.Absent => FailureCause.Absent,
            AnswerKind.NoRoom => FailureCause.NoRoom,
            _ => FailureCause.Error,
        };
        var trace = Exception is null ? null : Failure.Shorten(Exception.ToString());
        return new(cause, Failure.Shorten(Reason), subscriber, failedAttempts, trace);
    }

    [GeneratedRegex(@"^Response did not arrive on time .*?\]->\[\S* ")]
    private static partial Regex ResponseTimeout();

    /// <summary>
    /// Determines whether the call to the subscriber has timed out. Only Orleans' message tells that from a timeout that the
    /// handler has thrown. Delivery does not depend on the result.
    /// </summary>
    private bool IsTimeoutOf(GrainId subscriber) =>
        Exception is TimeoutException { Message: var message }
        && ResponseTimeout().Match(message) is { Success: true } match
        && message.AsSpan(match.Length).StartsWith($"{subscriber}]", StringComparison.Ordinal);
}
