namespace Orleans.Doozer.Viewer.BrowserTests;

/// <summary>Real doozerd processes, the first with a web UI.</summary>
internal sealed class Servers : IAsyncDisposable
{
    private readonly int _web = TestPorts.Take();
    private readonly string _root = Directory.CreateTempSubdirectory("doozer-browser-").FullName;

    private Servers()
    {
    }

    public List<DoozerdProcess> Nodes { get; } = [];

    public StoreClient Client { get; private set; } = null!;

    public string Address => $"http://127.0.0.1:{_web}";

    public static async Task<Servers> StartAsync(int nodes, string? readWrite, string? readOnly, string[] options)
    {
        var servers = new Servers();
        try
        {
            await servers.StartNodesAsync(nodes, readWrite, readOnly, options);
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
        foreach (var node in Nodes)
        {
            await node.DisposeAsync();
        }

        Directory.Delete(_root, recursive: true);
    }

    private async Task StartNodesAsync(int nodes, string? readWrite, string? readOnly, string[] options)
    {
        var ports = TestPorts.TakeForDoozerd(nodes);
        for (var i = 0; i < nodes; i++)
        {
            Nodes.Add(CreateNode(ports[i], i == 0 ? null : ports[0], readWrite, readOnly, options));
        }

        await Nodes[0].StartAsync();
        await Task.WhenAll(Nodes.Skip(1).Select(node => node.StartAsync()));

        Client = await StoreClient.OpenAsync(ports[^1], readWrite);

        // A node serves its own clients before it has joined, but accepts no writes until then.
        await Wait.UntilAsync(async () => await Client.CountVotersAsync() == nodes, "all nodes vote");
    }

    private DoozerdProcess CreateNode(int port, int? attach, string? readWrite, string? readOnly, string[] options)
    {
        string[] data = options.Contains("--memory") ? [] : ["-d", Path.Combine(_root, $"n{port}")];
        string[] attached = attach is null ? ["-w", $"127.0.0.1:{_web}"] : ["-w", "false", "-a", $"127.0.0.1:{attach}"];
        var node = new DoozerdProcess("127.0.0.1", port, ["-l", $"127.0.0.1:{port}", .. data, .. attached, .. options]);
        node.Environment["DOOZER_RWSECRET"] = readWrite ?? "";
        node.Environment["DOOZER_ROSECRET"] = readOnly ?? "";
        return node;
    }
}
