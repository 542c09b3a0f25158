namespace Doozer.Cli.Tests.Cluster;

/// <summary>In these tests, the cut "23" means that node 2 reports node 3 as unreachable.</summary>
public sealed class CutLinkTests
{
    [Theory]
    [InlineData(3, "23", false)]
    [InlineData(3, "32", false)]
    [InlineData(3, "29", true)]
    [InlineData(4, "23", false)]
    [InlineData(5, "23", true)]
    [InlineData(5, "23 24 25", true)]
    [InlineData(5, "23 45", false)]
    public void Reserve_CutLinks_AllowsARestartOnlyIfAConnectedQuorumRemains(int voters, string cuts, bool allows)
    {
        ClusterState state = Evaluate(voters, cuts);

        Assert.True(state.IsHealthy);
        Assert.Equal(allows, state.Reserve.AllowsRestart);
    }

    [Fact]
    public void Summary_BothEndsReportTheCut_NamesItOnce()
    {
        ClusterState state = Evaluate(3, "23 32");

        Assert.Equal("NODE2 and NODE3 cannot reach each other", state.Reserve.Reason);
        Assert.Equal(
            new HealthSummary(
                ClusterHealth.Warning,
                "The cluster can write, but no other node may fail now: 10.0.0.2:8046 and 10.0.0.3:8046 cannot reach each other.",
                CutLink.Remedy),
            HealthSummary.Of(state));
    }

    [Fact]
    public void Notices_CutThatLeavesAReserve_NameIt()
    {
        ClusterState state = Evaluate(5, "23");

        Assert.Equal($"10.0.0.2:8046 and 10.0.0.3:8046 cannot reach each other. {CutLink.Remedy}", Assert.Single(state.Notices));
        Assert.Equal(ClusterHealth.Warning, HealthSummary.Of(state).Status);
    }

    [Fact]
    public void Notices_PeerIsDown_NameNoLink()
    {
        ClusterState state = States.Of(silent: [3], change: report => report.UnreachablePeers.Add(States.Id(3)));

        Assert.Empty(state.Notices);
        Assert.Equal("NODE3 is unreachable", state.Reserve.Reason);
    }

    private static ClusterState Evaluate(int voters, string cuts)
    {
        int[] all = [.. Enumerable.Range(1, voters)];
        var reports = all.ToDictionary(node => node, node => States.Report(node, 1, all));
        foreach (string cut in cuts.Split(' '))
        {
            reports[cut[0] - '0'].UnreachablePeers.Add(States.Id(cut[1] - '0'));
        }

        var members = new MemberFiles(
            States.Now, [.. all.Select(node => States.Slot(node, node))], [.. all.Select(States.Entry)]);
        return ClusterState.From(members, [.. reports.Values.Select(States.Answers)], States.Now);
    }
}
