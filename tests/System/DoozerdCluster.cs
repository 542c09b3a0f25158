using Orleans.Doozer.Protocol.Wire;
using Orleans.Doozer.SystemTests.Scripts;

namespace Orleans.Doozer.SystemTests;

/// <summary>Which nodes a cluster is made of.</summary>
/// <param name="Addresses">Where each serves clients.</param>
internal sealed record ClusterPlan(IReadOnlyList<ServerAddress> Addresses)
{
    /// <summary>Further options of every node.</summary>
    public IReadOnlyList<string> Options { get; init; } = [];

    /// <summary>The port of the first node's web view; null for none.</summary>
    public int? Web { get; init; }

    /// <summary>The file to run.</summary>
    public string Program { get; init; } = Programs.Doozerd;

    /// <summary>The command that runs each node's program.</summary>
    public Func<int, IReadOnlyList<string>> Wrapper { get; init; } = _ => [];

    public static ClusterPlan OnLoopback(int nodes) =>
        new([.. TestPorts.TakeForDoozerd(nodes).Select(port => new ServerAddress("127.0.0.1", port))]);
}

/// <summary>doozerd processes that all vote. Their command lines differ in their own address only.</summary>
internal sealed class DoozerdCluster : IAsyncDisposable
{
    private readonly ClusterPlan _plan;

    // Includes the processes that were replaced, whose logs must be checked too.
    private readonly List<DoozerdProcess> _created = [];

    /// <summary>A cluster whose nodes are not started yet.</summary>
    public DoozerdCluster(ClusterPlan plan)
    {
        _plan = plan;
        for (var i = 0; i < plan.Addresses.Count; i++)
        {
            Nodes.Add(Create(i, plan.Program));
        }
    }

    /// <summary>The directory of the nodes' data and logs.</summary>
    public string Root { get; } = Directory.CreateTempSubdirectory("doozer-system-").FullName;

    /// <summary>Whether that directory stays when all is over.</summary>
    public bool IsKept { get; set; }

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

    /// <summary>Starts those that do not run, and waits until all vote.</summary>
    public async Task StartNodesAsync()
    {
        await Task.WhenAll(Nodes.Where(node => !node.IsRunning).Select(node => node.StartAsync()));
        await WaitForVotersAsync(Nodes);
    }

    /// <summary>Deletes the data of a node that does not run. It comes back with the same command line, as another node with a log of its own.</summary>
    public void Wipe(int index)
    {
        if (Directory.Exists(DataOf(index)))
        {
            // It may have been killed before it had any.
            Directory.Delete(DataOf(index), recursive: true);
        }

        Replace(index);
    }

    /// <summary>Gives a node that does not run a new process, perhaps with more options than the others.</summary>
    public void Replace(int index, params string[] options) => Nodes[index] = Create(index, _plan.Program, options);

    /// <summary>Gives it a process of another program, with the same command line.</summary>
    public void Upgrade(int index, string program) => Nodes[index] = Create(index, program);

    /// <summary>The directory of a node's data.</summary>
    public string DataOf(int index) => Path.Combine(Root, $"n{index}");

    /// <summary>Which node leads, as the nodes' own logs tell.</summary>
    public int FindLeader()
    {
        // Two candidates may draw the same round; then the name decides.
        var newest = (Ballot: (Round: -1L, Name: ""), Node: -1);
        foreach (var log in Nodes.Select(node => node.Log))
        {
            foreach (var line in log.Split('\n').Where(line => line.Contains("the leader is", StringComparison.Ordinal)))
            {
                var ballot = line[(line.LastIndexOf(' ') + 1)..].Trim();
                var dot = ballot.IndexOf('.', StringComparison.Ordinal);
                var drawn = (Round: long.Parse(ballot[..dot], System.Globalization.CultureInfo.InvariantCulture), Name: ballot[(dot + 1)..]);
                if (drawn.Round > newest.Ballot.Round || (drawn.Round == newest.Ballot.Round && string.CompareOrdinal(drawn.Name, newest.Ballot.Name) > 0))
                {
                    newest = (drawn, Nodes.FindIndex(node => node.Log.Contains($"node {drawn.Name} of cluster", StringComparison.Ordinal)));
                }
            }
        }

        return newest.Node;
    }

    public async ValueTask DisposeAsync()
    {
        // Every process is killed even if the log of one fails its check.
        await Task.WhenAll(_created.Union(Nodes).Select(node => node.DisposeAsync().AsTask()));

        if (!IsKept)
        {
            Directory.Delete(Root, recursive: true);
        }
    }

    /// <summary>Waits until some nodes are the voters, and the keepers of the membership register: before it has followed them, a founder
    /// that is killed takes it along.</summary>
    public static async Task WaitForVotersAsync(IEnumerable<DoozerdProcess> nodes)
    {
        using var board = new StatusBoard([.. nodes.Select(node => node.Address)]);
        await board.WaitUntilAgreedAsync(TimeSpan.FromSeconds(60), default);
    }

    private DoozerdProcess Create(int index, string program, params string[] options)
    {
        var address = _plan.Addresses[index];
        var web = index == 0 && _plan.Web is { } port ? $"{address.Host}:{port}" : "false";
        var attach = _plan.Addresses.Count == 1 ? [] : _plan.Addresses.SelectMany(other => new[] { "-a", $"{other}" });
        string[] arguments = ["-l", $"{address}", "-w", web, "-d", DataOf(index), .. attach, .. _plan.Options, .. options];
        var node = new DoozerdProcess(address.Host, address.Port, arguments)
        {
            Program = program,
            Wrapper = _plan.Wrapper(index),
            LogFile = Path.Combine(Root, $"n{index}.log"),
        };
        _created.Add(node);
        return node;
    }
}
