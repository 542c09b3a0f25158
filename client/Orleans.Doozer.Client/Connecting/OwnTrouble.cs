using System.Diagnostics;

namespace Orleans.Doozer;

/// <summary>What keeps this program from hearing a cluster that may be well. To its user that looks like an outage, and would send them to the wrong machine.</summary>
internal static class OwnTrouble
{
    // A program that is only busy takes less until a work item has its turn.
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(2);

    // So long an answer that came late may still be why a call failed.
    private static readonly TimeSpan Memory = TimeSpan.FromSeconds(15);
    private const int ManyItems = 40;
    private static long _asked;
    private static long _lateAt;
    private static long _lateTicks;

    /// <summary>Something takes longer than it should: finds out how long a work item waits for a thread of the pool.</summary>
    public static void Suspect()
    {
        if (Interlocked.CompareExchange(ref _asked, Stopwatch.GetTimestamp(), 0) == 0)
        {
            ThreadPool.UnsafeQueueUserWorkItem(
                static _ =>
                {
                    WasLate(Stopwatch.GetElapsedTime(Volatile.Read(ref _asked)));
                    Volatile.Write(ref _asked, 0);
                },
                null);
        }
    }

    /// <summary>A wait has ended. Timers need a thread of the pool too: where all are blocked, this is the first that a call learns of it.</summary>
    /// <param name="time">The clock. That of tests goes as it likes.</param>
    /// <param name="started">When the wait began.</param>
    /// <param name="longest">How long it was to take at most.</param>
    public static void Woke(TimeProvider time, long started, TimeSpan longest)
    {
        if (ReferenceEquals(time, TimeProvider.System))
        {
            WasLate(time.GetElapsedTime(started) - longest);
        }
    }

    /// <summary>Says it in one clause; null when nothing is known.</summary>
    /// <param name="limit">A time limit that is over, if there was one.</param>
    public static string? Describe(TimeLimit? limit = null)
    {
        var waits = Volatile.Read(ref _asked) is not 0 and var asked ? Stopwatch.GetElapsedTime(asked) : TimeSpan.Zero;
        var waited = Volatile.Read(ref _lateAt) is not 0 and var at && Stopwatch.GetElapsedTime(at) < Memory ? new TimeSpan(Volatile.Read(ref _lateTicks)) : TimeSpan.Zero;
        return Describe(ThreadPool.PendingWorkItemCount, new[] { waits, waited, limit?.Overdue ?? TimeSpan.Zero }.Max());
    }

    /// <summary>The same.</summary>
    /// <param name="items">How many work items wait for a thread of the pool.</param>
    /// <param name="late">How long one waits, or how long after its time this program was woken.</param>
    internal static string? Describe(long items, TimeSpan late) => late < Pause ? null
        : items < ManyItems ? $"this program itself stood still for {late.TotalSeconds:0} s, or had all its threads blocked"
        : $"{items} work items of this program wait for a thread, and so do the cluster's answers; do not block threads: use await, and neither Wait nor Result";

    private static void WasLate(TimeSpan late)
    {
        if (late >= Pause)
        {
            Volatile.Write(ref _lateTicks, late.Ticks);
            Volatile.Write(ref _lateAt, Stopwatch.GetTimestamp());
        }
    }
}
