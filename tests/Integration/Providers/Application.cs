using System.Net;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans.Configuration;
using Orleans.Doozer.Integration.Tests;

namespace Orleans.Doozer.Providers.Tests;

/// <summary>Starts the silos of an application that uses the cluster.</summary>
internal static class Application
{
    /// <summary>
    /// The cluster URI that an application passes. The test client is substituted for it, because the node runs in this process.
    /// </summary>
    public static string Cluster => UnreachableCluster.Uri;

    /// <summary>Starts one silo of the application.</summary>
    public static async Task<IHost> StartSiloAsync(
        IDoozer doozer, string name, Action<ISiloBuilder> configure, params (string Key, string Value)[] configuration)
    {
        var ports = TestPorts.Take(2);
        var builder = Host.CreateApplicationBuilder();
        builder.Logging.ClearProviders();
        builder.Services.AddSingleton(doozer);
        builder.Configuration.AddInMemoryCollection(
            configuration.Select(pair => KeyValuePair.Create<string, string?>(pair.Key, pair.Value)));
        builder.UseOrleans(silo =>
        {
            silo.ConfigureEndpoints(IPAddress.Loopback, ports[0], ports[1]);
            silo.Configure<ClusterOptions>(cluster => (cluster.ClusterId, cluster.ServiceId) = (name, name));
            silo.Configure<ReminderOptions>(reminders => reminders.MinimumReminderPeriod = TimeSpan.Zero);
            configure(silo);
        });
        var host = builder.Build();
        await host.StartAsync();
        return host;
    }
}
