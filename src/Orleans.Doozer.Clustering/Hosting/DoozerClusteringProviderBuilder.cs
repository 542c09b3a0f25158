using System.Security.Cryptography;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Doozer.Clustering;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.Hosting;
using Orleans.Providers;

[assembly: RegisterProvider("Doozer", "Clustering", "Silo", typeof(DoozerClusteringProviderBuilder))]

namespace Orleans.Doozer.Hosting;

/// <summary>
/// Configures a silo's clustering from <c>Orleans:Clustering:ProviderType=Doozer</c>. The provider for clients is in
/// Orleans.Doozer.Client.
/// </summary>
internal sealed class DoozerClusteringProviderBuilder : IProviderBuilder<ISiloBuilder>
{
    private const string Membership = "Orleans.Doozer.MembershipProvider, Orleans.Doozer.Providers";

    public void Configure(ISiloBuilder builder, string? name, IConfigurationSection configurationSection)
    {
        // Configuration errors are reported while the host is built. The directory is opened only when the silo is created.
        var section = new ClusteringSection(configurationSection);
        if (section.ReadConnectionString(builder.Configuration) is not null)
        {
            // Both packages register a provider with this name, and Orleans may pick either.
            var type = Type.GetType(Membership) ?? throw section.CreateError(
                "storing membership in a doozerd cluster requires the package Orleans.Doozer.Providers: add it.");
            ((IProviderBuilder<ISiloBuilder>)Activator.CreateInstance(type)!).Configure(builder, name, configurationSection);
            return;
        }

        var listen = section.ReadListen();
        var advertise = section.Advertise;
        var attach = section.ReadAddresses();
        var data = section.Data;
        var acceptors = section.Acceptors;
        var identity = section.ReadIdentity();
        builder.UseDoozerClustering(options =>
        {
            options.ListenEndpoint = listen;
            options.AdvertisedAddress = advertise;
            options.Identity = identity;
            options.ClusterName = section.ClusterName ?? builder.Configuration["Orleans:ClusterId"] ?? options.ClusterName;
            options.ExplicitAcceptors = acceptors ?? options.ExplicitAcceptors;
            options.CreateCluster = _ => Task.FromResult(NewClusterId());
            foreach (var address in attach)
            {
                options.Attach.Add(address);
            }
        });
        WarnOfIgnoredList(builder, configurationSection.GetSection("Attach"));
        if (data is null)
        {
            builder.Services.AddOptions<DoozerClusteringOptions>().Configure<IServiceProvider>((options, services) =>
            {
                var records = services.GetService<INodeRecords>();
                options.Self = records is null
                    ? NodeId.FromRandom(RandomNumberGenerator.GetBytes(10))
                    : NodeId.Parse(records.Node);
                options.Storage = records is { IsDurable: true } ? new RecordedVotes(records) : options.Storage;
            });
        }
        else
        {
            builder.Services.AddSingleton(_ => Open(data, section));
            builder.Services.AddOptions<DoozerClusteringOptions>().Configure<SqliteRegisterStorage>((options, storage) =>
            {
                options.Self = storage.Node;
                options.Storage = storage;
            });
        }

        // Only a bootstrap node creates a cluster id. Other silos learn it from their stored votes or from the node they join.
        builder.Services.PostConfigure<DoozerClusteringOptions>(options =>
        {
            if (options.Attach.Count == 0 && options.Storage.Load() is not { ClusterId.Length: > 0 })
            {
                options.ClusterId ??= NewClusterId();
            }
        });
    }

    private static void WarnOfIgnoredList(ISiloBuilder builder, IConfigurationSection attach)
    {
        var list = new ListSetting(attach);
        if (list.HasConflict && !list.IsArrayLast(builder.Configuration))
        {
            HostSettings.For<DoozerClusteringOptions>(builder.Services).Configure<HostSettings>((_, host) => host.Warn(
                attach.Path, $"The text in {attach.Path} is not read, because another source sets an array. Use one form."));
        }
    }

    private static string NewClusterId() => Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(16));

    private static SqliteRegisterStorage Open(string data, ClusteringSection section)
    {
        try
        {
            return SqliteRegisterStorage.Open(data);
        }
        catch (RegisterConfigurationException exception)
        {
            throw section.CreateError(exception.Message);
        }
    }
}
