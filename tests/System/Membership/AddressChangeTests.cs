namespace Orleans.Doozer.SystemTests;

/// <summary>Tests nodes that restart with a different -l address.</summary>
public sealed class AddressChangeTests : IAsyncLifetime
{
    private readonly string _root = Directory.CreateTempSubdirectory("doozer-moves-").FullName;
    private readonly int[] _ports = TestPorts.TakeForDoozerd(8);
    private readonly List<DoozerdProcess> _started = [];

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        foreach (var node in _started)
        {
            await node.DisposeAsync();
        }

        Directory.Delete(_root, recursive: true);
    }

    [Fact]
    [Trait(Tier.Name, Tier.Scheduled)]
    public async Task Nodes_RestartedWithNewAddresses_RemainTheSameCluster()
    {
        await Start(0, attach: null, "n0").WaitAsync();
        await Task.WhenAll(Start(1, attach: 0, "n1").WaitAsync(), Start(2, attach: 0, "n2").WaitAsync());
        await DoozerdCluster.WaitForVotersAsync(_started);
        await WriteAsync(_started[0], "/before");

        // The nodes restart together, because a single node has no majority and would never become ready.
        await Task.WhenAll(_started.Select(node => node.KillAsync()));
        var nodes = new List<DoozerdProcess> { Start(3, attach: null, "n0"), Start(4, attach: 3, "n1"), Start(5, attach: 3, "n2") };
        await DoozerdCluster.WaitForVotersAsync(nodes);
        await WriteAsync(nodes[1], "/after");
        foreach (var node in nodes)
        {
            await RequireFileAsync(node, "/before", "x");
            await RequireFileAsync(node, "/after", "x");
        }

        // When only one node moves, the others find it at its new address.
        await nodes[2].KillAsync();
        nodes[2] = Start(6, attach: 3, "n2");
        await DoozerdCluster.WaitForVotersAsync(nodes);
        var id = await IdAsync(nodes[2]);
        await RequireFileAsync(nodes[1], $"/ctl/node/{id}/addr", $"127.0.0.1:{_ports[6]}");
        await RequireFileAsync(nodes[1], $"/ctl/ns/local/{id}", $"127.0.0.1:{_ports[6]}");

        using var membership = new MembershipView();
        var registers = nodes.Select(node => $"127.0.0.1:{node.Port + 15_000}").Order(StringComparer.Ordinal).ToList();
        await Wait.UntilAsync(
            async () => (await membership.ReadAsync(nodes[0].Address))?.Acceptors.Select(peer => peer.Address).Order(StringComparer.Ordinal)
                .SequenceEqual(registers) == true,
            $"the membership register's acceptors are {string.Join(", ", registers)}");

        // The moved node's vote is now required, in both the store and the membership register.
        await nodes[1].KillAsync();
        await WriteAsync(nodes[0], "/with-the-moved-one");
        await RequireFileAsync(nodes[2], "/with-the-moved-one", "x");
        await RequireFileAsync(Start(7, attach: 6, "fresh"), "/before", "x");
    }

    private DoozerdProcess Start(int port, int? attach, string data)
    {
        var node = new DoozerdProcess(_ports[port], attach is { } other ? _ports[other] : null, Path.Combine(_root, data));
        _started.Add(node);
        node.Start();
        return node;
    }

    private static async Task<string> IdAsync(DoozerdProcess node)
    {
        using var client = new NodeClient(node.Address);
        return (await client.StatusAsync())!.Node;
    }

    private static async Task WriteAsync(DoozerdProcess node, string path)
    {
        using var client = new NodeClient(node.Address);
        await Wait.UntilAsync(async () => (await client.SetAsync(path, "x")).Outcome == Outcome.Ok, $"{node.Uri} acknowledges a write");
    }

    private static async Task RequireFileAsync(DoozerdProcess node, string path, string text)
    {
        using var client = new NodeClient(node.Address);
        await Wait.UntilAsync(async () => (await client.GetAsync(path))?.Value == text, $"{path} is {text} at {node.Uri}");
    }
}
