using Microsoft.Extensions.Hosting;
using Orleans.Doozer.TestingHost;
using StackExchange.Redis;

namespace Orleans.Doozer.Migration.Tests;

/// <summary>A Redis and a Doozer cluster that tests share. Each test uses a service ID of its own.</summary>
public sealed class RedisFixture : IAsyncLifetime
{
    public const string Timeouts = "asyncTimeout=60000,connectTimeout=60000";

    private LocalServer _server = null!;
    private ConnectionMultiplexer _redis = null!;

    public DoozerTestCluster Doozer { get; private set; } = null!;

    public IDatabase Database => _redis.GetDatabase();

    public string Address => $"127.0.0.1:{_server.Port},{Timeouts}";

    public async Task InitializeAsync()
    {
        _server = await LocalServer.StartRedisAsync();
        _redis = await ConnectionMultiplexer.ConnectAsync(Address);
        Doozer = await DoozerTestCluster.StartAsync(nodes: 1);
    }

    public async Task DisposeAsync()
    {
        using var server = _server;
        await _redis.DisposeAsync();
        await Doozer.DisposeAsync();
    }

    public IAsyncEnumerable<string> ListKeys(string serviceId) =>
        _redis.GetServers()[0].KeysAsync(pattern: $"{serviceId}/*").Select(key => key.ToString());

    public Task<long> CountKeysAsync(string serviceId) => ListKeys(serviceId).Distinct().LongCountAsync().AsTask();

    /// <summary>Returns a service's keys with their serialized values.</summary>
    public async Task<List<string>> DumpAsync(string serviceId) => await ListKeys(serviceId).Distinct().Order()
        .Select(async (string key, CancellationToken _) => $"{key} {Convert.ToHexString((await Database.KeyDumpAsync(key))!)}")
        .ToListAsync();

    internal Deployment Deploy(string serviceId) =>
        Deploy(serviceId, Address).WithKeys(StateKeys.FromRedis(_ => ListKeys(serviceId), _ => CountKeysAsync(serviceId)));

    internal static Deployment Deploy(string serviceId, string address) =>
        new(serviceId, serviceId, silo =>
        {
            var redis = ConfigurationOptions.Parse(address);
            silo.UseRedisClustering(options => options.ConfigurationOptions = redis);
            silo.UseRedisReminderService(options => options.ConfigurationOptions = redis);
            foreach (var storage in Shop.Storages)
            {
                silo.AddRedisGrainStorage(storage, options => options.ConfigurationOptions = redis);
            }
        });
}

[CollectionDefinition(nameof(RedisFixture))]
public sealed class RedisTests : ICollectionFixture<RedisFixture>;
