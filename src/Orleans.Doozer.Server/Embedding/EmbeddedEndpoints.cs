using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Doozer.Clustering;
using Orleans.Doozer.Runtime;
using Orleans.Doozer.Runtime.Node;
using Orleans.Doozer.Viewer;

namespace Orleans.Doozer.Server;

/// <summary>Runs the web UI for the lifetime of an application's silo, and writes the node's notices to its log.</summary>
internal sealed partial class EmbeddedEndpoints(
    NodeSettings settings, ViewerNode viewer, NodeFault fault, IOptions<DoozerEndpointOptions> options, ILoggerFactory loggers,
    ILogger<EmbeddedEndpoints> logger) : ILifecycleParticipant<ISiloLifecycle>, IAsyncDisposable
{
    private WebUi? _web;

    public static NodeHost CreateHost(
        DoozerEndpointOptions options, ILoggerFactory loggers, ReplacementSettings? replacement = null)
    {
        var log = loggers.CreateLogger<EmbeddedEndpoints>();
        return new(logging => ForwardingLoggerProvider.Add(logging, loggers), notice => LogWarning(log, notice))
        {
            Replacement = replacement,
            CreateListenError = failure => EmbeddedSettings.CannotListen(options, nameof(options.Listen), failure),
        };
    }

    public void Participate(ISiloLifecycle lifecycle)
    {
        fault.Reported += LogConflict;
        lifecycle.Subscribe(nameof(WebUi), NodeStages.Listeners, OpenAsync, _ => DisposeAsync().AsTask());
        lifecycle.Subscribe(nameof(EmbeddedEndpoints), NodeStages.Announcement, Announce);
    }

    /// <summary>Closes the web UI. A host that fails to start is disposed without being stopped.</summary>
    public ValueTask DisposeAsync() => Interlocked.Exchange(ref _web, null)?.DisposeAsync() ?? ValueTask.CompletedTask;

    private async Task OpenAsync(CancellationToken cancellationToken)
    {
        foreach (var warning in SecurityWarnings.Of(settings, TimeProvider.System))
        {
            LogWarning(logger, warning);
        }

        if (settings.Web is not { } web)
        {
            return;
        }

        try
        {
            _web = await WebUi.StartAsync(settings, web, viewer, logging => ForwardingLoggerProvider.Add(logging, loggers));
            LogOpened(_web.Notice);
        }
        catch (IOException exception)
        {
            throw EmbeddedSettings.CannotListen(
                options.Value, nameof(options.Value.Web), $"the web UI cannot start: {exception.Message}");
        }
    }

    private Task Announce(CancellationToken cancellationToken)
    {
        if (settings.Listen is { } listen)
        {
            LogListening(listen);
        }

        return Task.CompletedTask;
    }

    private void LogConflict(Exception reason)
    {
        if (reason is RegisterConfigurationException)
        {
            LogStopping(reason.Message);
        }
    }

    [LoggerMessage(1, LogLevel.Warning, "{Notice}")]
    private static partial void LogWarning(ILogger logger, string notice);

    [LoggerMessage(2, LogLevel.Information, "Doozer: {Notice}")]
    private partial void LogOpened(string notice);

    [LoggerMessage(3, LogLevel.Information, "Doozer: the client port is at {Address}")]
    private partial void LogListening(System.Net.IPEndPoint address);

    [LoggerMessage(4, LogLevel.Critical, "Stopping the application. {Reason}")]
    private partial void LogStopping(string reason);
}
