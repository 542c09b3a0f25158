using Orleans.Doozer.Integration.Tests;
using Orleans.Doozer.TestingHost;

namespace Orleans.Doozer.Providers.Tests;

/// <summary>A store in which a grain storage takes one of its code paths.</summary>
public abstract class StateStore : IAsyncLifetime
{
    private static int _services;

    public DoozerTestCluster Cluster { get; protected set; } = null!;

    /// <summary>Gets a client with full access.</summary>
    public virtual IDoozer Operator => Cluster.Client;

    /// <summary>Gets the client of the storage.</summary>
    public virtual IDoozer Client => Operator;

    public virtual bool HasTombstones => true;

    public virtual bool HasNameRecords => true;

    public static string NewService() => $"etags-{Interlocked.Increment(ref _services)}";

    public virtual async Task InitializeAsync() => Cluster = await TestCluster.OneNode.Value;

    public virtual Task DisposeAsync() => Task.CompletedTask;
}

public sealed class StoreWithRoom : StateStore;

/// <summary>A store that accepts states, but rejects tombstones.</summary>
public sealed class NearlyFullStore : StateStore
{
    public override bool HasTombstones => false;

    public override async Task InitializeAsync()
    {
        Cluster = await TestCluster.StartAsync(1, options => options.ConfigureNode = (_, node) => node.MaxStoreBytes = 4_000_000);
        for (var i = 0; i < 4; i++)
        {
            await Operator.CreateAsync($"/ballast/{i}", new byte[910_000]);
        }
    }

    public override async Task DisposeAsync() => await Cluster.DisposeAsync();
}

/// <summary>A store that is reached over TCP, with a token that covers the states, but not their name records.</summary>
public sealed class StoreWithANarrowToken : StateStore
{
    private DoozerTestStore _store = null!;
    private DoozerTestConnection _connection = null!;

    public override IDoozer Operator => _store.Client;

    public override IDoozer Client => _connection.Client;

    public override bool HasNameRecords => false;

    public override async Task InitializeAsync()
    {
        await base.InitializeAsync();
        _store = await Cluster.CreateStoreAsync();
        var token = await _store.CreateTokenAsync("shop", services: ["shop"], write: ["/grain/*/carts/*/cart"]);
        _connection = _store.Connect(token: token);
    }

    public override async Task DisposeAsync() => await _store.DisposeAsync();
}
