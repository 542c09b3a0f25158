using System.Text.Json.Nodes;
using Orleans.Doozer.TestingHost;

namespace Orleans.Doozer.SystemTests.Embedded;

/// <summary>Tests what both hosts report about a data directory in memory.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class VolatileDataTests : IDisposable
{
    private readonly string _directory = $"/dev/shm/doozer-{Guid.NewGuid():N}";
    private readonly int _port = HostedSilo.TakePorts(1)[0];

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public async Task Silo_DataInMemory_WarnsInItsLogAndItsStatusButIsHealthy()
    {
        await using var silo = new HostedSilo(_port, _directory, []);

        await silo.StartAsync();

        Assert.True(silo.HasWarned(_directory));
        await AssertStatusAsync();
        Assert.False(File.Exists(Path.Combine(_directory, ".gitignore")));
    }

    [Fact]
    public async Task Doozerd_DataInMemory_WarnsInItsLogAndItsStatusButIsHealthy()
    {
        using var logs = new ScratchDirectory();
        await TestPorts.UntilFreeAsync(HostedSilo.PortsOf(_port));
        using var node = ChildProcess.StartWithLog(
            "node", Programs.StartInfo(Programs.Doozerd, ["-l", $"127.0.0.1:{_port}", "-w", "false", "-d", _directory], logs.Path));

        await node.UntilAsync(() => node.LogTail().Contains("serves on", StringComparison.Ordinal), "the node serves");

        Assert.Contains($"'{_directory}' will be lost", node.LogTail(), StringComparison.Ordinal);
        await AssertStatusAsync();
    }

    [Fact]
    public async Task TestCluster_DataInMemory_HasNoWarning()
    {
        await using var cluster = await DoozerTestCluster.StartAsync(1, options =>
        {
            options.StartTimeout = TestTimes.Hang;
            options.OnDisk = true;
            options.ConfigureNode = (_, node) => node.DataDirectory = _directory;
        });

        var status = await ReadHealthyStatusAsync(cluster.ConnectionString);

        Assert.Equal("sqlite", (string?)status["nodes"]![0]!["journal"]);
        Assert.Null(status["nodes"]![0]!["dataWarning"]);
    }

    private static async Task<JsonNode> ReadHealthyStatusAsync(string uri)
    {
        JsonNode status = null!;
        await Wait.UntilAsync(
            async () =>
            {
                var result = await Programs.RunAsync(Programs.Doozer, ["status", "--json"], uri: uri);
                status = JsonNode.Parse(result.Output)!;
                return result.ExitCode == 0 && (string?)status["standing"] == "good";
            },
            "the cluster is healthy");
        return status;
    }

    private async Task AssertStatusAsync()
    {
        var status = await ReadHealthyStatusAsync($"doozer:?ca=127.0.0.1:{_port}");

        Assert.Contains(_directory, (string?)status["nodes"]![0]!["dataWarning"], StringComparison.Ordinal);
        Assert.Empty(status["notices"]!.AsArray());
    }
}
