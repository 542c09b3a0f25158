using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Storage;

namespace Orleans.Doozer.Migration;

/// <summary>Replaces a silo's membership, reminders and grain storages with Doozer's.</summary>
internal static class ProviderSwitch
{
    public const string Section = "Orleans:Doozer";

    private static readonly TimeSpan MarkerTimeout = TimeSpan.FromSeconds(3);

    public static void ApplyIfSet(Application silo)
    {
        if (!silo.ReadFlag("UseDoozer"))
        {
            return;
        }

        silo.Validate();
        var storages = silo.Storages.Except(silo.Options.SkippedStorages).ToList();
        LazyRedis.AddTo(silo.Services);
        OldStorages.AddTo(silo.Services, storages);
        AddGate(silo, storages);
        if (silo.Options.SeparateCluster)
        {
            UseSeparateCluster(silo, storages);
        }
        else
        {
            UseEmbeddedStore(silo, storages);
        }

        storages.ForEach(name => AdoptStorage(silo.Services, name));
        if (silo.MovesReminders)
        {
            AdoptReminders(silo.Services);
        }
    }

    private static void AddGate(Application silo, List<string> storages)
    {
        var isOpen = silo.ReadFlag(CopyGate.Setting);
        silo.Services.AddSingleton(services => new CopyGate(services, () => MovesData(services), isOpen));
        silo.Services.AddHealthChecks().AddCheck<CopyGate>("doozer-copy", failureStatus: null, ["ready"], MarkerTimeout);

        bool MovesData(IServiceProvider services) =>
            silo.MovesReminders || !storages.TrueForAll(services.GetRequiredService<OldStorages>().IsInMemory);
    }

    private static void UseSeparateCluster(Application silo, List<string> storages)
    {
        var uri = silo.RequireUri();
        silo.UseDoozerMembership(uri);
        storages.ForEach(name => silo.AddDoozerGrainStorage(name, uri));
        if (silo.MovesReminders)
        {
            silo.UseDoozerReminderService(uri);
        }
    }

    private static void UseEmbeddedStore(Application silo, List<string> storages)
    {
        silo.Services.RemoveAll<IMembershipTable>().RemoveAll<IConfigureOptions<EndpointOptions>>();
        silo.UseEmbeddedDoozer(Section);
        storages.ForEach(name => silo.AddDoozerGrainStorage(name));
        if (silo.MovesReminders)
        {
            silo.UseDoozerReminderService();
        }

        // State in a storage without an old provider could not move back.
        foreach (var name in silo.AbsentStorages)
        {
            silo.Services.RemoveAllKeyed<IGrainStorage>(name);
        }
    }

    private static void AdoptReminders(IServiceCollection services)
    {
        var createDoozer = services.Last(service => service.ServiceType == typeof(IReminderTable)).ImplementationFactory!;
        services.RemoveAll<IReminderTable>().AddSingleton<IReminderTable>(
            silo => new MovedReminders((IReminderTable)createDoozer(silo), silo.GetRequiredService<CopyGate>()));
    }

    // The serializer must come from the silo's own container, because it binds the grain references in a state to that silo.
    private static void AdoptStorage(IServiceCollection services, string name)
    {
        var createDoozer = OldStorages.FindFactory(services, name);
        services.AddOptions<DoozerGrainStorageOptions>(name)
            .Configure<OldStorages>((options, old) => options.GrainStorageSerializer = old.GetSerializer(name));
        services.RemoveAllKeyed<IGrainStorage>(name).AddKeyedSingleton(name, (silo, _) =>
        {
            var old = silo.GetRequiredService<OldStorages>();
            return old.IsInMemory(name) ? old[name] : new MovedStorage(createDoozer(silo), silo.GetRequiredService<CopyGate>());
        });
    }
}
