using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Orleans.Doozer.Viewer.Feeds;

/// <summary>Ends a second of the series each second, and has somebody look while the cluster is not well.</summary>
internal sealed partial class SeriesClock(Series series, ClusterFeed cluster, ViewerNode node, TimeProvider time, ILogger<SeriesClock> logger) : BackgroundService
{
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var timer = new PeriodicTimer(TimeSpan.FromSeconds(1), time);
        while (await timer.WaitForNextTickAsync(stoppingToken))
        {
            series.Advance(node.State.Serving, time.GetUtcNow());
            if (node.State.Serving is { } serving)
            {
                await MindAsync(serving);
            }
        }
    }

    private async Task MindAsync(ServingNode serving)
    {
        try
        {
            await cluster.MindAsync(serving);
        }
        catch (Exception exception)
        {
            // The web view outlives its silo, which takes away what is asked when it stops.
            if (!serving.Stopped.IsCancellationRequested)
            {
                LogFailed(exception);
            }
        }
    }

    [LoggerMessage(1, LogLevel.Error, "Unexpected error while the web UI polled the cluster status; please report it.")]
    private partial void LogFailed(Exception exception);
}
