using System.Globalization;
using Cronos;

namespace Orleans.Doozer.Client.Tests.Jobs;

/// <summary>Due times across clock changes.</summary>
public sealed class DueTimeTests
{
    private static readonly DateTimeOffset Start = new(2027, 1, 1, 0, 0, 0, TimeSpan.Zero);

    [Fact]
    public void After_EveryZoneForAYear_IsAlwaysLater()
    {
        foreach (var zone in TimeZoneInfo.GetSystemTimeZones())
        {
            // Clocks change at these hours, including those of the zones with negative daylight saving time.
            var (last, days) = (Start.AddDays(-1), new HashSet<DateTime>());
            foreach (var due in ListAfter("0 0-2 * * *", zone.Id, last).TakeWhile(due => due.Year < 2028))
            {
                if (due <= last)
                {
                    Assert.Fail($"{zone.Id}: {due:O} follows {last:O}");
                }

                days.Add((last = due).Date);
            }

            Assert.Equal(365, days.Count(day => day.Year == 2027));
        }
    }

    /// <summary>Cronos is right in these zones, and defines what existing expressions mean.</summary>
    [Theory]
    [InlineData("Europe/Berlin", "Europe/Berlin")]
    [InlineData("America/New_York", "America/New_York")]
    [InlineData("America/Santiago", "America/Santiago")]
    [InlineData("Australia/Lord_Howe", "Australia/Lord_Howe")]
    [InlineData("Europe/Dublin", "Europe/London")]
    public void After_ForAYear_AgreesWithCronos(string zone, string sameClock)
    {
        string[] expressions =
        [
            "0 1 * * *", "30 2 * * *", "0 2-3 * * *", "0 2,3 * * *", "15,45 0,1,2,23 * * *", "*/30 * * * *", "@hourly", "@daily",
            "30 2-2 31 10 *", "30 2 28 3 *", "0 2 31W * *",
        ];
        foreach (var cron in expressions)
        {
            var expected = CronExpression.Parse(cron)
                .GetOccurrences(Start, Start.AddYears(1), JobZone.Find(sameClock), false).ToList();

            Assert.Equal(expected, ListAfter(cron, zone, Start).Take(expected.Count));
        }
    }

    [Theory]
    [InlineData("30 2 * * *", "2027-03-27T01:30Z", "2027-03-28T12:00Z", "2027-03-28T01:00Z", 2)]
    [InlineData("0 12 31W * *", "2027-08-31T10:00Z", "2027-10-30T12:00Z", "2027-10-29T10:00Z", 2)]
    [InlineData("* * * * * *", "2027-01-01T00:00Z", "2027-06-01T00:00:00.5Z", "2027-06-01T00:00Z", JobSchedule.MaxCount + 1)]
    public void FindDue_MissedDueTimes_EndsWithTheLastOfThem(string cron, string first, string now, string last, int count)
    {
        var state = new JobState { Plan = new(cron, "Europe/Berlin"), Next = Parse(first) };

        var turn = JobRules.FindDue(state, JobSchedule.Parse(cron, state.Plan.Zone), Parse(now));

        Assert.Equal(new JobTurn(Parse(first), Parse(last), count, 0), turn);
    }

    private static IEnumerable<DateTimeOffset> ListAfter(string cron, string zone, DateTimeOffset moment)
    {
        var schedule = JobSchedule.Parse(cron, zone);
        var clock = JobZone.Find(zone);
        for (var next = schedule.After(moment); next is { } due; next = schedule.After(due))
        {
            yield return due.ToOffset(clock.GetUtcOffset(due));
        }
    }

    private static DateTimeOffset Parse(string time) => DateTimeOffset.Parse(time, CultureInfo.InvariantCulture);
}
