namespace Orleans.Doozer;

/// <summary>Decides which advice the tools give for a failure.</summary>
internal static class FailureHints
{
    /// <summary>The remedy for <see cref="FailureCause.NoRoom"/>.</summary>
    public const string RoomRemedy =
        "its events wait, and do not fail; add room to the store or the token's quota, delete other data, or discard queued "
        + "batches by their IDs";

    /// <summary>The remedy for scheduled batches that are overdue.</summary>
    public const string OverdueRemedy =
        "check that a silo of a release with scheduled events runs and adds this provider; its log has any other cause";

    /// <summary>Explains a batch whose record cannot be read.</summary>
    public const string UnknownCause = "the recorded cause is encrypted or damaged";

    /// <summary>Determines whether the subscriber may still be running, in which case a discard does not release it.</summary>
    public static bool IsUnanswered(this Failure failure) => failure.Cause is FailureCause.Slow or FailureCause.TimedOut;

    /// <summary>Describes an ID that no batch has. The store keeps no trace of a batch that has left it.</summary>
    public static string DescribeMissing(string id) =>
        $"there is no batch {id}; it may have been delivered or discarded, or have come due and received another ID";
}
