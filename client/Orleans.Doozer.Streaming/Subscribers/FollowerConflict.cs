using System.Globalization;
using System.Runtime.ExceptionServices;
using Orleans.Storage;

namespace Orleans.Doozer.Streaming;

/// <summary>
/// Lets a follower's state conflict leave the call, because only then does Orleans deactivate the grain whose state is stale. The
/// exception carries the number of handled followers in place of the call's result.
/// </summary>
internal static class FollowerConflict
{
    /// <summary>Throws a follower's failure in the call of a batch, if it is a conflict.</summary>
    public static void ThrowIfConflict(Exception? failure, DoozerStreamBatch batch, int handledFollowers)
    {
        if (failure is InconsistentStateException)
        {
            failure.Data[KeyOf(batch)] = handledFollowers;
            ExceptionDispatchInfo.Throw(failure);
        }
    }

    /// <summary>Returns the handled followers of a call that has thrown, or null if its own batch has failed.</summary>
    public static int? FindHandledFollowers(Exception failure, DoozerStreamBatch batch) => failure.Data[KeyOf(batch)] as int?;

    // The follower's own call throws the same exception again.
    private static string KeyOf(DoozerStreamBatch batch) =>
        string.Create(CultureInfo.InvariantCulture, $"doozer.followers.{batch.Delivery}");
}
