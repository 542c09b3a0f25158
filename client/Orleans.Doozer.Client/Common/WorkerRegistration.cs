using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;

namespace Orleans.Doozer;

/// <summary>Registers the hosted services that use the cluster.</summary>
internal static class WorkerRegistration
{
    /// <summary>Adds a hosted service that uses the cluster, unless this process only generates an OpenAPI document.</summary>
    public static IServiceCollection AddWorker(
        this IServiceCollection services, Func<IServiceProvider, IHostedService> create, string? program = null)
    {
        if (OpenApiBuildDetector.IsGenerator(program ?? OpenApiBuildDetector.EntryAssemblyName))
        {
            return services;
        }

        services.TryAddSingleton(provider => new WorkerShutdown(provider));
        return services.AddSingleton(provider => provider.GetRequiredService<WorkerShutdown>().Add(create(provider)));
    }
}
