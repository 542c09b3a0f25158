using System.Runtime.CompilerServices;

namespace Orleans.Doozer;

/// <summary>
/// The deadline of one application call, including all its waits and retries. Before the first connection, it restarts with each
/// step of connecting and excludes the time in which this process was starved of CPU.
/// </summary>
internal readonly struct TimeLimit(TimeProvider time, TimeSpan limit, ClusterConnection connection)
{
    // Timers have millisecond resolution, so a shorter remainder counts as expired.
    private static readonly TimeSpan Least = TimeSpan.FromMilliseconds(1);
    private readonly long _started = time.GetTimestamp();
    private readonly TimeSpan _heldUp = connection.HeldUp;

    /// <summary>The maximum timeout that a timer supports, in whole days.</summary>
    public static readonly TimeSpan Longest = TimeSpan.FromDays(49);

    /// <summary>
    /// Gets the thread pool's counters for a timeout's message. A starved pool delays replies, which looks like an outage.
    /// </summary>
    public static string ThreadPoolState =>
        $"thread pool: {ThreadPool.ThreadCount} threads, {ThreadPool.PendingWorkItemCount} queued work items";

    /// <summary>Validates a timeout argument, and reports it under the caller's parameter name.</summary>
    /// <exception cref="ArgumentOutOfRangeException">The timeout is negative or too long.</exception>
    public static void Require(TimeSpan timeout, [CallerArgumentExpression(nameof(timeout))] string? name = null)
    {
        if (timeout != Timeout.InfiniteTimeSpan && (timeout < TimeSpan.Zero || timeout > Longest))
        {
            throw new ArgumentOutOfRangeException(name, timeout, $"a timeout must be from zero to {Longest.Days} days, or "
                + "Timeout.InfiniteTimeSpan");
        }
    }

    /// <summary>Gets the remaining time, or zero if the deadline has passed.</summary>
    public TimeSpan Left
    {
        get
        {
            var allowed = limit + (connection.HeldUp - _heldUp);
            var remaining = allowed - time.GetElapsedTime(Math.Max(_started, connection.AdvancedAt));
            return remaining >= Least ? remaining : TimeSpan.Zero;
        }
    }

    /// <summary>Gets whether the deadline has passed.</summary>
    public bool IsOver => Left == TimeSpan.Zero;

    /// <summary>
    /// Formats the elapsed time. It differs from the timeout if the deadline restarted or the call failed early.
    /// </summary>
    public override string ToString()
    {
        var seconds = time.GetElapsedTime(_started).TotalSeconds;
        return seconds < 10 ? $"{seconds:0.#} s" : $"{seconds:0} s";
    }
}
