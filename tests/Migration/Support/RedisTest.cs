using Microsoft.Extensions.DependencyInjection;
using Orleans.Persistence;
using StackExchange.Redis;

namespace Orleans.Doozer.Migration.Tests;

/// <summary>The base of tests that move one service between Redis and Doozer.</summary>
public abstract class RedisTest
{
    protected RedisTest(RedisFixture servers)
    {
        Servers = servers;
        Redis = servers.Deploy(ServiceId);
        Doozer = Deployment.InDoozer(servers.Doozer, ServiceId);
    }

    protected RedisFixture Servers { get; }

    protected string ServiceId { get; } = Deployment.NewId();

    private protected Deployment Redis { get; }

    private protected Deployment Doozer { get; }

    /// <summary>Runs a silo on Redis that stores each key as the text of its cart.</summary>
    protected Task FillRedisAsync(params string[] carts) =>
        Redis.RunAsync(shop => Task.WhenAll(carts.Select(cart => shop.Cart(cart).SetAsync(cart))));

    protected string PathOf(string cart) => $"/grain/{ServiceId}/Default/{DoozerPath.Escape($"cart/{cart}")}/cart";

    protected string RedisKeyOf(string cart) => $"{ServiceId}/state/cart/{cart}/cart";

    protected async Task<string?> ReadDoozerAsync(string cart) => (await Servers.Doozer.Client.GetAsync(PathOf(cart)))?.Text;

    protected async Task AssertDoozerIsEmptyAsync() =>
        Assert.Empty(await Servers.Doozer.Client.WalkAsync($"/*/{ServiceId}*/**").ToListAsync());

    protected void UseSecondDatabase(RedisStorageOptions redis) =>
        redis.ConfigurationOptions = ConfigurationOptions.Parse($"{Servers.Address},defaultDatabase=1");

    private protected Deployment WithOptions(string storage, Action<RedisStorageOptions> configure) =>
        Redis.With(silo => silo.Services.Configure(storage, configure));
}
