using System.Text.Json;
using Orleans.Doozer.Linearizability;
using Orleans.Doozer.Protocol.Wire;
using Xunit.Abstractions;

namespace Orleans.Doozer.SystemTests.Elastic;

internal enum DrillHost
{
    Doozerd,
    EmbeddedWithRegister,
    EmbeddedWithExternalTable,
}

/// <summary>Scales, replaces and stops a cluster under load, without an operator. A new node starts after each step.</summary>
[Collection(NodeTests.Name)]
[Trait(Tier.Name, Tier.Scheduled)]
public sealed class ElasticDrillTests(ITestOutputHelper output) : IAsyncLifetime
{
    private readonly string _root = Directory.CreateTempSubdirectory("doozer-elastic-").FullName;
    private readonly int[] _ports = TestPorts.TakeForDoozerd(13);
    private readonly List<DoozerdProcess> _nodes = [];
    private readonly Random _random =
        new(int.TryParse(Environment.GetEnvironmentVariable("DOOZER_TEST_SEED"), out var seed) ? seed : 1);
    private DrillHost _host;
    private string? _table;

    private List<DoozerdProcess> Running => [.. _nodes.Where(node => node.IsRunning).OrderBy(_ => _random.Next())];

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => Task.WhenAll(_nodes.Select(node => node.DisposeAsync().AsTask()));

    [Fact]
    public Task Doozerd_NodesComeAndGo_LosesNothing() => RunAsync(DrillHost.Doozerd);

    [Fact]
    public Task EmbeddedWithRegister_NodesComeAndGo_LosesNothing() => RunAsync(DrillHost.EmbeddedWithRegister);

    [Fact]
    public Task EmbeddedWithExternalTable_NodesComeAndGo_LosesNothing() => RunAsync(DrillHost.EmbeddedWithExternalTable);

    private async Task RunAsync(DrillHost host)
    {
        await using var table = host == DrillHost.EmbeddedWithExternalTable ? await DoozerdCluster.StartAsync(1) : null;
        _host = host;
        _table = table?.Uri;
        output.WriteLine($"The logs are in {_root}");
        await using var load = new RegisterLoad([.. _ports.Select(port => new ServerAddress("127.0.0.1", port))])
        {
            Pause = TimeSpan.FromMilliseconds(200),
        };
        load.Start();
        await StepAsync("start", AddAsync("aab"));
        List<DoozerdProcess> green;
        await using (var client = DoozerClient.Connect(UriOf(_ports), new() { SinglePort = true }))
        {
            await using var held = await client.AcquireLockAsync("drill");
            var first = Running;
            await StepAsync("scale out", AddAsync("b"));
            await StepAsync("scale out further", AddAsync("c"));
            await StepAsync("scale in", StopAsync(first.Take(2)));
            var blue = Running;
            await StepAsync("start green", AddAsync("aabb"));
            await StepAsync("stop blue", StopAsync(blue));
            await StepAsync("add a third zone", AddAsync("c"));
            green = [.. _nodes.TakeLast(5)];
            Assert.False(held.Lost.IsCancellationRequested);
            Assert.True((await held.Transaction().CommitAsync()).Succeeded);
        }

        await Wait.UntilAsync(
            async () => !(await AwaitToleranceAsync()).Contains("without zone", StringComparison.Ordinal), "any zone may fail");
        await Task.WhenAll(green.Skip(2 * _random.Next(2)).Take(2).Select(node => node.KillAsync()));
        await StepAsync("lose a zone", AddAsync("d"));
        foreach (var groupSize in new[] { _ports.Length, 1 })
        {
            var all = Running;
            foreach (var group in all.Chunk(groupSize))
            {
                await StopAsync(group);
            }

            await Task.WhenAll(all.Select(node => node.StartAsync()));
            await StepAsync($"stop all, {groupSize} at a time", AddAsync("d"));
        }

        await load.StopAsync();
        var result = LinearizabilityChecker.Check(load.History);
        Assert.True(result.Verdict == Verdict.Linearizable, result.Explanation);
        await Task.WhenAll(Running.Select(node => node.KillAsync()));
        Directory.Delete(_root, recursive: true);

        async Task StepAsync(string name, Task step)
        {
            await step;
            await AwaitToleranceAsync();
            await load.WaitForOperationsAsync(20);
            output.WriteLine($"{name}: {load.History.Count} operations so far");
        }
    }

    private static string UriOf(IEnumerable<int> ports) =>
        $"doozer:?{string.Join('&', ports.Select(port => $"ca=127.0.0.1:{port}"))}";

    private async Task StopAsync(IEnumerable<DoozerdProcess> nodes)
    {
        var started = TimeProvider.System.GetTimestamp();
        Assert.All(await Task.WhenAll(nodes.Select(node => node.StopAsync())), code => Assert.Equal(0, code));
        output.WriteLine($"  stopped in {TimeProvider.System.GetElapsedTime(started).TotalSeconds:0.0} s");
    }

    private async Task<string> AwaitToleranceAsync()
    {
        var uri = UriOf(_nodes.Where(node => node.IsRunning).Select(node => node.Port));
        var status = await Programs.RunAsync(Programs.Doozer, ["status", "--wait", "--timeout", "60s"], uri: uri, seconds: 90);
        Assert.True(status.ExitCode == 0, status.Output + status.Error);
        if (_host != DrillHost.Doozerd)
        {
            // The load uses only the default store.
            var read = await Programs.RunAsync(Programs.Doozer, ["--store", "prices", "rev"], uri: uri);
            Assert.True(read.ExitCode == 0, read.Error);
        }

        return status.Output;
    }

    private Task AddAsync(string zones)
    {
        var seeds = _ports[..(_nodes.Count + zones.Length)];
        var added = zones.Select((zone, index) => Create(_ports[_nodes.Count + index], seeds, $"{zone}")).ToList();
        _nodes.AddRange(added);
        return Task.WhenAll(added.Select(node => node.StartAsync()));
    }

    private DoozerdProcess Create(int port, int[] seeds, string zone)
    {
        var data = Path.Combine(_root, $"{port}");
        if (_host != DrillHost.Doozerd)
        {
            var silo = JsonSerializer.Serialize(new ElasticSilo(port, seeds, data) { Zone = zone, Table = _table });
            return new("127.0.0.1", port, [ElasticSilo.Command, silo])
            {
                Program = Path.ChangeExtension(typeof(ElasticSilo).Assembly.Location, null),
                LogFile = data + ".log",
            };
        }

        string[] arguments =
        [
            "-l", $"127.0.0.1:{port}", "-w", "false", "-d", data, "--zone", zone, "--timeout", "8", "--election-timeout", "1000",
            .. seeds.SelectMany(other => new[] { "-a", $"127.0.0.1:{other}" }),
        ];
        return new("127.0.0.1", port, arguments) { LogFile = data + ".log" };
    }
}
