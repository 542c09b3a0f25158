using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Orleans.Doozer.SystemTests.Scripts;

/// <summary>
/// A process that runs jobs. It prints each run's identity, start and end, with timestamps from the machine-wide clock.
/// </summary>
internal static class JobRunner
{
    /// <summary>The category and ID of the event that the client logs when another process has claimed a run first.</summary>
    public const string Refused = "Orleans.Doozer.JobService[4]";

    private static readonly TimeSpan LongestWork = TimeSpan.FromSeconds(0.5);

    /// <summary>Runs until it is stopped.</summary>
    /// <param name="uri">The cluster's URI.</param>
    /// <param name="jobs">The number of jobs.</param>
    /// <param name="cron">The jobs' schedule.</param>
    /// <param name="stop">Stops the process.</param>
    public static async Task<int> RunAsync(string uri, int jobs, string cron, CancellationToken stop)
    {
        var builder = Host.CreateApplicationBuilder();
        builder.Logging.ClearProviders().AddSimpleConsole(console => console.SingleLine = true)
            .AddFilter(static (category, level) => category == "Orleans.Doozer.JobService" && level == LogLevel.Debug);
        builder.Services.AddDoozerClient(uri, client => client.SinglePort = Programs.TakesSinglePort);
        for (var i = 0; i < jobs; i++)
        {
            var job = i;
            builder.Services.AddScheduledJob($"script {job}", cron, (run, stopping) => WorkAsync(job, run, stopping));
        }

        using var host = builder.Build();
        await host.RunAsync(stop);
        return 0;
    }

    private static async Task WorkAsync(int job, ScheduledRun run, CancellationToken stopping)
    {
        Print("began");
        await Task.Delay(LongestWork * Random.Shared.NextDouble(), stopping);
        Print("ended");

        void Print(string what) => Console.WriteLine(
            $"{what} {run.Token} {run.FirstDue.ToUnixTimeSeconds()} {run.Due.ToUnixTimeSeconds()} {run.Count} {run.Attempt} "
            + $"{TimeProvider.System.GetTimestamp()} {job}");
    }
}
