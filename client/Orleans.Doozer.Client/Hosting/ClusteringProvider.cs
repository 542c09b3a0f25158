using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Doozer;
using Orleans.Doozer.Hosting;
using Orleans.Providers;

[assembly: RegisterProvider("Doozer", "Clustering", "Client", typeof(ClusteringProvider))]

namespace Orleans.Doozer;

/// <summary>Clustering by configuration: <c>Orleans:Clustering:ProviderType=Doozer</c>.</summary>
internal sealed class ClusteringProvider : IProviderBuilder<IClientBuilder>
{
    public void Configure(IClientBuilder builder, string? name, IConfigurationSection configurationSection)
    {
        var section = new ClusteringSection(configurationSection);
        if (section.ReadConnectionString(builder.Configuration) is { } cluster)
        {
            builder.Services.AddDoozerMembership(cluster);
            return;
        }

        var addresses = section.ReadAddresses();
        if (addresses.Count == 0)
        {
            throw section.CreateError("no address is set: specify the cluster's membership registers in Attach, a ConnectionString "
                + "doozer:?ca=host:port, or the ConnectionName of a cluster of doozerd.");
        }

        var clusterName = section.ClusterName ?? builder.Configuration["Orleans:ClusterId"] ?? "local";
        builder.UseDoozerClustering(addresses, clusterName, section.ReadIdentity());
    }
}
