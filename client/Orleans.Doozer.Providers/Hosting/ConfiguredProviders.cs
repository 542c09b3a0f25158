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

/// <summary>
/// Configures membership for <c>Orleans:Clustering:ProviderType=Doozer</c>. If no cluster is named, it delegates to
/// Orleans.Doozer.Clustering, which replicates a membership register among the application's own silos.
/// </summary>
internal sealed class MembershipProvider : IProviderBuilder<ISiloBuilder>
{
    private const string Register = "Orleans.Doozer.Hosting.DoozerClusteringProviderBuilder, Orleans.Doozer.Clustering";

    public void Configure(ISiloBuilder builder, string? name, IConfigurationSection configurationSection)
    {
        var section = new ClusteringSection(configurationSection);
        if (section.ReadConnectionString(builder.Configuration) is { } cluster)
        {
            builder.UseDoozerMembership(cluster);
            return;
        }

        // Both packages register a provider with this name, and Orleans may choose either one.
        var type = Type.GetType(Register) ?? throw section.CreateError(
            "no cluster is configured. Set ConnectionName to the name of its connection string, or add the package "
                + "Orleans.Doozer.Clustering to replicate the membership table among the silos.");
        ((IProviderBuilder<ISiloBuilder>)Activator.CreateInstance(type)!).Configure(builder, name, configurationSection);
    }
}

/// <summary>Configures reminders for <c>Orleans:Reminders:ProviderType=Doozer</c>.</summary>
internal sealed class ReminderProvider : IProviderBuilder<ISiloBuilder>
{
    private const string Store = nameof(DoozerReminderOptions.Store);

    public void Configure(ISiloBuilder builder, string? name, IConfigurationSection configurationSection)
    {
        var section = ProviderSection.Open(configurationSection, Store);
        if (section.ReadCluster(builder.Configuration) is { } cluster)
        {
            builder.UseDoozerReminderService(cluster);
        }
        else
        {
            builder.UseDoozerReminderService();
        }

        if (section.ReadName(Store) is { } store)
        {
            builder.Configure<DoozerReminderOptions>(options => options.Store = store);
        }
    }
}

/// <summary>Configures grain storage for <c>Orleans:GrainStorage:NAME:ProviderType=Doozer</c>.</summary>
internal sealed class GrainStorageProvider : IProviderBuilder<ISiloBuilder>
{
    private const string Store = nameof(DoozerGrainStorageOptions.Store);
    private const string Compress = nameof(DoozerGrainStorageOptions.Compress);
    private const string Encrypt = nameof(DoozerGrainStorageOptions.Encrypt);
    private const string SerializerKey = "SerializerKey";

    public void Configure(ISiloBuilder builder, string? name, IConfigurationSection configurationSection)
    {
        var section = ProviderSection.Open(configurationSection, Store, Compress, Encrypt, SerializerKey);
        if (section.ReadCluster(builder.Configuration) is { } cluster)
        {
            builder.AddDoozerGrainStorage(name!, cluster);
        }
        else
        {
            builder.AddDoozerGrainStorage(name!);
        }

        var storage = builder.Services.AddOptions<DoozerGrainStorageOptions>(name);
        if (section.ReadName(Store) is { } store)
        {
            storage.Configure(options => options.Store = store);
        }

        if (section.ReadFlag(Compress) is { } compress)
        {
            storage.Configure(options => options.Compress = compress);
        }

        if (section.ReadFlag(Encrypt) is { } encrypt)
        {
            storage.Configure(options => options.Encrypt = encrypt);
        }

        if (section.ReadName(SerializerKey) is { } key)
        {
            storage.Configure<IServiceProvider>((options, services) =>
                options.GrainStorageSerializer = services.GetRequiredKeyedService<IGrainStorageSerializer>(key));
        }
    }
}
