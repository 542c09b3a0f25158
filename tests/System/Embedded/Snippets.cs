using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using OpenTelemetry;

namespace Orleans.Doozer.SystemTests.Embedded;

/// <summary>Code samples of the README and the embedding guide, kept here so that they compile.</summary>
internal static class Snippets
{
    public static void HostTheStore(IHostApplicationBuilder builder)
    {
        // In a silo: host the store. Grains inject IDoozer or GrainDoozer.
        builder.UseOrleans(silo => silo.UseEmbeddedDoozer());
    }

    public static void UseIndividualCalls(ISiloBuilder silo, string secret)
    {
        string[] silos = ["10.0.0.1:23046", "10.0.0.2:23046", "10.0.0.3:23046"];
        silo.ConfigureEndpoints(IPAddress.Parse("10.0.0.1"), siloPort: 18046, gatewayPort: 28046)
            .UseDoozerClustering(listen: "10.0.0.1:23046", silos, directory: null, secret)
            .AddDoozer(store => store.DataDirectory = "/var/lib/orders/doozer")
            .AddDoozerEndpoints(endpoints => endpoints.Listen = "10.0.0.1:8046")
            .AddDoozerGrainStorageAsDefault()
            .AddDoozerGrainStorage("PubSubStore")
            .UseDoozerReminderService();
        silo.Services.AddDoozerClient();
        silo.Services.AddHealthChecks().AddDoozerNode();
    }

    public static void ExportTelemetry(IHostApplicationBuilder builder)
    {
        builder.Services.AddOpenTelemetry()
            .WithMetrics(metrics => metrics.AddMeter("Orleans.Doozer*"))
            .WithTracing(tracing => tracing.AddSource("Orleans.Doozer.Client"))
            .UseOtlpExporter();
    }

    public static void AddStore(ISiloBuilder silo)
    {
        silo.Configure<DoozerOptions>(store => store.Stores.Add("prices"));
        silo.Services.AddKeyedSingleton(
            "prices", (services, _) => services.GetRequiredService<IClusterClient>().GetDoozer("prices"));
    }
}
