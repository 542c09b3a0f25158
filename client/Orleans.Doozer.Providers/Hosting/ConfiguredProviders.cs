using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Doozer;
using Orleans.Doozer.Hosting;
using Orleans.Providers;
using Orleans.Storage;

[assembly: RegisterProvider("Doozer", "Clustering", "Silo", typeof(MembershipProvider))]
[assembly: RegisterProvider("Doozer", "Reminders", "Silo", typeof(ReminderProvider))]
[assembly: RegisterProvider("Doozer", "GrainStorage", "Silo", typeof(GrainStorageProvider))]

namespace Orleans.Doozer;

/// <summary>Membership by configuration: <c>Orleans:Clustering:ProviderType=Doozer</c>. Without the name of a service it means the register between an application's own
/// silos, which another package has.</summary>
internal sealed class MembershipProvider : IProviderBuilder<ISiloBuilder>
{
    private const string Register = "Orleans.Doozer.Hosting.DoozerClusteringProviderBuilder, Orleans.Doozer.Clustering";

    public void Configure(ISiloBuilder builder, string? name, IConfigurationSection configurationSection)
    {
        var section = new ClusteringSection(configurationSection);
        if (section.ReadService(builder.Configuration) is { } cluster)
        {
            builder.UseDoozerMembership(cluster);
            return;
        }

        // Both packages have a provider of this name, and Orleans takes either.
        var type = Type.GetType(Register) ?? throw section.Wrong(
            "no cluster is configured. Set ConnectionName to the name of its connection string, or add the package "
                + "Orleans.Doozer.Clustering to replicate the membership table among the silos.");
        ((IProviderBuilder<ISiloBuilder>)Activator.CreateInstance(type)!).Configure(builder, name, configurationSection);
    }
}

/// <summary>Reminders by configuration: <c>Orleans:Reminders:ProviderType=Doozer</c>.</summary>
internal sealed class ReminderProvider : IProviderBuilder<ISiloBuilder>
{
    public void Configure(ISiloBuilder builder, string? name, IConfigurationSection configurationSection) =>
        builder.UseDoozerReminderService(ReadCluster(builder, configurationSection));

    /// <summary>The cluster by its connection string or the name of that.</summary>
    public static string ReadCluster(ISiloBuilder builder, IConfigurationSection configurationSection)
    {
        var section = new ClusteringSection(configurationSection);
        return section.ReadService(builder.Configuration)
            ?? (configurationSection["ConnectionString"] is { Length: > 0 } uri ? uri
                : throw section.Wrong(
                    "no cluster is configured. Set ConnectionName to the name of its connection string, "
                        + "or ConnectionString to a URI such as doozer:?ca=host:8046."));
    }
}

/// <summary>Grain storage by configuration: <c>Orleans:GrainStorage:NAME:ProviderType=Doozer</c>.</summary>
internal sealed class GrainStorageProvider : IProviderBuilder<ISiloBuilder>
{
    public void Configure(ISiloBuilder builder, string? name, IConfigurationSection configurationSection)
    {
        builder.AddDoozerGrainStorage(name!, ReminderProvider.ReadCluster(builder, configurationSection));
        if (configurationSection["SerializerKey"] is { Length: > 0 } key)
        {
            builder.Services.AddOptions<DoozerGrainStorageOptions>(name)
                .Configure<IServiceProvider>((options, services) => options.GrainStorageSerializer = services.GetRequiredKeyedService<IGrainStorageSerializer>(key));
        }
    }
}
