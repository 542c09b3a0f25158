using System.Globalization;
using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.Grains;
using Orleans.Doozer.KeyStore;
using Orleans.TestingHost;

namespace Orleans.Doozer.TestingHost;

/// <summary>
/// An in-process Doozer cluster with real silos, grains, consensus and journals, on Orleans' in-memory transport and membership.
/// Node 0 bootstraps the cluster and the others join it. When <see cref="StartAsync"/> returns, all nodes are voters.
/// </summary>
public sealed class DoozerTestCluster : IAsyncDisposable
{
    private const int AddVoterAttempts = 10;
    private readonly DoozerTestClusterOptions _options;
    private readonly InProcessTestCluster _cluster;
    private readonly string? _root;
    private readonly List<DoozerTestNode?> _nodes;

    private DoozerTestCluster(int nodes, DoozerTestClusterOptions options)
    {
        _options = options;
        _nodes = [.. new DoozerTestNode?[nodes]];
        _root = options.OnDisk ? Directory.CreateTempSubdirectory("doozer-test-").FullName : null;
        var builder = new InProcessTestClusterBuilder(0);
        builder.Options.GatewayPerSilo = true;

        // Orleans would write one log file per silo into the working directory. Tests configure logging with ConfigureSilo.
        builder.Options.ConfigureFileLogging = false;
        builder.ConfigureSilo(ConfigureSilo);
        builder.ConfigureClient(ConfigureClient);
        _cluster = builder.Build();
    }

    /// <summary>Gets a client of the default store that uses the external Orleans client.</summary>
    public IDoozer Client => _cluster.Client.ServiceProvider.GetRequiredService<IDoozer>();

    /// <summary>Gets the Orleans client.</summary>
    public IClusterClient ClusterClient => _cluster.Client;

    /// <summary>Gets the running nodes, ordered by index.</summary>
    public IReadOnlyList<DoozerTestNode> Nodes => [.. _nodes.OfType<DoozerTestNode>()];

    /// <summary>Gets the number of nodes, including stopped ones.</summary>
    public int Size => _nodes.Count;

