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

    /// <summary>The batch is no longer in its queue, because another reader or an operator has removed it.</summary>
    Missing,
}

/// <summary>The result of a call, with the reason that a failed batch keeps.</summary>
internal sealed record Answer(AnswerKind Kind, string Reason = "", Exception? Exception = null)
{
    public static Answer Handled { get; } = new(AnswerKind.Handled);

    public static Answer Postponed { get; } = new(AnswerKind.Postponed);

    public static Answer Missing { get; } = new(AnswerKind.Missing);

    public static Answer Failed(Exception exception) =>
        new(AnswerKind.Failed, $"{exception.GetType()}: {exception.Message}", exception);

    public Failure ToFailure(Subscription subscription, int failedAttempts)
    {
        var cause = Kind switch
        {
            AnswerKind.Rejected => FailureCause.Rejected,
            AnswerKind.NoHandler => FailureCause.NoHandler,
            AnswerKind.Absent => FailureCause.Absent,
            _ => FailureCause.Error,
        };
        var trace = Exception is null ? null : Failure.Shorten(Exception.ToString());
        return new(cause, Failure.Shorten(Reason), Failure.Shorten(subscription.Name), failedAttempts, trace);
    }
}
