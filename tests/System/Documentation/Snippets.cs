using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Configuration;

namespace Orleans.Doozer.SystemTests.Documentation;

/// <summary>Code samples of the manual that need packages which the sample applications do not reference.</summary>
internal static class Snippets
{
    public static void UseProviders(ISiloBuilder silo, string cluster)
    {
        silo.Configure<ClusterOptions>(ids => (ids.ClusterId, ids.ServiceId) = ("blue", "shop"))
            .UseDoozer(cluster)                         // membership, reminders and stream subscriptions
            .AddDoozerGrainStorage("readers", cluster); // small grain state
    }

    public static void UseClustering(ISiloBuilder silo)
    {
        string[] silos = ["10.0.0.1:23046", "10.0.0.2:23046", "10.0.0.3:23046"];
        silo.UseDoozerClustering(listen: "10.0.0.2:23046", silos);
    }

    public static async Task BackUpAsync(IHost app, Stream destination)
    {
        await app.Services.GetRequiredService<DoozerBackup>().WriteAsync(destination);
    }
}
