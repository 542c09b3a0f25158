using Cronos;

namespace Orleans.Doozer;

/// <summary>When a job is due: a cron expression of five fields, or of six that begin with the seconds, in a time zone.</summary>
/// <remarks>
/// Cronos only matches wall-clock times here. Its own handling of time zones relies on .NET's conversion from local time, which
/// is wrong for zones with negative daylight saving time, such as Europe/Dublin. This class converts from UTC only.
/// Private members count in seconds since 1970.
/// </remarks>
internal sealed class JobSchedule : IJobSchedule
{
    /// <summary>The maximum number of missed due times that are counted.</summary>
    public const int MaxCount = 100_000;

    // A zone changes its offset by less than this, and at most once within twice this.
    private const long Day = 86_400;
    private const long LastSecond = (StoreTime.MaxMs / 1000) - (3 * Day);
    private readonly CronExpression _expression;
    private readonly TimeZoneInfo _zone;
    private readonly bool _isInterval;

    private JobSchedule(CronText text, string zone) =>
        (_expression, _isInterval, _zone) = (text.Parse(), text.IsInterval, JobZone.Find(zone));

    /// <summary>Parses a cron expression for a time zone.</summary>
    /// <exception cref="FormatException">The expression is invalid or never due, or the zone is unknown.</exception>
    public static JobSchedule Parse(string expression, string zone) => new(new(expression), zone);

    /// <summary>
    /// The first due time after a moment; null when there is none. A time that a clock change skips is due at the change. A time
    /// that it repeats is due once, or twice for an interval expression.
    /// </summary>
    public DateTimeOffset? After(DateTimeOffset moment) =>
        After(moment.ToUnixTimeSeconds()) is { } next ? DateTimeOffset.FromUnixTimeSeconds(next) : null;

    /// <inheritdoc/>
    public DateTimeOffset? LastBetween(DateTimeOffset start, DateTimeOffset end)
    {
        // Cronos' previous occurrence does not always mirror its next one, so this searches with After.
        var (from, until) = (start.ToUnixTimeSeconds(), end.ToUnixTimeSeconds());
        return After(from) <= until
            ? DateTimeOffset.FromUnixTimeSeconds(FindFirst(from, until, second => !(After(second) <= until)))
            : null;
    }

    /// <inheritdoc/>
    public int CountBetween(DateTimeOffset first, DateTimeOffset last)
    {
        var count = 0;
        for (var next = After(first); next <= last && count < MaxCount; next = After(next.Value))
        {
            count++;
        }

        return count;
    }

    private long? After(long moment)
    {
        for (moment = Math.Max(moment, 0); moment < LastSecond;)
        {
            var (start, end) = (moment - Day, moment + Day);
            var (before, after) = (OffsetAt(start), OffsetAt(end));
            var change = before == after ? start : FindFirst(start, end, second => OffsetAt(second) == after);
            var (skipped, repeated) = (Math.Max(after - before, 0), Math.Max(before - after, 0));
            if (moment < change && Match(moment, before) is { } early && early < change + skipped)
            {
                return Math.Min(early, change);
            }

            var resume = _isInterval ? change : change + repeated;
            if (Match(Math.Max(moment, resume - 1), after) is not { } next)
            {
                return null;
            }

            if (next <= end)
            {
                return next;
            }

            // The offset may change again before that time.
            moment = Math.Max(end, next - Day);
        }

        return null;
    }

    /// <summary>The first match after a moment on a clock with a fixed offset.</summary>
    private long? Match(long moment, long offset) =>
        _expression.GetNextOccurrence(DateTimeOffset.FromUnixTimeSeconds(moment + offset), TimeZoneInfo.Utc)?.ToUnixTimeSeconds()
        - offset;

    private long OffsetAt(long moment) => (long)_zone.GetUtcOffset(DateTimeOffset.FromUnixTimeSeconds(moment)).TotalSeconds;

    /// <summary>Bisects for the first second at which a condition holds that is false at low and true at high.</summary>
    private static long FindFirst(long low, long high, Predicate<long> holds)
    {
        while (high - low > 1)
        {
            var middle = low + ((high - low) / 2);
            (low, high) = holds(middle) ? (low, middle) : (middle, high);
        }

        return high;
    }
}
