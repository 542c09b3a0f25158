using Orleans.Doozer;

namespace Shop;

/// <summary>Runs nightly on one instance. If that instance fails, another one repeats the run.</summary>
internal sealed class NightlyReport(ILogger<NightlyReport> log) : IScheduledJob
{
    public async Task RunAsync(ScheduledRun run, CancellationToken stopping)
    {
        log.WritesReport(run.Due);
        await Task.Delay(TimeSpan.FromSeconds(3), stopping);    // the work
    }
}

internal static partial class Log
{
    [LoggerMessage(1, LogLevel.Information, "This shop writes the nightly report of {Due}.")]
    public static partial void WritesReport(this ILogger log, DateTimeOffset due);

    [LoggerMessage(2, LogLevel.Information, "Sold out: {Items}")]
    public static partial void SoldOut(this ILogger log, string items);
}
