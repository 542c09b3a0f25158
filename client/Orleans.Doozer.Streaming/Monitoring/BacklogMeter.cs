using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Orleans.Doozer.Streaming;

/// <summary>
/// Publishes the backlog of all queues as gauges, and counts dropped batches. It reads the store only while the gauges have a
/// listener.
/// </summary>
internal sealed partial class BacklogMeter : BackgroundService
{
    public const string MeterName = "Orleans.Doozer.Streaming";

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);

    private readonly ConcurrentDictionary<StreamStore, StreamTotals[]> _samples = [];
    private readonly Meter _meter = new(MeterName);
    private readonly Instrument[] _gauges;
    private readonly Counter<long> _dropped;
    private readonly IServiceProvider _services;
    private readonly ILogger _logger;

    public BacklogMeter(IServiceProvider services, ILogger<BacklogMeter> logger)
    {
        _services = services;
        _logger = logger;
        _dropped = _meter.CreateCounter<long>(
            "doozer.stream.dropped", "{batch}", "Batches that this silo has deleted because their stream had no subscriber.");
        _gauges =
        [
            CreateGauge("doozer.stream.age", "s", "Age of the oldest batch in a queue.", MeasureAge),
            CreateGauge("doozer.stream.queued", "{batch}", "Batches in a queue.", static queue => queue.Queued),
            CreateGauge(
                "doozer.stream.failed", "{batch}", "Failed batches of a queue that are kept.", static queue => queue.Failed),
        ];
    }

    public void CountDrop(string provider, int queue) =>
        _dropped.Add(1, new("doozer.stream.provider", provider), new("doozer.stream.queue", queue));

    public override void Dispose()
    {
        _meter.Dispose();
        base.Dispose();
    }

    /// <summary>Reads the backlog of each provider. One that cannot be read reports no values, instead of stale ones.</summary>
    public async Task SampleAsync(CancellationToken cancellationToken)
    {
        foreach (var store in StreamRegistration.GetStores(_services))
        {
            try
            {
                _samples[store] = await BacklogReader.ReadAsync(store, cancellationToken).ConfigureAwait(false);
            }
            catch (Exception exception) when (exception is not (OperationCanceledException or OutOfMemoryException))
            {
                // The readers warn of the same outage. An unhandled exception would stop the host.
                _samples.TryRemove(store, out _);
                LogUnknown(_logger, exception, store.Provider);
            }
        }
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var timer = new PeriodicTimer(Interval);
        while (await timer.WaitForNextTickAsync(stoppingToken).ConfigureAwait(false))
        {
            if (_gauges.Any(static gauge => gauge.Enabled))
            {
                await SampleAsync(stoppingToken).ConfigureAwait(false);
            }
            else
            {
                _samples.Clear();
            }
        }
    }

    // A delayed batch counts from its due time, so that an alert on the age also finds one that no silo moves.
    private static double MeasureAge(StreamTotals queue) =>
        Math.Max(queue.Age.TotalSeconds, queue.DueFor.GetValueOrDefault().TotalSeconds);

    private ObservableGauge<double> CreateGauge(string name, string unit, string description, Func<StreamTotals, double> read) =>
        _meter.CreateObservableGauge(name, () => Observe(read), unit, description);

    private IEnumerable<Measurement<double>> Observe(Func<StreamTotals, double> read)
    {
        foreach (var (store, queues) in _samples)
        {
            for (var queue = 0; queue < queues.Length; queue++)
            {
                yield return new(
                    read(queues[queue]), new("doozer.stream.provider", store.Provider), new("doozer.stream.queue", queue));
            }
        }
    }

    [LoggerMessage(1, LogLevel.Debug,
        "The backlog of the stream provider '{Provider}' was not read, so its gauges have no values")]
    private static partial void LogUnknown(ILogger logger, Exception exception, string provider);
}
