using System.Collections.Concurrent;
using Orleans.Doozer.Security;

namespace Orleans.Doozer.TestingHost;

/// <content>The stores that tests use.</content>
public sealed partial class DoozerTestCluster
{
    private readonly ConcurrentDictionary<string, DoozerTestStore> _stores = new(StringComparer.Ordinal);
    private readonly Lazy<ClusterIdentity> _identity = new(() => ClusterIdentity.FromSecret(ClusterSecret.Create()));
    private int _storeNumber;

    /// <summary>Gets the store of <see cref="Client"/> and of the cluster's grains, with its faults and clock.</summary>
    /// <remarks>Its clock and partitions also apply to the other <see cref="DoozerOptions.Stores"/>.</remarks>
    public DoozerTestStore DefaultStore { get; }

    /// <summary>Gets the URI of the default store. It serves both transports, on loopback ports.</summary>
    public string ConnectionString => DefaultStore.ConnectionString;

    /// <summary>Gets the identity that the nodes present to clients with an access token.</summary>
    internal ClusterIdentity Identity => _identity.Value;

    /// <summary>Creates an empty store for one test, with the default store's voters. This method is thread-safe.</summary>
    /// <param name="log">Receives the store's log until it is disposed, such as <c>ITestOutputHelper.WriteLine</c>.</param>
    /// <param name="startTime">The time at which the store's clock starts, or null for the current time.</param>
    /// <param name="cancellationToken">Cancels the wait for the store's first leader.</param>
    /// <exception cref="ArgumentOutOfRangeException">The start time is not between the years 1970 and 9998.</exception>
    public async Task<DoozerTestStore> CreateStoreAsync(
        Action<string>? log = null, DateTimeOffset? startTime = null, CancellationToken cancellationToken = default)
    {
        var now = TimeProvider.System.GetUtcNow();
        var start = startTime ?? now;
        ArgumentOutOfRangeException.ThrowIfLessThan(start, DateTimeOffset.UnixEpoch, nameof(startTime));
        ArgumentOutOfRangeException.ThrowIfGreaterThan(start, TestClock.Latest, nameof(startTime));
        var model = DefaultStore.Replicas.Newest?.Host.Machine?.Current
            ?? throw new InvalidOperationException("the store cannot be created, because no node is reachable; start the nodes");
        var name = $"isolated-{Interlocked.Increment(ref _storeNumber)}";
        var store = new DoozerTestStore(this, new(name, new(log), await EmptyStore.CreateJournalsAsync(name, model)));
        store.Replicas.Clock.Advance(start - now);
        try
        {
            lock (_lock)
            {
                _stores[name] = store;
                store.Replicas.Add(Nodes);
            }

            await store.LeaderAsync(cancellationToken);
            return store;
        }
        catch
        {
            await store.DisposeAsync();
            throw;
        }
    }

    internal StoreReplicas? FindStore(string name) => _stores.GetValueOrDefault(name)?.Replicas;

    internal void Forget(DoozerTestStore store)
    {
        lock (_lock)
        {
            _stores.TryRemove(store.Name, out _);
        }
    }
}
