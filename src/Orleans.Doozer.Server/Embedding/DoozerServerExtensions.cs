using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Options;
using Orleans.Doozer;
using Orleans.Doozer.Clustering;
using Orleans.Doozer.Operations.Health;
using Orleans.Doozer.Runtime.Node;
using Orleans.Doozer.Server;
using Orleans.Doozer.Viewer;
using Orleans.Doozer.Viewer.Health;

namespace Orleans.Hosting;

/// <summary>Gives a silo that calls <c>AddDoozer()</c> the ports and health checks of <c>doozerd</c>.</summary>
public static class DoozerServerExtensions
{
    /// <summary>Adds the client port and the web UI, for all stores of the silo. Each opens only if it gets an address.</summary>
    /// <remarks>With <c>UseDoozerClustering</c>, the silo also stops the application when it finds that a restore or a recovery
    /// has replaced its cluster.</remarks>
    /// <exception cref="OrleansConfigurationException">Thrown at silo startup if an option is invalid.</exception>
    public static ISiloBuilder AddDoozerEndpoints(this ISiloBuilder builder, Action<DoozerEndpointOptions> configure)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentNullException.ThrowIfNull(configure);
        var services = AddNodeState(builder.Services).Configure(configure);
        DeferredLoggers.AddTo(services);
        services.TryAddSingleton(EmbeddedStartup.CreatePlan);
        services.TryAddSingleton<NodeIdentity.Opener>(silo => store => EmbeddedStartup.OpenDirectory(silo, store));
        StartupSignals.AddTo(services);
        NodeRun.AddTo(services);
        services.AddOptions<DoozerClusteringOptions>().Configure<IOptions<DoozerEndpointOptions>>(
            (clustering, endpoints) => clustering.AcceptsInsecure = endpoints.Value.Insecure);

        // These options yield the silo's name, which a logger may read. They cannot use EndpointOptions, which need a logger.
        services.AddOptions<DoozerOptions>().PostConfigure<IOptions<DoozerEndpointOptions>>((store, endpoints) =>
        {
            store.NodeFiles[NodeFileNames.Embedded] = "";
            if (EmbeddedSettings.FindPublishedAddress(endpoints.Value, silo: null) is { } known)
            {
                store.Address = known;
            }

            store.EndpointsChooseAddress = true;
        });
        return builder;
    }

    /// <summary>
    /// Adds this node's own checks, for all its stores: <c>doozer-live</c> with the tag <c>live</c> runs those of
    /// <c>/livez</c>, and <c>doozer-ready</c> with the tag <c>ready</c> those of <c>/readyz</c>. They need no open port.
    /// </summary>
    public static IHealthChecksBuilder AddDoozerNode(this IHealthChecksBuilder builder)
    {
        ArgumentNullException.ThrowIfNull(builder);
        AddNodeState(builder.Services).TryAddSingleton(provider => new LocalNode(
            provider.GetRequiredService<ViewerNode>(),
            new DoozerViewerOptions { Cluster = provider.GetRequiredService<NodeSettings>().Identity },
            TimeProvider.System));
        HealthCheckRegistration[] checks = [Check("live", HealthCheck.LiveRoute), Check("ready", HealthCheck.ReadyRoute)];
        foreach (var check in checks)
        {
            builder.Add(check).Services.AddSingleton(new ClusterHealthCheck(check.Name));
        }

        return builder;

        static HealthCheckRegistration Check(string tag, string route) => new(
            $"doozer-{tag}",
            provider => new NodeHealthCheck(
                route, provider.GetRequiredService<ViewerNode>(), provider.GetRequiredService<LocalNode>()),
            failureStatus: null,
            [tag]);
    }

    private static IServiceCollection AddNodeState(IServiceCollection services)
    {
        services.TryAddSingleton(ReadSettings);
        ServingState.AddTo(services);
        return services;
    }

    private static NodeSettings ReadSettings(IServiceProvider provider)
    {
        if (provider.GetService<NodeIdentity>() is null)
        {
            throw new OrleansConfigurationException(
                "AddDoozerEndpoints and AddDoozerNode need a store in this process. Call AddDoozer() on the silo builder.");
        }

        var store = provider.GetRequiredService<IOptions<DoozerOptions>>().Value;
        var silo = provider.GetRequiredService<ILocalSiloDetails>().SiloAddress.Endpoint;
        var endpoints = provider.GetRequiredService<IOptions<DoozerEndpointOptions>>().Value;
        store.SiloEndpoint ??= silo.ToString();
        store.OrleansClusterId = provider.GetRequiredService<ILocalSiloDetails>().ClusterId;
        if (store.EndpointsChooseAddress && EmbeddedSettings.FindPublishedAddress(endpoints, silo.Address) is { } published)
        {
            store.Address = published;
        }

        return EmbeddedSettings.Read(endpoints, store, provider.GetService<RegisterNode>()?.Identity, PortProtection.Of(provider));
    }
}
