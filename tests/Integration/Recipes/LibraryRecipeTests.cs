using Microsoft.Extensions.Caching.Hybrid;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.FeatureManagement;

namespace Orleans.Doozer.Integration.Tests;

/// <summary>The behavior that docs/guides/recipes.md describes.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class LibraryRecipeTests(OverTcp shared) : IClassFixture<OverTcp>
{
    private const string Percentage = "FeatureManagement:Beta:EnabledFor:0";
    private readonly string _directory = SharedCluster.NewDirectory();

    [Theory]
    [InlineData("FeatureManagement/Beta", "false", true)]
    [InlineData("FeatureManagement/Beta/EnabledFor/0/Parameters/Value", "0", false)]
    public async Task FeatureFlag_DeployedWithAFilter_IsOffOnlyIfTheFilterIsOverridden(string path, string value, bool isOn)
    {
        var deployed = new Dictionary<string, string?>
        {
            [$"{Percentage}:Name"] = "Percentage",
            [$"{Percentage}:Parameters:Value"] = "100",
        };

        Assert.Equal(isOn, await IsEnabledAsync(deployed, path, value));
    }

    [Theory]
    [InlineData("FeatureManagement/Beta", true)]
    [InlineData("feature_management/feature_flags/0/enabled", false)]
    public async Task FeatureFlag_InMicrosoftsSchema_IsOffOnlyThroughItsListEntry(string path, bool isOn)
    {
        var deployed = new Dictionary<string, string?>
        {
            ["feature_management:feature_flags:0:id"] = "Beta",
            ["feature_management:feature_flags:0:enabled"] = "true",
        };

        Assert.Equal(isOn, await IsEnabledAsync(deployed, path, "false"));
    }

    [Fact]
    public async Task HybridCache_TagFileWritten_LoadsTheEntryAgain()
    {
        var builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder.Services.AddSingleton<IDoozer>(shared.Client);
        Snippets.UseHybridCache(builder);
        using var host = builder.Build();
        await host.StartAsync();
        var cache = host.Services.GetRequiredService<HybridCache>();
        await cache.SetAsync("book", "old", tags: ["products"]);

        await Snippets.InvalidateAsync(shared.Client);

        await Wait.UntilAsync(
            async () => await cache.GetOrCreateAsync("book", _ => ValueTask.FromResult("new"), tags: ["products"]) == "new",
            "the entry is loaded again");
        await host.StopAsync();
    }

    private async Task<bool> IsEnabledAsync(Dictionary<string, string?> deployed, string path, string value)
    {
        await shared.Client.CreateAsync($"{_directory}/{path}", value);
        using var settings = (ConfigurationRoot)new ConfigurationBuilder()
            .AddInMemoryCollection(deployed).AddDoozer(shared.Client, _directory).Build();
        await using var services = new ServiceCollection().AddSingleton<IConfiguration>(settings)
            .AddFeatureManagement().Services.BuildServiceProvider();
        return await services.GetRequiredService<IFeatureManager>().IsEnabledAsync("Beta");
    }
}