    /// <summary>Starts a cluster and waits until all its nodes have joined and are voters.</summary>
    /// <exception cref="TimeoutException">Startup timed out. The message reports the state of each node.</exception>
    public static async Task<DoozerTestCluster> StartAsync(
        int nodes = 3, Action<DoozerTestClusterOptions>? configure = null, CancellationToken cancellationToken = default)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(nodes, 1);
        var options = new DoozerTestClusterOptions();
        configure?.Invoke(options);
        var cluster = new DoozerTestCluster(nodes, options);
        try
        {
            await cluster.StartAllAsync(cancellationToken);
            await cluster.AddVotersAsync(cancellationToken);
            await cluster._cluster.InitializeClientAsync(cancellationToken);
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    /// <summary>Gets the running node with the specified index.</summary>
    /// <exception cref="InvalidOperationException">The node is not running.</exception>
    public DoozerTestNode Node(int index) =>
        _nodes[index]
            ?? throw new InvalidOperationException($"node {index} is not running; start it with StartNodeAsync({index})");

    /// <summary>Gets a service from a node's silo.</summary>
    public T GetService<T>(int index)
        where T : notnull => Node(index).Services.GetRequiredService<T>();

    /// <summary>Gets the client that a node's grains receive. It is disposed when the node stops.</summary>
    public IDoozer ClientOf(int index) => GetService<IDoozer>(index);

    /// <summary>Waits until all running nodes agree on a leader, and returns it.</summary>
    /// <exception cref="TimeoutException">The nodes did not agree in time.</exception>
    public async Task<DoozerTestNode> LeaderAsync(CancellationToken cancellationToken = default)
    {
        DoozerTestNode? leader = null;
        await UntilAsync(
            () =>
            {
                leader = Nodes.FirstOrDefault(node => node.IsLeader);
                return leader is not null && Nodes.All(node => node.Leader == leader.Id);
            },
            "the nodes do not agree on a leader", cancellationToken);
        return leader!;
    }

    /// <summary>Stops a node gracefully, as SIGTERM does. To test a crash, kill a real process.</summary>
    public async Task StopNodeAsync(int index)
    {
        var node = Node(index);
        _nodes[index] = null;
        await _cluster.StopSiloAsync(node.Silo);
    }

    /// <summary>Starts a stopped node with its data directory. An in-memory node returns as a new, non-voting node.</summary>
    public async Task<DoozerTestNode> StartNodeAsync(int index)
    {
        if (_nodes[index] is not null)
        {
            throw new InvalidOperationException($"node {index} is already running");
        }

        var silo = await _cluster.StartSiloAsync(index, _cluster.Options);
        return _nodes[index] = new DoozerTestNode(index, silo);
    }

    /// <summary>Adds a node and waits until it has joined and, if <paramref name="votes"/> is true, is a voter.</summary>
    public async Task<DoozerTestNode> AddNodeAsync(bool votes = true, CancellationToken cancellationToken = default)
    {
        _nodes.Add(null);
        var node = await StartNodeAsync(_nodes.Count - 1);
        await UntilAsync(() => node.Store.HasJoined, $"node {node.Index} has not joined", cancellationToken);
        if (votes)
        {
            await AddVoterAsync(node.Index, node.Id, cancellationToken);
            await UntilAsync(() => node.IsVoter, $"node {node.Index} is not a voter", cancellationToken);
        }

        return node;
    }

    /// <summary>Stops a node and restarts it with its data directory.</summary>
    public async Task<DoozerTestNode> RestartNodeAsync(int index)
    {
        await StopNodeAsync(index);
        return await StartNodeAsync(index);
    }

    /// <summary>Waits until a condition holds.</summary>
    /// <exception cref="TimeoutException">The condition did not hold within <see cref="DoozerTestClusterOptions.StartTimeout"/>.
    /// The message contains <paramref name="problem"/> and the state of each node.</exception>
    public async Task UntilAsync(Func<bool> condition, string problem, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(condition);
        var started = TimeProvider.System.GetTimestamp();
        while (!condition())
        {
            if (TimeProvider.System.GetElapsedTime(started) > _options.StartTimeout)
            {
                throw new TimeoutException(
                    $"after {_options.StartTimeout.TotalSeconds:0.#} s {problem}; "
                    + string.Join("; ", Nodes.Select(node => node.Describe())));
            }

            await Task.Delay(10, cancellationToken);
        }
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _cluster.StopClusterClientAsync();
        await Task.WhenAll(Nodes.Select(node => _cluster.StopSiloAsync(node.Silo)));
        await _cluster.DisposeAsync();
        if (_root is not null)
        {
            Directory.Delete(_root, recursive: true);
        }
    }

    private async Task StartAllAsync(CancellationToken cancellationToken)
    {
        await StartNodeAsync(0);
        await Task.WhenAll(Enumerable.Range(1, _nodes.Count - 1).Select(StartNodeAsync));
        await UntilAsync(() => Nodes.All(node => node.Store.HasJoined), "not all nodes have joined", cancellationToken);
    }

    private async Task AddVotersAsync(CancellationToken cancellationToken)
    {
        for (var slot = 1; slot < _nodes.Count; slot++)
        {
            await AddVoterAsync(slot, Node(slot).Id, cancellationToken);
        }

        await UntilAsync(() => Nodes.All(SeesAllVoters), "not all nodes are voters", cancellationToken);
        await LeaderAsync(cancellationToken);
    }

    /// <summary>
    /// Makes a node a voter in each store, as an operator would, unless the leader has already filled the slot. It names the node
    /// explicitly, because a leader never grows from one voter to two automatically.
    /// </summary>
    private async Task AddVoterAsync(int slot, NodeId voter, CancellationToken cancellationToken)
    {
        var node = Nodes[0];
        foreach (var name in node.Services.GetRequiredService<IOptions<DoozerOptions>>().Value.Stores)
        {
            var store = node.GetStore(name);
            await UntilAsync(
                () => ControlFiles.Address(store.Current, voter) is not null,
                $"node {voter} has not registered",
                cancellationToken);
            var request = new WriteRequest(
                store.NewRequestId(), WriteKind.Set, $"{ControlFiles.VotersDirectory}/{slot}",
                Encoding.UTF8.GetBytes(voter.Value), Revision.Missing);
            var reply = await store.WriteAsync(request, cancellationToken);
            for (var attempt = 1;
                attempt < AddVoterAttempts && reply.Error is DoozerErrorCode.Unavailable or DoozerErrorCode.OutcomeUnknown;
                attempt++)
            {
                // On a busy machine, the leader may change meanwhile. The retry has the same id, so it is applied at most once.
                reply = await store.WriteAsync(request, cancellationToken);
            }

            if (reply.Error is not (DoozerErrorCode.None or DoozerErrorCode.RevisionMismatch))
            {
                throw DoozerException.From(
                    reply.Error, $"could not assign voter slot {slot} to node {voter}: {reply.Detail ?? reply.Error.ToString()}");
            }
        }
    }

    private bool SeesAllVoters(DoozerTestNode node) =>
        node.IsVoter && ControlFiles.Voters(node.Store.Current).Count == _nodes.Count;

    private void ConfigureSilo(InProcessTestSiloSpecificOptions silo, ISiloBuilder builder)
    {
        // Before a silo exists, the test cluster exposes only its name: Silo_0, Silo_1 and so on.
        var number = silo.SiloName.AsSpan(silo.SiloName.IndexOf('_', StringComparison.Ordinal) + 1);
        var index = int.Parse(number, CultureInfo.InvariantCulture);
        builder.AddDoozer(options =>
        {
            options.InMemory = _root is null;
            options.DataDirectory = _root is null ? null : Path.Combine(_root, $"node-{index}");
            options.Address = $"127.0.0.1:{8046 + index}";
            _options.ConfigureNode?.Invoke(index, options);
        });
        _options.ConfigureSilo?.Invoke(builder);
        if (!builder.Services.Any(service => service.ServiceType == typeof(IDoozer) && !service.IsKeyedService))
        {
            builder.Services.AddDoozerClient();
        }
    }

    private void ConfigureClient(IClientBuilder builder)
    {
        // A restarted silo has a new port, and Orleans looks for new gateways once a minute by default.
        builder.Configure<GatewayOptions>(options => options.GatewayListRefreshPeriod = TimeSpan.FromMilliseconds(250));
        builder.UseDoozer(options => _options.ConfigureDoozerClient?.Invoke(options));
        builder.Services.TryAddSingleton(TimeProvider.System);
        _options.ConfigureClient?.Invoke(builder);
    }
}
