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

    // Where threads are blocked, the pool adds one or two a second, and each takes one step before it is blocked too. An answer needs several.
    private const int Steps = 6;
    private static readonly TimeSpan Step = TimeSpan.FromMilliseconds(5);
    private static long _asked;
    private static long _askedWork;
    private static long _stepAt;
    private static long _lateAt;
    private static long _lateTicks;

    /// <summary>Something takes longer than it should: finds out how long a few steps wait for a thread of the pool.</summary>
    public static void Suspect()
    {
        if (Interlocked.CompareExchange(ref _asked, Stopwatch.GetTimestamp(), 0) == 0)
        {
            Volatile.Write(ref _askedWork, Environment.CpuUsage.TotalTime.Ticks);
            Volatile.Write(ref _stepAt, Stopwatch.GetTimestamp());
            _ = ProbeAsync();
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
        var waited = Volatile.Read(ref _lateAt) is not 0 and var at && Stopwatch.GetElapsedTime(at) < Memory ? new TimeSpan(Volatile.Read(ref _lateTicks)) : TimeSpan.Zero;
        return Describe(ThreadPool.PendingWorkItemCount, new[] { Waits(), waited, limit?.Overdue ?? TimeSpan.Zero }.Max());
    }

    /// <summary>The same.</summary>
    /// <param name="items">How many work items wait for a thread of the pool.</param>
    /// <param name="late">How long one waits, or how long after its time this program was woken.</param>
    internal static string? Describe(long items, TimeSpan late) => late < Pause ? null
        : items < ManyItems ? $"this process was paused for {late.TotalSeconds:0} s, or had all its threads blocked"
        : $"{items} work items of this process are waiting for a thread, which delays the cluster's responses; do not block "
            + "threads: use await instead of Wait or Result";

    private static async Task ProbeAsync()
    {
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        for (var step = 0; step < Steps; step++)
        {
            await Task.Delay(Step).ConfigureAwait(false);
            WasLate(Waits());
            Volatile.Write(ref _stepAt, Stopwatch.GetTimestamp());
        }

        Volatile.Write(ref _asked, 0);
    }

    /// <summary>How long the probe has waited. Its steps add up only in a program that hardly works: in a busy one each is a little late, and answers come all the same.</summary>
    private static TimeSpan Waits() => Volatile.Read(ref _asked) is var asked && asked == 0 ? TimeSpan.Zero
        : Stopwatch.GetElapsedTime(asked) is var all && Environment.CpuUsage.TotalTime.Ticks - Volatile.Read(ref _askedWork) < all.Ticks / 2 ? all
        : new[] { all, Stopwatch.GetElapsedTime(Volatile.Read(ref _stepAt)) }.Min();

    private static void WasLate(TimeSpan late)
    {
        if (late >= Pause)
        {
            Volatile.Write(ref _lateTicks, late.Ticks);
            Volatile.Write(ref _lateAt, Stopwatch.GetTimestamp());
        }
    }
}
