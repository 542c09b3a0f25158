using Microsoft.Extensions.DependencyInjection;

namespace Orleans.Doozer.Client.Tests.Jobs;

/// <summary>Tests the errors for invalid schedules at application startup.</summary>
public sealed class JobScheduleTests
{
    [Theory]
    [InlineData("0 25 * * *", "hour '25'", "0 and 23", "\n    0 25 * * *\n      ^^\n")]
    [InlineData("0 2  * * MONN", "day of the week 'MONN'", "character 'N'", "\n    0 2  * * MONN\n             ^^^^\n")]
    [InlineData("60 0 2 * * *", "second '60'", "0 and 59", "\n    60 0 2 * * *\n    ^^\n")]
    [InlineData("*/110 * * * *", "minute '*/110'", "step cannot exceed")]
    [InlineData("0 2 * *", "'0 2 * *'", "not a cron expression.", "five fields", "'minute hour day month weekday'")]
    [InlineData("", "''", "not a cron expression.", "five fields")]
    [InlineData("each night", "'each night'", "not a cron expression.", "five fields")]
    [InlineData("0 0 30 2 *", "'0 0 30 2 *'", "never due")]
    [InlineData("H 2 * * *", "'H 2 * * *'", "not a cron expression")]
    public void Add_InvalidExpression_ShowsTheMistake(string cron, params string[] facts)
    {
        var error = Assert.Throws<ArgumentException>(() => new ServiceCollection().AddScheduledJob("report", cron, (_, _) => Task.CompletedTask));

        Assert.Contains("job 'report'", error.Message, StringComparison.Ordinal);
        Assert.All(facts, fact => Assert.Contains(fact, error.Message, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("Europe/Berlon", "unknown .*'Europe/Berlon'.* IANA .*'Europe/Berlin'")]
    [InlineData("", "TimeZone must .*name")]
    public void Add_InvalidTimeZone_ReportsIt(string zone, string pattern)
    {
        var error = Assert.Throws<ArgumentException>(
            () => new ServiceCollection().AddScheduledJob("report", "0 2 * * *", (_, _) => Task.CompletedTask, options => options.TimeZone = zone));

        Assert.Matches(pattern, error.Message);
    }

    [Theory]
    [InlineData("W. Europe Standard Time", "Europe/Berlin")]
    [InlineData("Europe/Vienna", "Europe/Vienna")]
    [InlineData("UTC", "UTC")]
    public void Add_WithAnyKindOfZoneName_StoresTheIanaName(string zone, string stored)
    {
        var services = new ServiceCollection()
            .AddScheduledJob("report", "0 2 * * *", (_, _) => Task.CompletedTask, options => options.TimeZone = zone);

        Assert.Equal(stored, services.Select(each => each.ImplementationInstance).OfType<ScheduledJob>().Single().Plan.Zone);
        Assert.Equal(JobZone.Find(stored).BaseUtcOffset, JobZone.Find(zone).BaseUtcOffset);
    }

    [Theory]
    [InlineData("0 6 1 * 2", "cron runs it when either matches")]
    [InlineData("0 6 1 * 2", "write '+2'")]
    [InlineData("0 0 9 ? * 2-6", "Replace '2-6' with 'MON-FRI' for Quartz's meaning")]
    [InlineData("0 30 17 ? * 2#3", "'MON#3' for Quartz's meaning")]
    [InlineData("0 0 9 ? * 6L", "'FRIL' for Quartz's meaning")]
    [InlineData("0 12 * * ? *", "EventBridge")]
    [InlineData("0 12 ? * 2 *", "EventBridge")]
    public void Add_AmbiguousExpression_IsRefusedButStillLoadsFromTheStore(string cron, string remedy)
    {
        var error = Assert.Throws<ArgumentException>(
            () => new ServiceCollection().AddScheduledJob("report", cron, (_, _) => Task.CompletedTask));

        Assert.Contains(remedy, error.Message, StringComparison.Ordinal);
        var scheduler = new JobScheduler(new Dictionary<string, JobPlan> { ["report"] = new("0 2 * * *", "UTC") }, new(1), "shop");
        var stored = $$$"""{"plan":{"cron":"{{{cron}}}","zone":"UTC"}}""";
        Assert.Null(scheduler.ApplyWrite(JobFiles.StateOf("report"), System.Text.Encoding.UTF8.GetBytes(stored), 1));
    }

    [Theory]
    [InlineData("0 6 1 * +2", "0 6 1 * 2")]
    [InlineData("0 0 9 * * 2-6", null)]
    [InlineData("0 12 * * * *", null)]
    [InlineData("0 0 9 ? * MON#3", null)]
    [InlineData("0 0 9 ? * FRIL", null)]
    [InlineData("0 0 9 ? * 0-4", null)]
    [InlineData("0 0 9 1 * ?", null)]
    [InlineData("0 9 * * 1-5", null)]
    [InlineData("0 9 */2 * 1", null)]
    [InlineData("@daily", null)]
    public void Add_UnambiguousExpression_IsStoredWithoutThePlus(string cron, string? stored)
    {
        var services = new ServiceCollection().AddScheduledJob("report", cron, (_, _) => Task.CompletedTask);

        Assert.Equal(stored ?? cron, services.Select(each => each.ImplementationInstance).OfType<ScheduledJob>().Single().Plan.Cron);
    }

    [Fact]
    public void Add_TwoJobsOfOneName_IsRefused()
    {
        var services = new ServiceCollection().AddScheduledJob("report", "0 2 * * *", (_, _) => Task.CompletedTask);

        var error = Assert.Throws<ArgumentException>(() => services.AddScheduledJob("report", "0 3 * * *", (_, _) => Task.CompletedTask));

        Assert.Contains("There are two jobs 'report'", error.Message, StringComparison.Ordinal);
    }
}
