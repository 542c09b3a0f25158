using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Metadata;

namespace Orleans.Doozer.Migration.Tests;

/// <summary>Tests that the added line frees the grain type <c>store</c> for an application's own <c>StoreGrain</c>.</summary>
public sealed class GrainPrefixTests
{
    [Theory]
    [InlineData("", "doozer.store")]
    [InlineData("UseDoozer=true DOOZER_URI=doozer:?ca=127.0.0.1", "doozer.store")]
    [InlineData("Orleans:Doozer:GrainPrefix=invalid", "doozer.store")]
    [InlineData("Orleans:Doozer:GrainPrefix='false'", "store")]
    public async Task Silo_WithoutAStore_HasThePrefixUnlessItIsTurnedOff(string settings, string type)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration.AddCommandLine(settings.Split(' '));
        builder.UseOrleans(silo => silo.UseLocalhostClustering());

        await builder.MoveToDoozerAsync([], move => move.SeparateCluster = true);

        using var host = builder.Build();
        Assert.Equal(type, FindStoreType(host));
    }

    [Theory]
    [InlineData(false, "doozer.store")]
    [InlineData(true, "store")]
    public async Task HostBuilder_OnItsOldProviders_HasThePrefixUnlessItHasAStore(bool hasStore, string type)
    {
        var builder = new HostBuilder().UseOrleans(silo => silo.UseLocalhostClustering());
        if (hasStore)
        {
            builder.UseOrleans(silo => silo.AddDoozer(store => store.InMemory = true));
        }

        await builder.MoveToDoozerAsync([]);

        using var host = builder.Build();
        Assert.Equal(type, FindStoreType(host));
    }

    private static string FindStoreType(IHost host)
    {
        var classes = host.Services.GetRequiredService<IOptions<GrainTypeOptions>>().Value.Classes;
        var store = classes.Single(grain => grain.Name == "StoreGrain");
        return $"{host.Services.GetRequiredService<GrainTypeResolver>().GetGrainType(store)}";
    }
}
