using System.ComponentModel;
using System.Diagnostics;

namespace Orleans.Doozer.SystemTests;

/// <summary>Tests real processes whose wall clocks are skewed by a preloaded library.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class ClockTests : IAsyncLifetime
{
    private static readonly int[] Skews = [0, 3600, -3600];
    private readonly string _root = Directory.CreateTempSubdirectory("doozer-clock-").FullName;
    private readonly List<DoozerdProcess> _nodes = [];

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        foreach (var node in _nodes)
        {
            await node.DisposeAsync();
        }

        Directory.Delete(_root, recursive: true);
    }

    [SkippableFact]
    [Trait(Tier.Name, Tier.Scheduled)]
    public async Task ThreeNodes_ClocksAnHourApart_VoteAndRestartWithoutTheOneAhead()
    {
        var clock = await CompileClockAsync();
        var ports = TestPorts.TakeForDoozerd(3);
        for (var i = 0; i < 3; i++)
        {
            var node = new DoozerdProcess(ports[i], i == 0 ? null : ports[0], Path.Combine(_root, $"n{i}"));
            node.Environment["LD_PRELOAD"] = clock;
            node.Environment["CLOCK_SKEW"] = $"{Skews[i]}";
            _nodes.Add(node);
        }

        await _nodes[0].StartAsync();
        await Task.WhenAll(_nodes[1].StartAsync(), _nodes[2].StartAsync());
        await DoozerdCluster.WaitForVotersAsync(_nodes);
        RequireSkew();
        await RequireReadEverywhereAsync("/all", 0, 1, 2);

        // All nodes are killed, and the one whose clock is ahead stays down, so its last heartbeats are in the future.
        await Task.WhenAll(_nodes.Select(node => node.KillAsync()));
        await Task.WhenAll(_nodes[0].StartAsync(), _nodes[2].StartAsync());
        await RequireReadEverywhereAsync("/two-of-three", 0, 2);
    }

    [SkippableFact]
    public async Task Node_StartedTwiceInOneSecond_ServesAgain()
    {
        var node = new DoozerdProcess(TestPorts.TakeForDoozerd(1)[0], null, Path.Combine(_root, "n"));
        _nodes.Add(node);
        node.Environment["LD_PRELOAD"] = await CompileClockAsync();
        node.Environment["CLOCK_STANDS_AT"] = $"{DateTimeOffset.UtcNow.ToUnixTimeSeconds()}";
        node.Environment["CLOCK_STANDS_FOR"] = "600";
        node.Start();
        await node.WaitAsync();
        await RequireReadEverywhereAsync("/first", 0);
        Assert.Equal(0, await node.StopAsync());

        // A generation based only on the clock would equal the previous silo's, and the new silo would be considered dead.
        node.Environment["CLOCK_STANDS_FOR"] = "8";
        node.Start();
        await node.WaitAsync();

        Assert.DoesNotContain("declared this node dead", node.Log, StringComparison.Ordinal);
        await RequireReadEverywhereAsync("/second", 0);
    }

    /// <summary>Checks in the nodes' logs that the clocks are really skewed.</summary>
    private void RequireSkew()
    {
        var hours = _nodes.Select(node => DateTime.Parse(node.Log[..19], System.Globalization.CultureInfo.InvariantCulture)).ToList();
        Assert.InRange((hours[1] - hours[0]).TotalMinutes, 59, 62);
        Assert.InRange((hours[0] - hours[2]).TotalMinutes, 57, 61);
    }

    private async Task RequireReadEverywhereAsync(string directory, params int[] indexes)
    {
        foreach (var writer in indexes)
        {
            var path = $"{directory}/{writer}";
            using var client = new NodeClient(_nodes[writer].Address);
            var (outcome, revision) = await client.CreateAsync(path, path);
            Assert.Equal(Outcome.Ok, outcome);
            foreach (var index in indexes)
            {
                using var reader = new NodeClient(_nodes[index].Address);
                Assert.Equal((path, revision), await reader.GetAsync(path));
            }
        }
    }

    private async Task<string> CompileClockAsync()
    {
        var library = Path.Combine(_root, "skewed-clock.so");
        var source = Path.Combine(Programs.Root, "tests", "System", "skewed-clock.c");
        try
        {
            using var compiler = Process.Start("cc", ["-shared", "-fPIC", "-O1", "-o", library, source, "-ldl"]);
            await compiler.WaitForExitAsync();
            Assert.Equal(0, compiler.ExitCode);
        }
        catch (Win32Exception)
        {
            Skip.If(true, "the skewed clock needs a C compiler");
        }

        return library;
    }
}
