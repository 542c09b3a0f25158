using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Doozer.Grains;

namespace Orleans.Doozer;

/// <summary>
/// The acceptor-quorum placement of a routing silo. It locates a grain on the node that its key names, and otherwise on a
/// storage silo, preferably a voter. Orleans caches the result until that silo fails, and sends each call directly.
/// </summary>
internal sealed class StoreRouter(IServiceProvider services) : IStoreRouter
{
    private const string DefaultStore = "default";
    private static readonly TimeSpan SurveyTimeout = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan SurveyLifetime = TimeSpan.FromSeconds(1);

    private readonly ConcurrentDictionary<string, (long At, Task<StorageSilo[]> Best)> _surveys = new(StringComparer.Ordinal);
    private readonly uint _offset = (uint)Random.Shared.Next();

    public async Task<GrainAddress?> Lookup(GrainId grainId) =>
        new() { GrainId = grainId, SiloAddress = await LocateAsync(grainId).ConfigureAwait(false) };

    public Task<GrainAddress?> Register(GrainAddress address) => Lookup(address.GrainId);

    public Task Unregister(GrainAddress address) => Task.CompletedTask;

    public Task UnregisterSilos(List<SiloAddress> siloAddresses) => Task.CompletedTask;

    /// <summary>Lists one store grain on each storage silo that publishes its stores.</summary>
    public IEnumerable<GrainId> ListStoreGrains() =>
        from silo in ListStorageSilos()
        from store in silo.Stores.Take(1)
        select GrainId.Create(GrainNames.TypeOf(GrainNames.Store, silo.HasPrefix), RelayKeys.Create(store, silo.Node));

    private async Task<SiloAddress> LocateAsync(GrainId grain)
    {
        var key = grain.Key.ToString() ?? "";
        var silos = ListStorageSilos();
        var isStore = GrainNames.NameOf(grain.Type) == GrainNames.Store;
        var node = isStore ? RelayKeys.NodeOf(grain) : GrainOwner.Of(grain);
        if (node is not null)
        {
            return silos.Where(silo => silo.Node == node).MaxBy(silo => silo.Address.Generation)?.Address
                ?? throw GrainOwner.NotActive(grain, node);
        }

        var store = isStore ? StoreGrainKeys.StoreOf(key) : DefaultStore;
        var hosts = Array.FindAll(silos, silo => silo.Stores.Contains(store));

        // An older silo lists no stores. If the store does not exist, any storage silo reports that.
        var best = hosts.Length > 0 ? await FindBestAsync(store, hosts).ConfigureAwait(false) : silos;
        if (best.Length == 0)
        {
            throw GrainOwner.NotFound("no storage silo is active; start the silos that call AddDoozer()");
        }

        // A client's channels lead to different silos, so that it can avoid one that has failed.
        var channel = uint.TryParse(key.AsSpan(key.IndexOf('#') + 1), out var number) ? number : 0;
        return best[(_offset + channel) % best.Length].Address;
    }

    private StorageSilo[] ListStorageSilos() =>
    [
        .. from silo in services.GetRequiredService<IClusterManifestProvider>().Current.Silos
           let type = SiloRoles.FindStoreType(silo.Value) ?? default
           where !type.IsDefault
           let properties = silo.Value.Grains[type].Properties
           orderby silo.Key
           select new StorageSilo(
               silo.Key,
               GrainNames.HasPrefix(type),
               properties.GetValueOrDefault(SiloRoles.NodeProperty) ?? "",
               properties.GetValueOrDefault(SiloRoles.StoresProperty)?.Split('/') ?? []),
    ];

    private Task<StorageSilo[]> FindBestAsync(string store, StorageSilo[] hosts)
    {
        if (!_surveys.TryGetValue(store, out var survey) || TimeProvider.System.GetElapsedTime(survey.At) > SurveyLifetime)
        {
            survey = (TimeProvider.System.GetTimestamp(), SurveyAsync(store, hosts));
            _surveys[store] = survey;
        }

        return survey.Best;
    }

    /// <summary>Returns the voters that answer, or else the followers that do, or else all hosts.</summary>
    private async Task<StorageSilo[]> SurveyAsync(string store, StorageSilo[] hosts)
    {
        BackgroundWork.Enter();
        var standings = await Task.WhenAll(hosts.Select(silo => QueryAsync(store, silo))).ConfigureAwait(false);
        return [.. hosts.Where((_, index) => standings[index] == standings.Max())];
    }

    private async Task<Standing> QueryAsync(string store, StorageSilo silo)
    {
        var type = GrainNames.TypeOf(GrainNames.Directory, silo.HasPrefix);
        var id = GrainId.Create(type, DirectoryGrainKeys.Create(store, silo.Node, ControlPaths.Voters));
        var call = services.GetRequiredService<IGrainFactory>().GetGrain<IDirectoryGrain>(id).Walk(DoozerRead.Local, null);
        call.Ignore();
        await ((Task)call).WaitAsync(SurveyTimeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!call.IsCompletedSuccessfully || await call.ConfigureAwait(false) is not { Status.Error: DoozerErrorCode.None } slots)
        {
            return Standing.Unavailable;
        }

        return slots.Entries.Any(slot => slot.Text == silo.Node) ? Standing.Voter : Standing.Follower;
    }

    private enum Standing
    {
        Unavailable,
        Follower,
        Voter,
    }

    private sealed record StorageSilo(SiloAddress Address, bool HasPrefix, string Node, string[] Stores);
}
