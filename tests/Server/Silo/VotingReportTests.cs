using Orleans.Doozer.Consensus;
using Orleans.Doozer.Gateway.Tests.Support;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Runtime.Paxos;
using Orleans.Doozer.Server;

namespace Doozer.Silo.Tests;

/// <summary>Tests which replicas a node reports to a peer that wants to replace itself.</summary>
public sealed class VotingReportTests
{
    private static readonly NodeId Self = NodeId.Parse("SELF");

    [Fact]
    public async Task Report_ReplicaHasEveryAcknowledgedWrite_ListsIt() => Assert.Equal(1, await CountIntactAsync(Self));

    [Fact]
    public async Task Report_ReplicaCannotShowThatItHasCaughtUp_OmitsIt() =>
        Assert.Equal(0, await CountIntactAsync(Self, NodeId.Parse("OTHER")));

    private static async Task<int> CountIntactAsync(params NodeId[] voters)
    {
        var journal = new InlineJournal(new(new()), voters);
        var services = LoneNode.CreateServices(Self, journal, new StillClock());
        await using var store = LoneNode.Load("default", services, new ReplicaOptions { Voters = new() { Count = 0 } });
        await new ReplicaActivation(store.Host).Opened;
        store.Host.RequiredRunner.Tick();
        Assert.True(SpinWait.SpinUntil(() => voters.Length > 1 || store.Node.Leader == Self, TestTimes.Hang));
        using var timeout = new CancellationTokenSource();

        var reply = VotingReports.CreateAsync(services.Identity, journal, ["default"], [store], services.Time, timeout.Token);
        if (voters.Length > 1)
        {
            await timeout.CancelAsync();
        }

        return (await reply.WaitAsync(TestTimes.Hang)).Report.Intact.Count;
    }
}
