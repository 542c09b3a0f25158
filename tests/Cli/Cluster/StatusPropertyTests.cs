using System.Text.Json;
using CsCheck;
using Doozer.Cli.Tests.Support;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Tests.Cluster;

public sealed class StatusPropertyTests
{
    [Fact]
    [Trait(Tier.Name, Tier.Ci)]
    public Task Status_AnyCombinationOfNodeStates_IsHealthyOnlyIfAWriteWouldSucceed() =>
        ClusterCondition.Any.Seeded().SampleAsync(CheckAsync, iter: 150, threads: 1);

    [Theory]
    [InlineData(NodeCondition.DiskDamaged, NodeCondition.DiskDamaged)]
    [InlineData(NodeCondition.DiskDamaged, NodeCondition.Down)]
    [InlineData(NodeCondition.DiskHung, NodeCondition.DiskHung)]
    public Task Status_MajorityAnswersReadsButCannotVote_Fails(NodeCondition second, NodeCondition third) =>
        CheckAsync(new([NodeCondition.Healthy, second, third, NodeCondition.Healthy]));

    [Theory]
    [InlineData(false, 3)]
    [InlineData(true, 2, 3)]
    [InlineData(true, 1, 2, 3)]
    [InlineData(false, 1, 2, 3, 4)]
    public void Summary_InMemoryVoters_WarnsIfAClusterWithDisksDependsOnThem(bool warns, params int[] inMemory)
    {
        var summary = HealthSummary.Of(States.Of(
            four: true,
            change: report => report.Journal = inMemory.Select(States.Id).Contains(report.Node) ? "memory" : "sqlite"));

        Assert.Equal(warns ? "warning" : "good", summary.StatusName);
        Assert.Equal(warns, summary.Remedy.Contains("in-memory voters", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(3, false)]
    [InlineData(5, true)]
    public void Notices_InMemoryFollower_ExplainWhyVotersAreMissing(int wanted, bool explains)
    {
        ClusterState state = States.Of(four: true, change: report =>
        {
            report.VotersWanted = wanted;
            report.Journal = report.Votes ? "sqlite" : "memory";
        });

        Assert.Equal(explains, state.Notices.Any(notice => notice.Contains("'doozer members add'", StringComparison.Ordinal)));
    }

    private static async Task CheckAsync(ClusterCondition cluster)
    {
        await using var store = new MemberStore();
        List<string> ids = [.. cluster.Nodes.Select((_, node) => $"NODE{node}")];
        List<string> addresses = ids.ConvertAll(store.AddNode);
        for (int slot = 0; slot < cluster.Voters; slot++)
        {
            store.Put($"/ctl/cal/{slot}", ids[slot]);
        }

        store.Report = report => Describe(report, cluster.Nodes[ids.IndexOf(report.Node)], cluster.Leader);
        store.Before = (id, request) => (cluster.Nodes[ids.IndexOf(id)], request.Verb) switch
        {
            (NodeCondition.Down or NodeCondition.Hidden, _) => new Response { ErrCode = ServerError.Other },
            (not NodeCondition.Broken, DoozerVerb.Revision) when cluster.Reads => new Response { Rev = 9 },
            _ => null,
        };

        CommandResult result = await CommandRun.OfAsync("-a", $"doozer:?ca={addresses[^1]}", "status", "--json", "-t", "60s");

        using var json = JsonDocument.Parse(result.Output);
        bool isHealthy = json.RootElement.GetProperty("healthy").GetBoolean();
        Assert.True(isHealthy == cluster.Writes || (cluster.IsAmbiguous && !isHealthy), result.Output);
        Assert.Equal(isHealthy ? 0 : 2, result.ExitCode);
        Assert.Equal(isHealthy, json.RootElement.GetProperty("standing").GetString() != "stopped");
        Assert.Equal(isHealthy, result.Output.Contains("quorum ok", StringComparison.Ordinal));
    }

    private static void Describe(StatusReport report, NodeCondition node, int? leader)
    {
        report.Leader = leader is null ? "" : $"NODE{leader}";
        report.StoreFull = node == NodeCondition.LowMemory;
        report.DiskFull = node == NodeCondition.DiskFull;
        report.DiskDamaged = node == NodeCondition.DiskDamaged;
        report.DiskHung = node == NodeCondition.DiskHung;
        report.DiskProblem =
            node is NodeCondition.SlowDisk or NodeCondition.DiskDamaged or NodeCondition.DiskHung ? $"{node}" : "";
        report.Broken = node == NodeCondition.Broken ? "two leaders" : "";
    }
}
