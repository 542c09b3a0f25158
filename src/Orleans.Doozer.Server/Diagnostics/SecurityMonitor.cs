using System.Diagnostics.Metrics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans.Doozer.Runtime.Diagnostics;

namespace Orleans.Doozer.Server;

/// <summary>
/// Logs each of the <see cref="SecurityWarnings"/> when it appears and daily after that, because a certificate can expire while
/// a node runs.
/// </summary>
internal sealed partial class SecurityMonitor(
    NodeSettings settings, [FromKeyedServices(DoozerClock.ServiceKey)] TimeProvider time, ILogger<SecurityMonitor> logger)
    : BackgroundService
{
    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan RepeatInterval = TimeSpan.FromDays(1);

    private readonly Meter _meter = new($"{DoozerMetrics.MeterName}.Security");

    /// <inheritdoc/>
    public override void Dispose()
    {
        _meter.Dispose();
        base.Dispose();
    }

    /// <inheritdoc/>
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        if (settings.Identity?.Expires is not null)
        {
            _meter.CreateObservableGauge(
                "doozer.certificate.remaining",
                () => (settings.Identity.Expires - time.GetUtcNow())?.TotalSeconds ?? 0,
                "s",
                "Time until this node's certificate expires.");
        }

        // The current warnings were already printed at startup.
        var (logged, loggedAt) = (SecurityWarnings.Of(settings, time).ToList(), time.GetTimestamp());
        using var timer = new PeriodicTimer(Interval, time);
        while (await timer.WaitForNextTickAsync(stoppingToken))
        {
            var notices = SecurityWarnings.Of(settings, time).ToList();
            var isDue = time.GetElapsedTime(loggedAt) >= RepeatInterval;
            foreach (var notice in notices.Where(notice => isDue || !logged.Contains(notice)))
            {
                LogNotice(notice);
            }

            (logged, loggedAt) = (notices, isDue ? time.GetTimestamp() : loggedAt);
        }
    }

    [LoggerMessage(1, LogLevel.Warning, "{Notice}")]
    private partial void LogNotice(string notice);
}
