using System.Collections.Concurrent;
using System.Diagnostics.Tracing;
using System.Globalization;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Orleans.Doozer.Viewer;

/// <summary>Writes to the log what the exporter of metrics complains of, each kind once. By itself it tells nobody that a collector is away or an address wrong.</summary>
internal sealed partial class CollectorReport(ILogger<CollectorReport> logger) : IHostedService, IDisposable
{
    private Listener? _listener;

    public Task StartAsync(CancellationToken cancellationToken)
    {
        _listener = new Listener(message => NotExported(logger, message));
        return Task.CompletedTask;
    }

    public Task StopAsync(CancellationToken cancellationToken)
    {
        Dispose();
        return Task.CompletedTask;
    }

    public void Dispose() => _listener?.Dispose();

    [LoggerMessage(1, LogLevel.Warning, "Cannot export metrics to the collector (logged once per kind of error): {Problem}")]
    private static partial void NotExported(ILogger logger, string problem);

    private sealed class Listener(Action<string> tell) : EventListener
    {
        private const string Exporter = "OpenTelemetry-Exporter-OpenTelemetryProtocol";
        private readonly ConcurrentDictionary<int, bool> _told = new();

        protected override void OnEventSourceCreated(EventSource eventSource)
        {
            if (eventSource.Name == Exporter)
            {
                EnableEvents(eventSource, EventLevel.Warning);
            }
        }

        protected override void OnEventWritten(EventWrittenEventArgs eventData)
        {
            if (eventData.EventSource.Name == Exporter && _told.TryAdd(eventData.EventId, true))
            {
                var text = string.Format(CultureInfo.InvariantCulture, eventData.Message ?? eventData.EventName ?? "", [.. eventData.Payload ?? []]);
                tell(text.Split('\n')[0].Trim());
            }
        }
    }
}
