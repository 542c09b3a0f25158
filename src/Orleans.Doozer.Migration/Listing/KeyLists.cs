using Microsoft.Extensions.Configuration;
using Orleans.Configuration;
using Orleans.Persistence;
using StackExchange.Redis;

namespace Orleans.Doozer.Migration;

/// <summary>Creates the list of each storage from its own connection. Storages with the same connection share one.</summary>
internal sealed class KeyLists(OldStorages storages, string serviceId, IConfiguration settings) : IAsyncDisposable
{
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromMinutes(1);

    private readonly Dictionary<object, StateKeys> _byDatabase = [];
    private readonly List<IConnectionMultiplexer> _connections = [];

    public async Task<StateKeys> CreateAsync(string name, CancellationToken cancellationToken)
    {
        switch (storages.FindKnownOptions(name))
        {
            case RedisStorageOptions { GetStorageKey: not null }:
                throw CannotList(name, "its GetStorageKey can hide records from a scan");
            case RedisStorageOptions options:
                var redis = await ConnectAsync(options, cancellationToken);
                return Share((redis.Configuration, redis.GetDatabase().Database), RedisKeys.Create(redis, serviceId));
            case AdoNetGrainStorageOptions sql:
                return Share((sql.Invariant, sql.ConnectionString, sql.DataSource), SqlRows.Create(sql, serviceId));
            case AzureBlobStorageOptions blobs when AzureKeys.HasOwnContainers(blobs):
                throw CannotList(name, "its BuildContainerFactory can hide records from a scan");
            case AzureBlobStorageOptions blobs:
                var container = blobs.BlobServiceClient?.GetBlobContainerClient(blobs.ContainerName)
                    ?? throw LacksClient(name, nameof(blobs.BlobServiceClient));
                return Share(container.Uri, AzureKeys.Create(container));
            case AzureTableStorageOptions tables:
                var service = tables.TableServiceClient ?? AzureKeys.ReadTableService(settings, name)
                    ?? throw LacksClient(name, nameof(tables.TableServiceClient));
                return Share((service.Uri, service.AccountName, tables.TableName), AzureKeys.Create(service, tables.TableName));
            default:
                throw CannotList(name, $"its provider {storages[name].GetType().Name} is unknown");
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var connection in _connections)
        {
            await connection.DisposeAsync();
        }
    }

    private static OrleansConfigurationException CannotList(string name, string cause) => new(
        $"The states in the storage '{name}' cannot be listed, because {cause}. Set Keys[\"{name}\"] to StateKeys.FromGrainIds "
            + "with your own list, or add the name to SkippedStorages, which keeps the storage in its database.");

    private static OrleansConfigurationException LacksClient(string name, string property) => new(
        $"The states in the storage '{name}' cannot be listed, because its options do not show their client. Set their property "
            + $"{property} instead of calling Configure{property}.");

    private StateKeys Share(object database, StateKeys keys)
    {
        _byDatabase.TryAdd(database, keys);
        return _byDatabase[database];
    }

    private async Task<IConnectionMultiplexer> ConnectAsync(RedisStorageOptions options, CancellationToken cancellationToken)
    {
        var (connection, isShared) = await options.CreateMultiplexer(options).WaitAsync(ConnectTimeout, cancellationToken);
        if (!isShared)
        {
            _connections.Add(connection);
        }

        return connection;
    }
}
