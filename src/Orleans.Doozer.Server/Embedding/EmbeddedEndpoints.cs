using System.Net.Sockets;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Orleans.Doozer.Clustering;
using Orleans.Doozer.Runtime.Node;
using Orleans.Doozer.Viewer;

namespace Orleans.Doozer.Server;

/// <summary>
/// Opens and closes the ports of an embedded silo. They report what the silo waits for while it starts, admit clients once its
/// stores are active, and drain the clients before the stores stop.
/// </summary>
internal sealed partial class EmbeddedEndpoints(
    NodeSettings settings, ViewerNode viewer, IServiceProvider silo, ILoggerFactory loggers, ILogger<EmbeddedEndpoints> logger)
    : ILifecycleParticipant<ISiloLifecycle>, IAsyncDisposable
{
    private readonly ClientListener _clients = new(settings, logging => ForwardingLoggerProvider.Add(logging, loggers));
    private StartupReporter? _reporter;
    private WebUi? _web;

    public void Participate(ISiloLifecycle lifecycle)
    {
        lifecycle.Subscribe(nameof(EmbeddedEndpoints), ServiceLifecycleStage.First, OpenAsync, _ => DisposeAsync().AsTask());
        lifecycle.Subscribe(nameof(ClientListener), EmbeddedState.ServingStage, ServeAsync, _clients.StopAsync);
    }

    /// <summary>Closes the ports. A host that fails to start is disposed without being stopped.</summary>
    public async ValueTask DisposeAsync()
    {
        if (_reporter is not null)
        {
            await _reporter.DisposeAsync();
        }

        await _clients.DisposeAsync();
        if (Interlocked.Exchange(ref _web, null) is { } web)
        {
            await web.DisposeAsync();
        }
    }

    private async Task OpenAsync(CancellationToken cancellationToken)
    {
        foreach (var warning in SecurityWarnings.Of(settings, TimeProvider.System))
        {
            LogWarning(warning);
        }

        var journal = silo.GetRequiredService<NodeJournal>();
        var startup = StartupReporter.CreateStartupState(
            settings, silo.GetRequiredService<NodeIdentity>(), () => journal.Journal.IsFull, "the node is starting");
        _reporter = new(settings, startup, _clients, viewer, TimeProvider.System, LogWarning, silo.GetService<RegisterNode>());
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
            throw EmbeddedSettings.Invalid($"the web UI cannot start: {exception.Message}. Choose another address for Web.");
        }
    }

    private async Task ServeAsync(CancellationToken cancellationToken)
    {
        await _reporter!.DisposeAsync();
        try
        {
            await _clients.ServeAsync(_reporter.Startup, silo, cancellationToken);
        }
        catch (Exception exception) when (exception is IOException or SocketException)
        {
            var cause = exception.GetBaseException().Message;
            throw EmbeddedSettings.Invalid($"cannot listen on {settings.Listen}: {cause}. Choose another address for Listen.");
        }

        if (settings.Listen is { } listen)
        {
            LogListening(listen);
        }
    }

    [LoggerMessage(1, LogLevel.Warning, "{Notice}")]
    private partial void LogWarning(string notice);

    [LoggerMessage(2, LogLevel.Information, "Doozer: {Notice}")]
    private partial void LogOpened(string notice);

    [LoggerMessage(3, LogLevel.Information, "Doozer: the client port is at {Address}")]
    private partial void LogListening(System.Net.IPEndPoint address);
}
