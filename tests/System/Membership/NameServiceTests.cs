namespace Orleans.Doozer.SystemTests;

/// <summary>Tests clusters that are discovered or bootstrapped by name through a boot cluster (-b).</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class NameServiceTests(SharedNode boot) : IClassFixture<SharedNode>, IAsyncLifetime
{
    private static int _names;
    private readonly string _name = $"east{Interlocked.Increment(ref _names)}";
    private readonly string _root = Directory.CreateTempSubdirectory("doozer-names-").FullName;
    private readonly int[] _ports = TestPorts.TakeForDoozerd(5);
    private readonly List<DoozerdProcess> _started = [];
    private DoozerdProcess _boot = null!;

    private string BootUri => _boot.Uri;

    public async Task InitializeAsync() => _boot = (await boot.StartAsync()).Nodes[0];

    public async Task DisposeAsync()
    {
        foreach (var node in _started)
        {
            await node.DisposeAsync();
        }

        Directory.Delete(_root, recursive: true);
    }

    [Fact]
    public async Task ThreeNodes_StartedAtOnceWithAName_OneBootstrapsAndTheNameResolvesToAllThree()
    {
        var nodes = Enumerable.Range(1, 3).Select(index => Node(index, $"n{index}")).ToList();
        nodes.ForEach(node => node.Start());
        await Task.WhenAll(nodes.Select(node => node.WaitAsync()));

        Assert.Single(nodes, HasBootstrapped);
        Assert.Single(nodes.Select(ClusterOf).Distinct());
        await WaitForEntriesAsync(nodes.Select(node => $"127.0.0.1:{node.Port}"));
        Assert.Equal(IdOf(nodes.Single(HasBootstrapped)), (await BootAsync("", "get", $"/ctl/boot/{_name}")).Output);
        var added = await Programs.RunAsync(Programs.Doozer, ["-b", BootUri, "-a", $"doozer:?cn={_name}", "add", "/by/name"], "x");
        Assert.True(added.ExitCode == 0, added.Error);

        // The first node loses its directory and rejoins the same cluster as a new node.
        var first = nodes.Single(HasBootstrapped);
        await first.KillAsync();
        var reborn = Node(nodes.IndexOf(first) + 1, "reborn");
        reborn.Start();
        await reborn.WaitAsync();
        Assert.False(HasBootstrapped(reborn));
        Assert.Equal(ClusterOf(first), ClusterOf(reborn));
        await RequireReadAsync(reborn, "/by/name");

        // A restart does not require the boot cluster.
        await _boot.KillAsync();
        await reborn.KillAsync();
        await reborn.StartAsync();
        await RequireReadAsync(reborn, "/by/name");
    }

    [Fact]
    [Trait(Tier.Name, Tier.Scheduled)]
    public async Task FirstNode_CrashedBetweenClaimingTheNameAndBootstrap_ResumesOnRestartWhileOthersWait()
    {
        // Such a crash leaves a node with an identity but no cluster.
        await using (var crashed = new DoozerdProcess(_ports[1], attach: _ports[4], Path.Combine(_root, "n1")))
        {
            crashed.Start();
            await Wait.UntilAsync(() => Task.FromResult(crashed.Log.Contains("Waiting to join", StringComparison.Ordinal)), "the node has an identity");
            await crashed.KillAsync();
            Assert.Equal(0, (await BootAsync(JournalIdOf(crashed), "add", $"/ctl/boot/{_name}")).ExitCode);
        }

        var second = Node(2, "n2");
        second.Start();
        await Wait.UntilAsync(() => Task.FromResult(second.Log.Contains($"took the name '{_name}' first", StringComparison.Ordinal)), "the node logs which node claimed the name");

        var first = Node(1, "n1");
        first.Start();
        await Task.WhenAll(first.WaitAsync(), second.WaitAsync());

        Assert.True(HasBootstrapped(first));
        Assert.False(HasBootstrapped(second));
        Assert.Equal(ClusterOf(first), ClusterOf(second));
    }

    [Fact]
    public async Task Node_BootClusterDownOrSilent_LogsWaitsAndContinuesWhenItIsUp()
    {
        await _boot.KillAsync();
        var node = Node(1, "n1");
        node.Start();
        await Wait.UntilAsync(() => Task.FromResult(node.Log.Contains("Waiting for the boot cluster", StringComparison.Ordinal)), "the node logs that it is waiting");
        Assert.Contains($"{_boot.Address}: connection refused", node.Log, StringComparison.Ordinal);
        Assert.Equal(0, await node.StopAsync());

        node.Start();
        await _boot.StartAsync();
        await node.WaitAsync();

        Assert.True(HasBootstrapped(node));
        await WaitForEntriesAsync([$"127.0.0.1:{node.Port}"]);
    }

    [Fact]
    [Trait(Tier.Name, Tier.Scheduled)]
    public async Task Node_NameOwnedByAnotherCluster_ReportsItAndKeepsItsEntries()
    {
        Assert.Equal(0, (await BootAsync("127.0.0.1:1", "add", $"/ctl/ns/{_name}/AAAAAAAAAAAAAAAA")).ExitCode);

        // This node bootstrapped without the boot cluster, under a name that is already registered there.
        var founder = new DoozerdProcess("127.0.0.1", _ports[1], ["-l", $"127.0.0.1:{_ports[1]}", "-c", _name, "-d", Path.Combine(_root, "n1")]);
        _started.Add(founder);
        founder.Start();
        await founder.WaitAsync();
        Assert.Equal(0, await founder.StopAsync());
        var named = Node(1, "n1");
        named.Start();
        await named.WaitAsync();

        await Wait.UntilAsync(() => Task.FromResult(named.Log.Contains("another cluster of this name", StringComparison.Ordinal)), "the node logs the name conflict");
        Assert.Equal("127.0.0.1:1", (await BootAsync("", "get", $"/ctl/ns/{_name}/AAAAAAAAAAAAAAAA")).Output);
    }

    private DoozerdProcess Node(int index, string data)
    {
        var address = $"127.0.0.1:{_ports[index]}";
        var node = new DoozerdProcess("127.0.0.1", _ports[index], ["-l", address, "-b", BootUri, "-c", _name, "-d", Path.Combine(_root, data)]);
        _started.Add(node);
        return node;
    }

    private Task<ProgramResult> BootAsync(string input, params string[] arguments) =>
        Programs.RunAsync(Programs.Doozer, arguments, input, BootUri);

    private async Task WaitForEntriesAsync(IEnumerable<string> addresses)
    {
        var expected = addresses.Order(StringComparer.Ordinal).ToList();
        await Wait.UntilAsync(
            async () =>
            {
                var found = new List<string>();
                foreach (var path in (await BootAsync("", "find", $"/ctl/ns/{_name}")).Output.Split('\n').Where(path => path.Count(c => c == '/') == 4))
                {
                    found.Add((await BootAsync("", "get", path)).Output);
                }

                return found.Order(StringComparer.Ordinal).SequenceEqual(expected);
            },
            $"the boot cluster lists {string.Join(", ", expected)}");
    }

    private static async Task RequireReadAsync(DoozerdProcess node, string path) => await Wait.UntilAsync(
        async () => (await Programs.RunAsync(Programs.Doozer, ["get", path], uri: node.Uri)).Output == "x", $"{path} is read at {node.Uri}");

    private static bool HasBootstrapped(DoozerdProcess node) => node.Log.Contains("Bootstrapped cluster", StringComparison.Ordinal);

    /// <summary>Parses the cluster ID from the log line "node ID of cluster 'NAME' (CLUSTER) serves on".</summary>
    private string ClusterOf(DoozerdProcess node) => Between(node.Log, $"of cluster '{_name}' (", ")");

    private static string IdOf(DoozerdProcess node) => Between(node.Log, "doozerd: node ", " ");

    private static string JournalIdOf(DoozerdProcess node) => Between(node.Log, "opened: node ", ",");

    private static string Between(string text, string start, string end)
    {
        var from = text.IndexOf(start, StringComparison.Ordinal) + start.Length;
        return text[from..text.IndexOf(end, from, StringComparison.Ordinal)];
    }
}
