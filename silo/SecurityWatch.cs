using System.Diagnostics.Metrics;
using Orleans.Doozer.Runtime.Diagnostics;

namespace Doozer.Silo;

/// <summary>
/// Logs each of the <see cref="SecurityNotices"/> when it appears and daily after that, because a certificate can expire while
/// a node runs.
/// </summary>
internal sealed partial class SecurityWatch(SiloSettings settings, TimeProvider time, ILogger<SecurityWatch> logger)
    : BackgroundService
{
    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan Again = TimeSpan.FromDays(1);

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
        var (said, saidAt) = (SecurityNotices.Of(settings, time).ToList(), time.GetTimestamp());
        using var timer = new PeriodicTimer(Interval, time);
        while (await timer.WaitForNextTickAsync(stoppingToken))
        {
            var notices = SecurityNotices.Of(settings, time).ToList();
            var isDue = time.GetElapsedTime(saidAt) >= Again;
            foreach (var notice in notices.Where(notice => isDue || !said.Contains(notice)))
            {
                LogNotice(notice);
            }

            (said, saidAt) = (notices, isDue ? time.GetTimestamp() : saidAt);
        }
    }

    [LoggerMessage(1, LogLevel.Warning, "{Notice}")]
    private partial void LogNotice(string notice);
}
