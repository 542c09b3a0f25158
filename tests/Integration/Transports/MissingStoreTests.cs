using Microsoft.Extensions.DependencyInjection;
using Orleans.Doozer.Runtime.Grains;

namespace Orleans.Doozer.Integration.Tests;

public sealed class MissingStoreTests
{
    /// <summary>The silo references the package but does not call AddDoozer.</summary>
    [Fact]
    public async Task StoreGrain_InASiloWithoutTheStore_ReportsTheMissingStore()
    {
        using var services = new ServiceCollection().BuildServiceProvider();
        var grain = ActivatorUtilities.CreateInstance<StoreGrain>(services);

        Assert.Contains("AddDoozer(", (await Assert.ThrowsAsync<StoreMissingException>(() => grain.Route())).Message, StringComparison.Ordinal);
    }
}
