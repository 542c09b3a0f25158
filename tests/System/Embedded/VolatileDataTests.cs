using System.Text.Json.Nodes;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Doozer.Runtime.Node;
using Orleans.Doozer.TestingHost;

namespace Orleans.Doozer.SystemTests.Embedded;

/// <summary>Tests how both hosts treat a data directory in memory.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class VolatileDataTests : IDisposable
{
    private readonly string _directory = $"/dev/shm/doozer-{Guid.NewGuid():N}";
    private readonly int _port = HostedSilo.TakePorts(1)[0];

    public VolatileDataTests() => Directory.CreateDirectory(_directory);

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public async Task DeployedSilo_NoJournal_IsRefusedAndCreatesNothing()
    {
        await using var silo = new HostedSilo(_port, _directory, [], isTemporary: false);

        var error = await Assert.ThrowsAsync<OrleansConfigurationException>(silo.StartAsync);

        Assert.Contains($"'{_directory}' will be lost", error.Message, StringComparison.Ordinal);
        Assert.Contains("Orleans:Doozer:Temporary", error.Message, StringComparison.Ordinal);
        Assert.Empty(Directory.GetFileSystemEntries(_directory));
    }

    [Theory]
    [InlineData("Production", true)]
    [InlineData("Development", false)]
    public void IndividualCalls_NoJournal_AreRefusedOnlyIfDeployed(string environment, bool isRefused)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new() { EnvironmentName = environment });
        builder.UseOrleans(silo => silo.UseLocalhostClustering().AddDoozer(store => store.DataDirectory = _directory));
        using var host = builder.Build();

        var error = Record.Exception(host.Services.GetRequiredService<NodeIdentity>);

        Assert.Equal(isRefused, error is OrleansConfigurationException);
        Assert.Equal(isRefused, Directory.GetFileSystemEntries(_directory).Length == 0);
    }

    [Theory]
    [InlineData("-l 0.0.0.0 --advertise 127.0.0.1 --insecure")]
    [InlineData("restore backup -l 0.0.0.0 --advertise 127.0.0.1 --insecure")]
    [InlineData("restore backup --external-membership")]
    [InlineData("restore backup --section Orleans:Doozer")]
    [InlineData("--section Orleans:Doozer")]
    public async Task DeployedDoozerd_NoJournal_IsRefusedAndCreatesNothing(string command)
    {
        var arguments = command.Replace("0.0.0.0", $"0.0.0.0:{_port}", StringComparison.Ordinal).Split(' ');
        var variables = new Dictionary<string, string> { ["Orleans__Doozer__Address"] = $"127.0.0.1:{_port}" };

        var result = await Programs.RunAsync(Programs.Doozerd, [.. arguments, "-d", _directory], environment: variables);

        Assert.Equal(1, result.ExitCode);
        Assert.Matches($"'{_directory}' will be lost.*--temporary", result.Error);
        Assert.Empty(Directory.GetFileSystemEntries(_directory));
    }

    [Fact]
    public async Task DeployedSilo_ExistingJournal_WarnsInItsLogAndItsStatusButIsHealthy()
    {
        await using (var temporary = new HostedSilo(_port, _directory, [], isTemporary: true))
        {
            await temporary.StartAsync();
            Assert.False(temporary.HasWarned(_directory));
        }

        await using var silo = new HostedSilo(_port, _directory, [], isTemporary: false);

        await silo.StartAsync();

        Assert.True(silo.HasWarned(_directory));
        await AssertStatusAsync();
        Assert.False(File.Exists(Path.Combine(_directory, ".gitignore")));
    }

    [Fact]
    public async Task DoozerdOnLoopback_NoJournal_WarnsInItsLogAndItsStatusButIsHealthy()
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
