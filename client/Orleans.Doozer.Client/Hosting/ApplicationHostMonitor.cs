using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Orleans.Doozer;

/// <summary>Tracks the lifecycle of the host whose Orleans client or silo carries the calls to the store.</summary>
internal sealed class ApplicationHostMonitor(IServiceProvider services, StopReporter stopReporter) : IHostedLifecycleService
{
    private volatile bool _hasStartBegun;

    /// <summary>Gets whether the host has begun to start.</summary>
    public bool HasStartBegun => _hasStartBegun;

    public Task StartingAsync(CancellationToken cancellationToken)
    {
        _hasStartBegun = true;
        cancellationToken.Register(services.GetRequiredService<StoreStartup>().Cancel);
        services.GetService<IHostApplicationLifetime>()?.ApplicationStopping.Register(stopReporter.Begin);
        return Task.CompletedTask;
    }

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppingAsync(CancellationToken cancellationToken)
    {
        // An application's callback of ApplicationStopping can block for seconds before Doozer's runs.
        stopReporter.Begin();
        return Task.CompletedTask;
    }

    /// <summary>
    /// Revokes the client's lease, if it is unused, before Orleans stops. Services are disposed only after that, when the calls
    /// would fail with dozens of warnings.
    /// </summary>
    public Task StopAsync(CancellationToken cancellationToken)
    {
        DoozerClient? client;
        try
        {
            client = services.GetService<IDoozer>() as DoozerClient;
        }
        catch (ObjectDisposedException)
        {
            // WebApplicationFactory and the application both stop the host. The first stop has already revoked the lease.
            return Task.CompletedTask;
        }

        return client?.EndIdleLeaseAsync().WaitAsync(cancellationToken) ?? Task.CompletedTask;
    }

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
