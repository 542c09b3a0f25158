using System.Runtime.CompilerServices;

namespace Orleans.Doozer;

/// <summary>The time that one call of the application may take, whatever it waits for and how often it is tried. While there is no connection yet, it begins anew with each step towards one,
/// and does not pass while this process stands still.</summary>
/// <param name="time">The clock.</param>
/// <param name="limit">How long that is.</param>
/// <param name="connection">The connection that the call needs.</param>
internal readonly struct TimeLimit(TimeProvider time, TimeSpan limit, ClusterConnection connection)
{
    // Timers count in milliseconds, and no answer comes in less.
    private static readonly TimeSpan Least = TimeSpan.FromMilliseconds(1);
    private readonly long _started = time.GetTimestamp();
    private readonly TimeSpan _heldUp = connection.HeldUp;

    /// <summary>The longest that a timer can wait for, in whole days.</summary>
    public static readonly TimeSpan Longest = TimeSpan.FromDays(49);

    /// <summary>
    /// Gets the thread pool's counters for a timeout's message. A starved pool delays replies, which looks like an outage.
    /// </summary>
    public static string ThreadPoolState =>
        $"thread pool: {ThreadPool.ThreadCount} threads, {ThreadPool.PendingWorkItemCount} queued work items";

    /// <summary>Refuses what is no time limit, by the name that the caller knows.</summary>
    /// <exception cref="ArgumentOutOfRangeException">It is none.</exception>
    public static void Require(TimeSpan timeout, [CallerArgumentExpression(nameof(timeout))] string? name = null)
    {
        if (timeout != Timeout.InfiniteTimeSpan && (timeout < TimeSpan.Zero || timeout > Longest))
        {
            throw new ArgumentOutOfRangeException(name, timeout, $"a timeout must be from zero to {Longest.Days} days, or "
                + "Timeout.InfiniteTimeSpan");
        }
    }

    /// <summary>What is left of it; zero when it is over.</summary>
    public TimeSpan Left => limit + (connection.HeldUp - _heldUp) - time.GetElapsedTime(Math.Max(_started, connection.AdvancedAt)) is var left && left >= Least ? left : TimeSpan.Zero;

    /// <summary>Whether nothing is left.</summary>
    public bool IsOver => Left == TimeSpan.Zero;

    /// <summary>How long the call has taken so far, for people. That is not always the limit: it may begin anew, or the call may end early.</summary>
    public override string ToString() => time.GetElapsedTime(_started).TotalSeconds is var seconds && seconds < 10 ? $"{seconds:0.#} s" : $"{seconds:0} s";
}
