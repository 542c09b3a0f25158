using System.Diagnostics;
using System.Globalization;
using Orleans.Doozer.Security;
using Xunit.Abstractions;

namespace Orleans.Doozer.SystemTests;

/// <summary>Tests processes in which no pool thread runs. A lease's TTL passes in real time, so the tests wait.</summary>
public abstract class StarvedProcesses : IDisposable
{
    protected static readonly string[] Transports = ["tcp", "orleans", "cluster-client"];
    private static readonly string Program = Path.ChangeExtension(typeof(StarvedProcesses).Assembly.Location, null);

    private readonly List<ChildProcess> _holders = [];

    protected List<Process> Holders => _holders.ConvertAll(holder => holder.Process);

    public void Dispose()
    {
        _holders.ForEach(holder => holder.Dispose());
        GC.SuppressFinalize(this);
    }

    protected static async Task<string> ReadAsync(Process holder) =>
        await holder.StandardOutput.ReadLineAsync().WaitAsync(TestTimes.Hang) ?? await holder.StandardError.ReadToEndAsync();

    protected async Task StartAsync(string uri, IReadOnlyList<string> wrapper, Dictionary<string, string>? environment = null)
    {
        foreach (var transport in Transports)
        {
            string[] command = [.. wrapper, Program, "starved", uri, transport];
            _holders.Add(new(Programs.StartInfo(command[0], command[1..], Path.GetTempPath(), environment: environment)));
        }

        Assert.All(await Task.WhenAll(Holders.Select(ReadAsync)), line => Assert.Equal("starved", line));
    }
}

[Trait(Tier.Name, Tier.Ci)]
public sealed class StarvedPoolTests(PrivateNode node) : StarvedProcesses, IClassFixture<PrivateNode>
{
    [Fact]
    public async Task LockAndJob_StarvedBeyondTheTtlOverTls_AreKeptUntilTheLockIsBroken()
    {
        await StartAsync(node.Node.Uri, [], new() { ["DOOZER_SECRET"] = node.Secret });
        await using var other = DoozerClient.Connect(
            node.Node.Uri, new() { SinglePort = true, Identity = new IdentitySettings { Secret = node.Secret } });

        Assert.Null(await other.TryAcquireLockAsync(Transports[0], TimeSpan.FromSeconds(11)));

        var broken = Stopwatch.GetTimestamp();
        Assert.Equal(Transports.Length, await other.WalkAsync("/job/*/claim").CountAsync());
        await foreach (var entry in other.WalkAsync("/lock/**"))
        {
            await other.Transaction().Delete(entry.Path).CommitAsync();
        }

        foreach (var line in await Task.WhenAll(Holders.Select(ReadAsync)))
        {
            Assert.StartsWith("lost lock ", line, StringComparison.Ordinal);
            Assert.True(long.Parse(line.Split(' ')[2], CultureInfo.InvariantCulture) > broken, "the lock was lost early");
        }
    }
}

/// <summary>These drills run alone, because a process can have only one <see cref="NetworkLab"/>.</summary>
[CollectionDefinition(nameof(StarvedPoolDrills), DisableParallelization = true)]
public sealed class StarvedPoolDrills;

[Collection(nameof(StarvedPoolDrills))]
[Trait(Tier.Name, Tier.Scheduled)]
public sealed class StarvedPoolDrillTests(ITestOutputHelper output) : StarvedProcesses
{
    [Fact]
    public async Task LockAndJob_StarvedForTwoMinutesWhileLeadersPauseAndDie_AreKept()
    {
        await using var cluster = await DoozerdCluster.StartAsync();
        var leader = cluster.Nodes[await cluster.FindLeaderAsync()];

        // The holders know only the leader's address, and must have discovered the others.
        await StartAsync(leader.Uri, []);
        await Task.Delay(TimeSpan.FromSeconds(30));
        await leader.KillAsync();
        await Task.Delay(TimeSpan.FromSeconds(30));
        await cluster.StartNodesAsync();
        leader = cluster.Nodes[await cluster.FindLeaderAsync()];
        leader.Signal("STOP");
        await Task.Delay(TimeSpan.FromSeconds(20));
        leader.Signal("CONT");
        await Task.Delay(TimeSpan.FromSeconds(40));

        Holders.ForEach(holder => holder.StandardInput.WriteLine());
        Assert.All(await Task.WhenAll(Holders.Select(ReadAsync)), line => Assert.Equal("kept", line));
    }

    [SkippableFact]
    public async Task Lost_StarvedAndPartitioned_IsCanceledBeforeAnotherProcessGetsTheLock()
    {
        Skip.IfNot(OperatingSystem.IsLinux() && Environment.IsPrivilegedProcess, "network namespaces need root on Linux");
        using var lab = new NetworkLab(2);
        await using var cluster = await DoozerdCluster.StartAsync(new ClusterPlan([lab.Addresses[0]]) { Wrapper = lab.Wrapper });
        await StartAsync(cluster.Uri, lab.Wrapper(1));
        await using var other = DoozerClient.Connect(cluster.Uri, new() { SinglePort = true });
        Assert.Null(await other.TryAcquireLockAsync(Transports[0], TimeSpan.FromSeconds(12)));

        var cut = Stopwatch.GetTimestamp();
        lab.Cut([(0, 1), (1, 0)]);

        await Task.WhenAll(Transports.Zip(Holders, async (transport, holder) =>
        {
            await using var held = await other.AcquireLockAsync(transport).WaitAsync(TestTimes.Hang);
            var acquired = Stopwatch.GetTimestamp();
            string[] losses = [await ReadAsync(holder), await ReadAsync(holder)];
            var line = Assert.Single(losses, loss => loss.StartsWith("lost lock ", StringComparison.Ordinal));
            var lost = long.Parse(line.Split(' ')[2], CultureInfo.InvariantCulture);
            output.WriteLine($"{transport}: lost {Stopwatch.GetElapsedTime(lost, acquired).TotalSeconds:0.00} s earlier");
            Assert.InRange(lost, cut, acquired);
        }));
    }
}
