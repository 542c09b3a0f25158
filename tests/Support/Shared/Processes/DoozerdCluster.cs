using Orleans.Doozer.Protocol.Wire;

namespace Orleans.Doozer.Testing;

/// <summary>Specifies the nodes of a cluster.</summary>
/// <param name="Addresses">The client address of each node.</param>
internal sealed record ClusterPlan(IReadOnlyList<ServerAddress> Addresses)
{
    /// <summary>Gets additional options for every node.</summary>
    public IReadOnlyList<string> Options { get; init; } = [];

    /// <summary>Gets the port of the first node's web UI, or null for none.</summary>
    public int? Web { get; init; }

    /// <summary>The command that runs each node's program.</summary>
    public Func<int, IReadOnlyList<string>> Wrapper { get; init; } = _ => [];

    /// <summary>Gets a node's arguments by its address and data directory, in place of the usual ones.</summary>
    public Func<ServerAddress, string, string[]>? Arguments { get; init; }

    public static ClusterPlan OnLoopback(int nodes) =>
        new([.. TestPorts.TakeForDoozerd(nodes).Select(port => new ServerAddress("127.0.0.1", port))]);
}

/// <summary>A cluster of doozerd processes that are all voters. Their command lines differ only in their own address.</summary>
internal sealed class DoozerdCluster : IAsyncDisposable
{
    private readonly ClusterPlan _plan;
    private readonly FailureLogs _logs;

    // Includes the processes that were replaced, whose logs must be checked too.
    private readonly List<DoozerdProcess> _created = [];

    /// <summary>Creates the cluster without starting its nodes.</summary>
    public DoozerdCluster(ClusterPlan plan)
    {
        _plan = plan;
        _logs = new(Root);
        for (var i = 0; i < plan.Addresses.Count; i++)
        {
            Nodes.Add(Create(i));
        }
    }

    /// <summary>The directory of the nodes' data and logs.</summary>
    public string Root { get; } = Directory.CreateTempSubdirectory("doozer-system-").FullName;

    public List<DoozerdProcess> Nodes { get; } = [];

    public string Uri => "doozer:?" + string.Join('&', Nodes.Select(node => $"ca={node.Address}"));

    public static Task<DoozerdCluster> StartAsync(int nodes = 3) => StartAsync(ClusterPlan.OnLoopback(nodes));

    public static async Task<DoozerdCluster> StartAsync(ClusterPlan plan)
    {
        var cluster = new DoozerdCluster(plan);
        try
        {
            await cluster.StartNodesAsync();
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    /// <summary>Starts the stopped nodes and waits until all are voters.</summary>
    public async Task StartNodesAsync()
    {
        await Task.WhenAll(Nodes.Where(node => !node.IsRunning).Select(node => node.StartAsync()));
        await WaitForVotersAsync(Nodes);
    }

    /// <summary>Deletes a stopped node's data. It restarts with the same command line as a new node with its own log.</summary>
    public void Wipe(int index)
    {
        if (Directory.Exists(DataOf(index)))
        {
            // The node may have been killed before it created its data directory.
            Directory.Delete(DataOf(index), recursive: true);
        }

        Replace(index);
    }

    /// <summary>Creates a new process for a stopped node, optionally with additional options.</summary>
    public void Replace(int index, params string[] options) => Nodes[index] = Create(index, options);

    /// <summary>Runs a command of doozerd, such as <c>recover</c>, with the options of a stopped node.</summary>
    public Task<ProgramResult> RunCommandAsync(int index, params string[] command) =>
        Programs.RunAsync(Programs.Doozerd, [.. command, .. ArgumentsOf(index, [])]);

    /// <summary>Returns a node's data directory.</summary>
    public string DataOf(int index) => Path.Combine(Root, $"n{index}");

    /// <summary>Asks the nodes for their leader until they name one that responds, and returns its index.</summary>
    public async Task<int> FindLeaderAsync()
    {
        using var poller = new StatusPoller([.. Nodes.Select(node => node.Address)]);
        return await poller.WaitForLeaderAsync();
    }

    public async ValueTask DisposeAsync()
    {
        try
        {
            // Every process is killed even if the log of one fails its check.
            await Task.WhenAll(_created.Union(Nodes).Select(node => node.DisposeAsync().AsTask()));
        }
        finally
        {
            _logs.Dispose();
        }

        Directory.Delete(Root, recursive: true);
    }

    /// <summary>
    /// Waits until the given nodes are the voters and the acceptors of the membership register. Until the register has moved to
    /// them, killing the bootstrap node makes it unavailable.
    /// </summary>
    public static async Task WaitForVotersAsync(IEnumerable<DoozerdProcess> nodes)
    {
        using var board = new StatusPoller([.. nodes.Select(node => node.Address)]);
        await board.WaitUntilAgreedAsync(TimeSpan.FromSeconds(60), default);
    }

    private string[] ArgumentsOf(int index, string[] options)
    {
        var address = _plan.Addresses[index];
        var web = index == 0 && _plan.Web is { } port ? $"{address.Host}:{port}" : "false";
        var attach = _plan.Addresses.Count == 1 ? [] : _plan.Addresses.SelectMany(other => new[] { "-a", $"{other}" });
        string[] arguments = ["-l", $"{address}", "-w", web, "-d", DataOf(index), .. attach, .. _plan.Options, .. options];
        return _plan.Arguments?.Invoke(address, DataOf(index)) ?? arguments;
    }

    private DoozerdProcess Create(int index, params string[] options)
    {
        var address = _plan.Addresses[index];
        var node = new DoozerdProcess(address.Host, address.Port, ArgumentsOf(index, options))
        {
            Wrapper = _plan.Wrapper(index),
            LogFile = Path.Combine(Root, $"n{index}.log"),
        };
        _created.Add(node);
        return node;
    }
}
