using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Orleans.Doozer;

/// <summary>Follows the host of the application's own Orleans client or silo, through which the store is called.</summary>
internal sealed class OwnHostService(IServiceProvider services) : IHostedLifecycleService
{
    private volatile bool _hasBegun;

    /// <summary>Whether the application has begun to start it.</summary>
    public bool HasBegun => _hasBegun;

    public Task StartingAsync(CancellationToken cancellationToken)
    {
        _hasBegun = true;
        return Task.CompletedTask;
    }

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>Ends the client's lease, once nothing needs it any more, before Orleans stops. The services are disposed of after that, and calls would then fail with dozens of warnings.</summary>
    public Task StopAsync(CancellationToken cancellationToken) =>
        (services.GetService<IDoozer>() as DoozerClient)?.EndIdleLeaseAsync().WaitAsync(cancellationToken) ?? Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
