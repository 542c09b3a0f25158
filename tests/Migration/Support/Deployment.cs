using Orleans.Doozer.TestingHost;

namespace Orleans.Doozer.Migration.Tests;

/// <summary>One set of providers for the <see cref="Shop"/>.</summary>
internal sealed record Deployment(string ServiceId, string ClusterId, Action<ISiloBuilder> AddProviders)
{
    /// <summary>Gets the function that returns a storage's keys, or null for Doozer.</summary>
    public Func<string, StateKeys>? KeysOf { get; init; }

    /// <summary>Gets whether a handwritten list or a slash in a blob's key leaves some of the shop's IDs in doubt.</summary>
    public bool HasAmbiguousIds { get; init; }

    /// <summary>Returns an ID that no other test uses, and that is a valid part of each database's names.</summary>
    public static string NewId() => $"s{Guid.NewGuid():N}"[..13];

    public static Deployment InDoozer(
        DoozerTestCluster cluster, string serviceId, Action<DoozerGrainStorageOptions>? configure = null) =>
        new(serviceId, $"{serviceId}-new", silo =>
        {
            silo.UseDoozerMembership(cluster.ConnectionString).UseDoozerReminderService(cluster.ConnectionString);
            silo.Configure<DoozerClientOptions>(client => client.RequestTimeout = TestTimes.Hang);
            foreach (var storage in Shop.Storages)
            {
                silo.AddDoozerGrainStorage(storage, cluster.ConnectionString, configure);
            }
        });

    public Task<Shop> StartAsync() => Shop.StartAsync(Shop.CreateBuilder(ServiceId, ClusterId, AddProviders));

    /// <summary>Starts a silo, uses it, and stops it.</summary>
    public async Task RunAsync(Func<Shop, Task> use)
    {
        await using var shop = await StartAsync();
        await use(shop);
    }

    public Deployment With(Action<ISiloBuilder> configure) => this with { AddProviders = AddProviders + configure };

    public Deployment WithKeys(StateKeys keys) => this with { KeysOf = _ => keys };

    public ProviderCopy CopyTo(Deployment target, bool overwrite = false, TextWriter? progress = null) =>
        new(ServiceId, CreateSide(), target.CreateSide())
        {
            Overwrite = overwrite,
            Progress = progress ?? TextWriter.Null,
            ExtraStates = { Shop.Draft },

            // Most tests write only carts.
            EmptyStorages = { "named" },
        };

    public CopySide CreateSide()
    {
        var side = new CopySide(ClusterId, AddProviders);
        foreach (var storage in KeysOf is null ? [] : Shop.Storages)
        {
            side.Keys[storage] = KeysOf!(storage);
        }

        return side;
    }
}
