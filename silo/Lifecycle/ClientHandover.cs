namespace Doozer.Silo;

/// <summary>
/// Connects the <see cref="ClientListener"/> to a silo. As the silo's last hosted service, it admits clients only after the
/// stores have started, and drains them before the stores stop.
/// </summary>
internal sealed class ClientHandover(ClientListener clients, StartupReporter reporter, IServiceProvider silo)
    : IHostedService, IAsyncDisposable
{
    /// <inheritdoc/>
    public async Task StartAsync(CancellationToken cancellationToken)
    {
        await reporter.DisposeAsync();
        await clients.ServeAsync(reporter.Startup, silo, cancellationToken);
    }

    /// <inheritdoc/>
    public Task StopAsync(CancellationToken cancellationToken) => clients.StopAsync(cancellationToken);

    /// <summary>Closes the port. A host that fails to start is disposed without being stopped.</summary>
    public async ValueTask DisposeAsync()
    {
        await reporter.DisposeAsync();
        await clients.DisposeAsync();
    }
}
