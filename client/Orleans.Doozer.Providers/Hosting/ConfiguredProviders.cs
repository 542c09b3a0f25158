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
    public void Configure(ISiloBuilder builder, string? name, IConfigurationSection configurationSection)
    {
        if (ReadCluster(builder, configurationSection) is { } cluster)
        {
            builder.UseDoozerReminderService(cluster);
        }
        else
        {
            builder.UseDoozerReminderService();
        }

        if (configurationSection[nameof(DoozerReminderOptions.Store)] is { Length: > 0 } store)
        {
            builder.Configure<DoozerReminderOptions>(options => options.Store = store);
        }
    }

    /// <summary>Reads the cluster's URI from a named connection string, or else from <c>ConnectionString</c>.</summary>
    /// <returns>Null if the section has no such setting, which selects the application's own client.</returns>
    public static string? ReadCluster(ISiloBuilder builder, IConfigurationSection configurationSection)
    {
        var section = new ClusteringSection(configurationSection);
        var uri = section.ReadConnectionString(builder.Configuration) ?? configurationSection["ConnectionString"];
        if (!string.IsNullOrEmpty(uri))
        {
            return uri;
        }

        // An empty setting is usually an unset variable of a deployment, which must not send the data to another cluster.
        if ((uri ?? configurationSection["ConnectionName"] ?? configurationSection["ServiceKey"]) is not null)
        {
            throw section.CreateError(
                "no cluster is configured. Set ConnectionName to the name of its connection string, or ConnectionString to a URI "
                    + "such as doozer:?ca=host:8046. For an embedded store, remove the empty setting.");
        }

        return null;
    }
}

/// <summary>Configures grain storage for <c>Orleans:GrainStorage:NAME:ProviderType=Doozer</c>.</summary>
internal sealed class GrainStorageProvider : IProviderBuilder<ISiloBuilder>
{
    public void Configure(ISiloBuilder builder, string? name, IConfigurationSection configurationSection)
    {
        if (ReminderProvider.ReadCluster(builder, configurationSection) is { } cluster)
        {
            builder.AddDoozerGrainStorage(name!, cluster);
        }
        else
        {
            builder.AddDoozerGrainStorage(name!);
        }

        if (configurationSection[nameof(DoozerGrainStorageOptions.Store)] is { Length: > 0 } store)
        {
            builder.Services.Configure<DoozerGrainStorageOptions>(name, options => options.Store = store);
        }

        if (ReadFlag(configurationSection, nameof(DoozerGrainStorageOptions.Compress)) is { } compress)
        {
            builder.Services.Configure<DoozerGrainStorageOptions>(name, options => options.Compress = compress);
        }

        if (ReadFlag(configurationSection, nameof(DoozerGrainStorageOptions.Encrypt)) is { } encrypt)
        {
            builder.Services.Configure<DoozerGrainStorageOptions>(name, options => options.Encrypt = encrypt);
        }

        if (configurationSection["SerializerKey"] is { Length: > 0 } key)
        {
            builder.Services.AddOptions<DoozerGrainStorageOptions>(name)
                .Configure<IServiceProvider>((options, services) =>
                    options.GrainStorageSerializer = services.GetRequiredKeyedService<IGrainStorageSerializer>(key));
        }
    }

    // An empty setting is an error too, because a deployment's unset variable must not turn the encryption off.
    private static bool? ReadFlag(IConfigurationSection section, string key)
    {
        if (section[key] is not { } text)
        {
            return null;
        }

        if (!bool.TryParse(SettingText.Unquote(text), out var value))
        {
            throw new OrleansConfigurationException($"{section.Path}:{key} is invalid. Write true or false.");
        }

        return value;
    }
}
