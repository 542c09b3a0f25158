namespace Orleans.Doozer;

/// <summary>Decides which advice the tools give for a failure.</summary>
internal static class FailureHints
{
    /// <summary>Determines whether the subscriber may still be running, in which case a discard does not release it.</summary>
    public static bool IsUnanswered(this Failure failure) => failure.Cause is FailureCause.Slow or FailureCause.TimedOut;

    /// <summary>Describes an ID that no batch has. The store keeps no trace of a batch that has left it.</summary>
    public static string DescribeMissing(string id) =>
        $"there is no batch {id}; it may have been delivered, discarded, or retried under a new ID";
}
