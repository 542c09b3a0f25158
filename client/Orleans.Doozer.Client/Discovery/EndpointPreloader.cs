using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Orleans.Doozer;

/// <summary>Loads all service addresses at startup, because the first call to a service may happen during an outage.</summary>
internal sealed class EndpointPreloader(IServiceProvider services) : IHostedService, IClusterWorker
{
    public Task StartAsync(CancellationToken cancellationToken)
    {
        // Shared service defaults may add discovery to an application that has no client and calls no service.
        if (services.GetService<IDoozer>() is not null)
        {
            _ = services.GetRequiredService<KnownEndpoints>().EnsureLoadedAsync();
        }

        return Task.CompletedTask;
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task<string?> FindProblemAsync(CancellationToken cancellationToken) => Task.FromResult(
        services.GetRequiredService<KnownEndpoints>().Error is { } error ? $"services cannot be discovered: {error}" : null);
}
