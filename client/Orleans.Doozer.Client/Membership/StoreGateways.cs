using Orleans.Messaging;

namespace Orleans.Doozer;

/// <summary>Provides an Orleans application's clients with the gateways of its silos.</summary>
internal sealed class StoreGateways(IMembershipTable table) : IGatewayListProvider
{
    public TimeSpan MaxStaleness => GatewayFinder.RefreshPeriod;

    [Obsolete("Orleans no longer asks; every provider is updatable.")]
    public bool IsUpdatable => true;

    public Task InitializeGatewayListProvider() => Task.CompletedTask;

    public async Task<IList<Uri>> GetGateways()
    {
        var silos = await table.ReadAllAsync(CancellationToken.None).ConfigureAwait(false);
        return [.. silos.Members.Select(row => row.Item1).Where(silo => silo is { Status: SiloStatus.Active, ProxyPort: not 0 })
            .Select(silo => SiloAddress.New(silo.SiloAddress.Endpoint.Address, silo.ProxyPort, silo.SiloAddress.Generation)
                .ToGatewayUri())];
    }
}
