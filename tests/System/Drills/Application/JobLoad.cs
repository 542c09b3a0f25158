using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Orleans.Doozer.SystemTests.Drills;

/// <summary>Scheduled jobs that print the start of each run.</summary>
internal static class JobLoad
{
    /// <summary>The category and ID of the event that the client logs when another process has claimed a run first.</summary>
    public const string Refused = "Orleans.Doozer.JobService[4]";

    private static readonly TimeSpan LongestWork = TimeSpan.FromSeconds(0.5);

    public static void Configure(IHostApplicationBuilder builder, NodePlan plan)
    {
        if (!plan.Loads.HasFlag(Loads.Jobs))
        {
            return;
        }

        builder.Logging.AddFilter("Orleans.Doozer.JobService", LogLevel.Debug);
        for (var job = 0; job < plan.Jobs; job++)
        {
            builder.Services.AddScheduledJob($"drill {job}", plan.Cron, WorkAsync);
        }
    }

    private static Task WorkAsync(ScheduledRun run, CancellationToken stopping)
    {
        long[] numbers = [run.Token.Value, run.FirstDue.ToUnixTimeSeconds(), run.Due.ToUnixTimeSeconds(), run.Count, run.Attempt];
        DrillEvent.Print(new(DrillEventKind.JobBegan, run.Job) { Numbers = numbers });
        return Task.Delay(LongestWork * Random.Shared.NextDouble(), stopping);
    }
}
