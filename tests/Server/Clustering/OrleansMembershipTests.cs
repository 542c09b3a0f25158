using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Configuration;

namespace Orleans.Doozer.Clustering.Tests;

/// <summary>The undocumented behavior of Orleans on which the recovery from an outage of the register relies.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class OrleansMembershipTests
{
    [Fact]
    public async Task Silo_RefreshesKillsAndVotes_OnlyTheVoteIsRecognizedAsOne()
    {
        await using var cluster = await RegisterCluster.StartAsync(1);
        var builder = Host.CreateEmptyApplicationBuilder(new());
        builder.UseOrleans(silo => silo.ConfigureEndpoints(IPAddress.Loopback, TestPorts.Take(), gatewayPort: 0)
            .UseDoozerClustering(cluster.Nodes[0], new() { WatchFor = TimeSpan.Zero })
            .Configure<ClusterMembershipOptions>(options => options.TableRefreshTimeout = TimeSpan.FromDays(1)));
        using var host = builder.Build();
        await host.StartAsync();
        var table = (DoozerMembershipTable)host.Services.GetRequiredService<IMembershipTable>();
        var membership = host.Services.GetRequiredService<IClusterMembershipService>();

        // Orleans does not probe a silo with this status.
        var killed = await InsertAsync(table, SiloStatus.Created);
        Assert.Contains(killed, membership.CurrentSnapshot.Members.Keys);
        await membership.TryKill(killed);
        Assert.False(VoteGate.IsVote(await WaitUntilDeadAsync(table, killed)));

        var unresponsive = await InsertAsync(table, SiloStatus.Active);
        Assert.True(VoteGate.IsVote(await WaitUntilDeadAsync(table, unresponsive)));
        await host.StopAsync();
    }

    private static async Task<SiloAddress> InsertAsync(DoozerMembershipTable table, SiloStatus status)
    {
        var entry = Entries.Entry($"{status}", TestPorts.Take());
        entry.Status = status;
        Assert.True(await table.InsertRowAsync(entry, (await table.ReadAllAsync(default)).Version.Next(), default));

        // The first refresh may share a read that began before the insert.
        await table.RefreshMembership(default);
        await table.RefreshMembership(default);
        return entry.SiloAddress;
    }

    private static async Task<MembershipEntry> WaitUntilDeadAsync(DoozerMembershipTable table, SiloAddress silo)
    {
        await Wait.UntilAsync(async () => (await ReadAsync()).Status == SiloStatus.Dead, $"{silo} is dead");
        return await ReadAsync();

        async Task<MembershipEntry> ReadAsync() => (await table.ReadRowAsync(silo, default)).Members[0].Item1;
    }
}
