namespace Orleans.Doozer.ClientSimulation;

/// <summary>A job's plan, with a calculation of its due times that is independent of the client's cron implementation.</summary>
/// <param name="Plan">The plan that the application registers.</param>
/// <param name="After">Returns the first due time after a moment.</param>
internal sealed record Schedule(JobPlan Plan, Func<DateTimeOffset, DateTimeOffset> After)
{
    // Berlin's clocks jump from 02:00 to 03:00 at the first moment, and return from 03:00 to 02:00 at the second.
    private static readonly DateTimeOffset SummerStart = new(2026, 3, 29, 1, 0, 0, TimeSpan.Zero);
    private static readonly DateTimeOffset SummerEnd = new(2026, 10, 25, 1, 0, 0, TimeSpan.Zero);

    public static Schedule EveryTenSeconds { get; } = AtSeconds("*/10 * * * * *", second => second % 10 == 0);

    public static Schedule EveryMinute { get; } = AtSeconds("* * * * *", second => second == 0);

    public static Schedule AtSeconds(int first, int last, int step) => AtSeconds(
        $"{first}-{last}/{step} * * * * *", second => second >= first && second <= last && (second - first) % step == 0);

    /// <summary>Creates a daily schedule that is valid in 2026.</summary>
    public static Schedule DailyInBerlin(int hour, int minute) => new(
        new($"{minute} {hour} * * *", "Europe/Berlin"),
        moment => Enumerable.Range(0, 3)
            .Select(days => InBerlin(DateOnly.FromDateTime(moment.UtcDateTime).AddDays(days), new(hour, minute)))
            .First(due => due > moment));

    public bool IsDueAt(DateTimeOffset moment) => After(moment.AddTicks(-1)) == moment;

    /// <summary>Counts the due times in a range, including both of its ends.</summary>
    public int Count(DateTimeOffset first, DateTimeOffset last)
    {
        var count = 0;
        for (var due = After(first.AddTicks(-1)); due <= last; due = After(due))
        {
            count++;
        }

        return count;
    }

    private static Schedule AtSeconds(string cron, Func<int, bool> matches) => new(
        new(cron, "UTC"),
        moment => Enumerable.Range(1, 60)
            .Select(seconds => DateTimeOffset.FromUnixTimeSeconds(moment.ToUnixTimeSeconds() + seconds))
            .First(due => matches(due.Second)));

    /// <summary>Returns the first occurrence of a local time, or the transition if that time is skipped.</summary>
    private static DateTimeOffset InBerlin(DateOnly day, TimeOnly time)
    {
        var summer = new DateTimeOffset(day, time, TimeSpan.FromHours(2)).ToUniversalTime();
        if (summer >= SummerStart && summer < SummerEnd)
        {
            return summer;
        }

        var winter = summer.AddHours(1);
        return winter < SummerStart || winter >= SummerEnd ? winter : SummerStart;
    }
}
