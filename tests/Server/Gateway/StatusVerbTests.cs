using Orleans.Doozer.Consensus;
using Orleans.Doozer.Gateway.Tests.Support;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;
using static Orleans.Doozer.Gateway.Tests.Support.Messages;

namespace Orleans.Doozer.Gateway.Tests;

/// <summary>Tests STATUS, which the original Doozer lacks.</summary>
public sealed class StatusVerbTests
{
    [Fact]
    public async Task Status_Requested_ReportsEveryNodeStatistic()
    {
        await using var host = await GatewayHost.StartAsync();
        await using var client = await host.ConnectAsync();

        Assert.Equal(
            new StatusReport
            {
                Node = SingleNodeStore.SelfId,
                Store = "default",
                Address = "127.0.0.1:8046",
                Hostname = "host",
                Version = "0.1",
                UptimeMs = 1234,
                ClusterName = "local",
                DisplayName = "local",
                ClusterId = "c1",
                Journal = "sqlite",
                Joined = true,
                Leader = "LEADER",
                BallotRound = 7,
                Voters = { "LEADER", SingleNodeStore.SelfId },
                Votes = true,
                Behind = true,
                AppliedSlot = 100,
                AcceptedSlot = 102,
                Revision = 90,
                OldestRevision = 5,
                Files = 12,
                Bytes = 3456,
                Members = { "127.0.0.1:8046" },
                Stores = { "default" },
                MaxValueBytes = 1 << 20,
            },
            Read(await client.CallAsync(Ask(DoozerVerb.Status))));
    }

    [Fact]
    public async Task Status_NoQuorumAndNotJoined_IsAnsweredAtOnce()
    {
        await using var host = await GatewayHost.StartAsync();
        host.Store.OnRead = (_, cancellationToken) => Task.Delay(Timeout.Infinite, cancellationToken);
        host.Store.HasJoined = false;
        host.Store.Status = host.Store.Status with { HasJoined = false, Leader = NodeId.None, Voters = [] };
        await using var client = await host.ConnectAsync();
        await client.SendAsync(Get("/ctl/name", tag: 1), Ask(DoozerVerb.Status, tag: 2));

        // The read blocks indefinitely, and the status response overtakes it.
        var answer = await client.ReceiveAsync();
        Assert.Equal(2, answer.Tag);
        var report = Read(answer);
        Assert.Equal((false, "", 0), (report.Joined, report.Leader, report.Voters.Count));
    }

    /// <summary>
    /// An original (2011) client gives up after an error, but tries another node if the connection closes. A current client has
    /// already read the reason from the status.
    /// </summary>
    [Theory]
    [InlineData(DoozerVerb.Get)]
    [InlineData(DoozerVerb.Revision)]
    [InlineData(DoozerVerb.Walk)]
    public async Task Read_NotJoined_ClosesTheConnectionAfterTheStatus(int verb)
    {
        await using var host = await GatewayHost.StartAsync(options => options.WaitReason = () => "start db2");
        host.Store.OnRead = (_, _) => throw new DoozerUnavailableException("use another node");
        host.Store.HasJoined = false;
        host.Store.Status = host.Store.Status with { HasJoined = false };
        await using var client = await host.ConnectAsync();
        await client.SendAsync(Ask(DoozerVerb.Status, tag: 1), Ask(verb, "/f", offset: 0, tag: 2));

        var report = Read(await client.ReceiveAsync());
        Assert.Equal((false, "start db2"), (report.Joined, report.Waits));
        Assert.Null(await client.TryReceiveAsync());

        await using var newer = await host.ConnectAsync();
        Assert.Equal((int)DoozerErrorCode.Unavailable, (await newer.CallAsync(Ask(DoozerVerb.History, "/f", offset: 1))).Reason);
    }

    [Fact]
    public async Task Status_ReadOnlySecret_IsAllowed()
    {
        await using var host = await GatewayHost.StartAsync(options =>
        {
            options.ReadWriteSecret = "rw";
            options.ReadOnlySecret = "ro";
        });
        await using var client = await host.ConnectAsync();
        Same(WithReason(Denied(), DoozerErrorCode.AccessDenied), await client.CallAsync(Ask(DoozerVerb.Status)));
        await client.CallAsync(Access("ro"));

        Assert.Equal(SingleNodeStore.SelfId, Read(await client.CallAsync(Ask(DoozerVerb.Status))).Node);
    }

    private static StatusReport Read(Response response)
    {
        Assert.False(response.HasErrCode);
        return StatusReport.Parser.ParseFrom(response.Value);
    }
}
