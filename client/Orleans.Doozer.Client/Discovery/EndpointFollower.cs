using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Orleans.Doozer;

/// <summary>Learns the addresses of all services from the start on: the first call of one may come while the cluster is away.</summary>
internal sealed class EndpointFollower(IServiceProvider services) : IHostedService
{
    public Task StartAsync(CancellationToken cancellationToken)
    {
        // Defaults that several applications share may add discovery to one that has no client, and calls nobody.
        if (services.GetService<IDoozer>() is not null)
        {
            _ = services.GetRequiredService<KnownEndpoints>().KnownAsync();
        }

        return Task.CompletedTask;
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
