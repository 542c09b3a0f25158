using System.Reflection;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Doozer.Runtime.Node;
using Orleans.Doozer.TestingHost;

namespace Orleans.Doozer.Integration.Tests.Guarantees;

/// <summary>The way in which an application reaches the store.</summary>
public enum Route
{
    OrleansClient,
    OrleansPush,
    LongPoll,
    Tcp,
    LeaderSilo,
    FollowerSilo,
    RoutingSilo,

    /// <summary>A directory's grain and <see cref="DirectorySubscriber"/>, without a Doozer client.</summary>
    Directory,
}

[CollectionDefinition(nameof(RoutedCluster))]
public sealed class RoutedClusterGroup : ICollectionFixture<RoutedCluster>;

/// <summary>Three nodes with a short history, a routing silo, and a client for each route. Its tests run one at a time.</summary>
public sealed class RoutedCluster : IAsyncLifetime, IOutgoingGrainCallFilter
{
    private readonly Dictionary<Route, IDoozer> _clients = [];
    private DoozerClient _pushed = null!;
    private DoozerClient _polling = null!;
    private volatile Interception? _interception;

    public static TheoryData<Route> Routes => [.. Enum.GetValues<Route>()];

    public DoozerTestCluster Cluster { get; private set; } = null!;

    public DoozerTestNode Follower => Cluster.Nodes.First(node => !node.IsLeader);

    internal IEnumerable<OpenStore> Stores =>
        Cluster.Nodes.Select(node => node.Services.GetRequiredService<OpenStores>().GetStore("default"));

    public IDoozer ClientOf(Route route) => _clients[route];

    /// <summary>Passes the silos' calls of one grain method to a handler, until the result is disposed.</summary>
    public IDisposable Intercept(Type contract, string method, Func<IOutgoingGrainCallContext, Task> handle)
    {
        _interception = new(this, contract.GetMethod(method)!, handle);
        return _interception;
    }

    public async Task InitializeAsync()
    {
        Cluster = await TestCluster.StartAsync(3, options =>
        {
            options.ConfigureNode = (_, node) => node.History = 500;
            options.ConfigureSilo = silo => silo.AddOutgoingGrainCallFilter(this)
                .Services.AddDoozerClient(TestCluster.UseLongTimeouts);
        });
        var polls = new DoozerClientOptions { UsesWatchStream = false, PageSize = 7 };
        TestCluster.UseLongTimeouts(polls);
        _polling = new(Cluster.ClusterClient, polls);
        _pushed = PushedClient.Connect(Cluster, wait: TimeSpan.FromSeconds(1));
        _clients[Route.OrleansClient] = Cluster.Client;
        _clients[Route.OrleansPush] = _pushed;
        _clients[Route.LongPoll] = _polling;
        _clients[Route.Tcp] = Cluster.DefaultStore.Connect().Client;
        _clients[Route.LeaderSilo] = Cluster.ClientOf((await Cluster.LeaderAsync()).Index);
        _clients[Route.FollowerSilo] = Cluster.ClientOf(Follower.Index);
        _clients[Route.RoutingSilo] = (await Cluster.AddRoutingSiloAsync()).ServiceProvider.GetRequiredService<IDoozer>();
    }

    public async Task DisposeAsync()
    {
        await _pushed.DisposeAsync();
        await _polling.DisposeAsync();
        await Cluster.DisposeAsync();
    }

    public Task Invoke(IOutgoingGrainCallContext context)
    {
        if (_interception is { } interception && interception.Method == context.InterfaceMethod)
        {
            return interception.Handle(context);
        }

        return context.Invoke();
    }

    private sealed record Interception(RoutedCluster Owner, MethodInfo Method, Func<IOutgoingGrainCallContext, Task> Handle)
        : IDisposable
    {
        public void Dispose() => Owner._interception = null;
    }
}
