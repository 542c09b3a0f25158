using System.Net;
using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.Clustering.Tests;

/// <summary>
/// Verifies that the other nodes tolerate a faulty or compromised member, and invalid data that earlier versions stored.
/// </summary>
public sealed class BrokenMemberTests
{
    private static readonly NodeId Liar = NodeId.Parse("LIAR");

    [Fact]
    public async Task Prepare_RoundNearTheMaximum_IsRejectedAndNothingChanges()
    {
        await using var cluster = await RegisterCluster.StartAsync(3);

        // This update needs the vote of node 1, so no earlier vote can be saved after it.
        await cluster.StopAsync(2);
        await cluster.Nodes[0].UpdateAsync(Bump);
        var before = cluster.Storage(1).Load();

        Assert.IsType<RejectedReply>(await CallAsync(cluster, 1, new PrepareRequest(new Ballot(long.MaxValue - 1, Liar))));

        Assert.Same(before, cluster.Storage(1).Load());
    }

    [Fact]
    public async Task Accept_OneBallotWithTwoValues_IsRejectedAndVotingContinues()
    {
        await using var cluster = await RegisterCluster.StartAsync(3);
        var state = await cluster.Nodes[0].ReadAsync();
        foreach (var node in new[] { 1, 2 })
        {
            var ballot = new Ballot(50, Liar);
            Assert.IsType<AcceptedReply>(await CallAsync(cluster, node, new AcceptRequest(ballot, state)));
            Assert.IsType<RejectedReply>(await CallAsync(cluster, node, new AcceptRequest(ballot, state with { Recent = [node] })));
        }

        // Both remaining nodes are now required for a majority.
        await cluster.StopAsync(0);
        Assert.True((await cluster.Nodes[1].UpdateAsync(Bump)).Changed);
    }

    [Fact]
    public async Task Hello_ImpersonatesNodesThatHaveNotMoved_DoesNotTakeTheirVotes()
    {
        await using var cluster = await RegisterCluster.StartAsync(3);
        await using var trap = new RegisterListener(
            new IPEndPoint(IPAddress.Loopback, 0),
            (_, _, _, _) => throw new InvalidOperationException("asked for a vote of another node"),
            Microsoft.Extensions.Logging.Abstractions.NullLogger.Instance);
        trap.Start();
        foreach (var node in new[] { 1, 2 })
        {
            await CallAsync(cluster, 0, new HelloRequest(cluster.Nodes[node].Self, trap.LocalEndpoint.ToString()));
        }

        Assert.True((await cluster.Nodes[0].UpdateAsync(Bump)).Changed);

        // A node that is down is not contacted at the claimed address either, because the others form a majority.
        await cluster.StopAsync(2);
        Assert.True((await cluster.Nodes[0].UpdateAsync(Bump)).Changed);
        Assert.True((await cluster.Nodes[0].UpdateAsync(Bump)).Changed);
    }

    /// <summary>
    /// Each case lists the disks that hold an excessive promise accepted by an earlier version. The fourth node is not an
    /// acceptor.
    /// </summary>
    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(0, 1)]
    [InlineData(1, 2)]
    [InlineData(3)]
    [InlineData(0, 1, 2)]
    public async Task Start_PromisesNearTheMaximumRound_AreHonoredAndEveryNodeServes(params int[] poisoned)
    {
        await using var cluster = await RegisterCluster.StartAsync(3);
        await cluster.StartNodeAsync(3);
        for (var i = 0; i < 4; i++)
        {
            await cluster.StopAsync(i);
        }

        foreach (var i in poisoned)
        {
            var votes = cluster.Storage(i).Load()!;
            await cluster.Storage(i).SaveAsync(votes with { Promised = new Ballot(long.MaxValue - i, Liar) }, default);
        }

        for (var i = 0; i < 4; i++)
        {
            await cluster.StartNodeAsync(i);
        }

        foreach (var node in new[] { 0, 1, 2, 3 })
        {
            Assert.True((await cluster.Nodes[node].UpdateAsync(Bump)).Changed);
        }

        Assert.Equal(4, (await cluster.Nodes[0].ReadAsync()).TableVersion);
    }

    [Fact]
    public async Task Start_RowThatOrleansCannotRead_IsSkipped()
    {
        await using var cluster = await RegisterCluster.StartAsync(1);
        await cluster.StopAsync(0);
        var votes = cluster.Storage(0).Load()!;
        var rows = votes.Accepted!.Rows.Add("S1", new MembershipRow("S1", "1", 3, "A", "host", null, 5, 6, 7, long.MaxValue, 9, null));
        await cluster.Storage(0).SaveAsync(votes with { Accepted = votes.Accepted with { Rows = rows } }, default);

        await cluster.StartNodeAsync(0);

        using var table = new DoozerMembershipTable(cluster.Nodes[0]);
        Assert.Empty((await table.ReadAllAsync(default)).Members);
    }

    [Fact]
    public async Task Heartbeat_TimestampInTheFarFuture_IsClampedToTomorrow()
    {
        await using var cluster = await RegisterCluster.StartAsync(1);

        await CallAsync(cluster, 0, new HeartbeatRequest([new SiloTime("S1", DateTime.MaxValue.Ticks)]));

        Assert.InRange((await cluster.Nodes[0].ReadAliveAsync())["S1"], 1, DateTime.UtcNow.AddDays(2).Ticks);
    }

    private static async Task<RegisterReply> CallAsync(RegisterCluster cluster, int node, RegisterRequest request)
    {
        using var client = new RegisterClient(TimeSpan.FromMinutes(1), TimeSpan.FromMinutes(1), TimeProvider.System);
        return await client.CallAsync(cluster.Nodes[node].Address, cluster.ClusterId, request, default);
    }

    private static RegisterState Bump(RegisterState state) => state with { TableVersion = state.TableVersion + 1 };
}
