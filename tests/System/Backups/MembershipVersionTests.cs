extern alias doozerd;

using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Configuration;
using Orleans.Doozer.Clustering;
using Orleans.Doozer.Runtime.Journal;

namespace Orleans.Doozer.SystemTests;

/// <summary>Durable Jobs wait until Orleans' membership table has reached a version that they have recorded.</summary>
[Collection(NodeTests.Name)]
[Trait(Tier.Name, Tier.Ci)]
public sealed class MembershipVersionTests(SharedNode shared) : IDisposable
{
    private readonly ScratchDirectory _scratch = new();
    private readonly string _cluster = $"{Guid.NewGuid():N}";
    private int _generation;

    public void Dispose() => _scratch.Dispose();

    [Fact]
    public async Task Restore_SilosHaveJoinedSinceTheBackup_BothTablesContinueAboveTheirOldVersions()
    {
        var old = (await shared.StartAsync()).Nodes[0];
        await JoinAsync(old);
        Assert.Equal(0, (await Programs.RunAsync(Programs.Doozer, ["backup", _scratch.Below("backup")], uri: old.Uri)).ExitCode);
        await JoinAsync(old);
        var reached = await JoinAsync(old);
        var port = TestPorts.TakeForDoozerd(1)[0];
        string[] arguments = ["-l", $"127.0.0.1:{port}", "-w", "false", "-d", _scratch.Below("data")];

        var restore = await Programs.RunAsync(Programs.Doozerd, ["restore", _scratch.Below("backup"), "--all-stopped", .. arguments]);

        Assert.True(restore.ExitCode == 0, restore.Error);

        // The register is the table of the nodes themselves, and of embedded silos. A backup does not have its version.
        Assert.InRange(ReadRegisterVersion(), 1_000_000, int.MaxValue);
        await using var restored = new DoozerdProcess("127.0.0.1", port, arguments);
        await restored.StartAsync();
        Assert.InRange(await JoinAsync(restored), reached + 1, int.MaxValue);
    }

    private int ReadRegisterVersion()
    {
        using var data = DataDirectory.OpenForReading(_scratch.Below("data"));
        return RecordedVotes.Load(new StoppedJournal(data).GetRecord)!.Accepted!.TableVersion;
    }

    /// <summary>Adds a silo to the application's table, and returns the table's new version.</summary>
    private async Task<int> JoinAsync(DoozerdProcess node)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new());
        builder.UseOrleans(silo => silo.UseDoozerMembership(node.Uri).Configure<ClusterOptions>(cluster => cluster.ClusterId = _cluster));
        using var host = builder.Build();
        var table = host.Services.GetRequiredService<IMembershipTable>();
        var entry = new MembershipEntry
        {
            SiloAddress = SiloAddress.New(IPAddress.Loopback, 1, ++_generation),
            SiloName = "silo",
            HostName = "host",
        };
        Assert.True(await table.InsertRowAsync(entry, (await table.ReadAllAsync(default)).Version.Next(), default));
        return (await table.ReadAllAsync(default)).Version.Version;
    }
}
