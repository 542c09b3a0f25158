using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Caching.Hybrid;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.FeatureManagement;

namespace Orleans.Doozer.Integration.Tests;

/// <summary>The code of docs/guides/recipes.md. <see cref="RecipeTests"/> checks what the page claims about it.</summary>
internal static class Snippets
{
    public static WebApplication UseFeatureFlags(WebApplicationBuilder builder, string cluster)
    {
        builder.Configuration.AddDoozer(cluster, "/config/shop");
        builder.Services.AddFeatureManagement();
        var app = builder.Build();
        app.MapGet("/checkout", async (IFeatureManager features) => await features.IsEnabledAsync("Beta") ? "new" : "old");
        return app;
    }

    public static WebApplication UseYarp(WebApplicationBuilder builder, string cluster)
    {
        builder.Configuration.AddDoozer(cluster, "/config/proxy");
        builder.Services.AddDoozerClient(cluster);
        builder.Services.AddServiceDiscovery().AddDoozerEndpoints();
        builder.Services.AddReverseProxy()
            .LoadFromConfig(builder.Configuration.GetSection("ReverseProxy"))
            .AddServiceDiscoveryDestinationResolver();
        var app = builder.Build();
        app.MapReverseProxy();
        return app;
    }

    public static void UseHybridCache(IHostApplicationBuilder builder)
    {
        builder.Services.AddHybridCache();
        builder.Services.AddHostedService<CacheInvalidation>();
    }

    public static async Task InvalidateAsync(IDoozer doozer)
    {
        await doozer.SetAsync("/shop/cache/products", "", Revision.Clobber);
    }
}

internal sealed class CacheInvalidation(IDoozer doozer, HybridCache cache) : BackgroundService
{
    protected override async Task ExecuteAsync(CancellationToken stopping)
    {
        var seen = new Dictionary<string, Revision>();
        await foreach (var tags in doozer.FollowAsync("/shop/cache/*", stopping))
        {
            foreach (var file in tags.Files.Values.Where(file => seen.GetValueOrDefault(file.Path) != file.Revision))
            {
                await cache.RemoveByTagAsync(Path.GetFileName(file.Path), stopping);
                seen[file.Path] = file.Revision;
            }
        }
    }
}
