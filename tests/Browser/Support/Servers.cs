namespace Orleans.Doozer.Viewer.BrowserTests;

/// <summary>Real doozerd processes, each with a web UI.</summary>
internal sealed class Servers : IAsyncDisposable
{
    private readonly Dictionary<int, int> _webPorts;
    private readonly DoozerdCluster _cluster;

    private Servers(int nodes, string[] options)
    {
        var plan = ClusterPlan.OnLoopback(nodes);
        _webPorts = plan.Addresses.ToDictionary(address => address.Port, _ => TestPorts.Take());
        _cluster = new(plan with { Arguments = (node, data) => ArgumentsOf(node.Port, plan.Addresses[0].Port, data, options) });
    }

    public List<DoozerdProcess> Nodes => _cluster.Nodes;

    public StoreClient Client { get; private set; } = null!;

    public string Address => AddressOf(0);

    public string AddressOf(int node) => $"http://127.0.0.1:{_webPorts[Nodes[node].Port]}";

    public static async Task<Servers> StartAsync(int nodes, string? readWrite, string? readOnly, string[] options)
    {
        var servers = new Servers(nodes, options);
        try
        {
            await servers.StartNodesAsync(readWrite, readOnly);
            return servers;
        }
        catch
        {
            // Nodes that already started must be stopped when another node fails to start.
            await servers.DisposeAsync();
            throw;
        }
    }

    public async ValueTask DisposeAsync()
    {
        Client?.Dispose();
        await _cluster.DisposeAsync();
    }

    private async Task StartNodesAsync(string? readWrite, string? readOnly)
    {
        foreach (var node in Nodes)
        {
            node.Environment["DOOZER_RWSECRET"] = readWrite ?? "";
            node.Environment["DOOZER_ROSECRET"] = readOnly ?? "";
            node.Environment["DOOZER_INSECURE"] = "false";
        }

        await Nodes[0].StartAsync();
        await Task.WhenAll(Nodes.Skip(1).Select(node => node.StartAsync()));

        Client = await StoreClient.OpenAsync(Nodes[^1].Port, readWrite);

        // A node serves its own clients before it has joined, but accepts no writes until then.
        await Wait.UntilAsync(async () => await Client.CountVotersAsync() == Nodes.Count, "all nodes vote");
    }

    private string[] ArgumentsOf(int port, int firstPort, string directory, string[] options)
    {
        string[] data = options.Contains("--memory") ? [] : ["-d", directory];
        string[] role = port == firstPort ? [] : ["-a", $"127.0.0.1:{firstPort}"];
        return ["-l", $"127.0.0.1:{port}", "-w", $"127.0.0.1:{_webPorts[port]}", .. data, .. role, .. options];
    }
}
