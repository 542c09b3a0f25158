using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Runtime.Hosting;
using Orleans.Storage;
using StackExchange.Redis;

namespace Orleans.Doozer.Benchmarks.Providers;

/// <summary>Puts a silo's membership, grain state and reminders in Redis. Only state writes can wait for a replica.</summary>
internal static class RedisProviders
{
    private const string Reads = "reads";
    private const string Writes = "writes";
    private const int TimeoutMs = 2_000;

    public static ISiloBuilder UseRedisProviders(this ISiloBuilder silo, string address, bool isReplicated)
    {
        silo.UseRedisClustering(address)
            .UseRedisReminderService(redis => redis.ConfigurationOptions = ConfigurationOptions.Parse(address));
        if (!isReplicated)
        {
            return silo.AddRedisGrainStorageAsDefault(redis => redis.ConfigurationOptions = ConfigurationOptions.Parse(address));
        }

        // WAITAOF blocks the connection of the writes, so reads have their own.
        var connection = new Lazy<IConnectionMultiplexer>(() => ConnectionMultiplexer.Connect(address));
        silo.AddRedisGrainStorage(Reads, redis => redis.ConfigurationOptions = ConfigurationOptions.Parse(address));
        silo.AddRedisGrainStorage(Writes, redis =>
        {
            redis.ConfigurationOptions = ConfigurationOptions.Parse(address);
            redis.CreateMultiplexer = _ => Task.FromResult((connection.Value, true));
        });
        silo.Services.AddGrainStorage("Default", (services, _) => new ReplicatedStorage(
            services.GetRequiredKeyedService<IGrainStorage>(Reads),
            services.GetRequiredKeyedService<IGrainStorage>(Writes),
            new RedisSync(() => WaitAofAsync(connection.Value.GetDatabase()))));
        return silo;
    }

    private static async Task<int[]?> WaitAofAsync(IDatabase database)
    {
        // A replica that receives a write together with WAITAOF's query answers before it syncs, and next reports a second later.
        // WAIT delays the query until a replica has the write. Both are pipelined, so the client still makes one round trip.
        _ = database.ExecuteAsync("WAIT", [1, TimeoutMs], CommandFlags.FireAndForget);
        return (int[]?)await database.ExecuteAsync("WAITAOF", 1, 1, TimeoutMs);
    }

    // Orleans' provider queues its command before it first yields, so the WAITAOF follows it on the connection.
    private sealed class ReplicatedStorage(IGrainStorage reads, IGrainStorage writes, RedisSync sync) : IGrainStorage
    {
        public Task ReadStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) =>
            reads.ReadStateAsync(stateName, grainId, grainState);

        public Task WriteStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) =>
            Task.WhenAll(writes.WriteStateAsync(stateName, grainId, grainState), sync.WaitAsync());

        public Task ClearStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) =>
            Task.WhenAll(writes.ClearStateAsync(stateName, grainId, grainState), sync.WaitAsync());
    }
}
