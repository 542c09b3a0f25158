namespace Orleans.Doozer;

/// <summary>Decides which advice the tools give for a failure.</summary>
internal static class FailureHints
{
    /// <summary>
    /// Determines whether the subscriber may still be running, in which case a discard does not release its stream. A record has
    /// no separate cause for a timeout, so this relies on the exception's name.
    /// </summary>
    public static bool IsUnanswered(this Failure failure) =>
        failure.Cause == FailureCause.Slow || failure.Reason.Contains(nameof(TimeoutException), StringComparison.Ordinal);
}
