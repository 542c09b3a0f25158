using Doozer.Cli.Cluster;
using Orleans.Doozer.Protocol;

namespace Doozer.Cli.Tests.Cluster;

/// <summary>Tests the cluster state that is derived from the nodes' status reports.</summary>
public sealed class ClusterStateTests
{
    [Theory]
    [InlineData("", 1, true, "3 of 3 voters reachable, leader NODE1, quorum ok")]
    [InlineData("2", 1, true, "2 of 3 voters reachable, leader NODE1, quorum ok, but no other voter may fail now: NODE2 is unreachable")]
    [InlineData("2 3", 1, false, "NO QUORUM: 1 of 3 voters reachable")]
    [InlineData("", 0, false, "NO LEADER: 3 of 3 voters reachable, none of them knows a leader")]
    [InlineData("1", 1, false, "NO LEADER: 2 of 3 voters reachable, the last known leader NODE1 is unreachable or no longer leads")]
    public void Summary_ByReachabilityAndLeader_ReportsQuorum(string silent, int leader, bool healthy, string summary)
    {
        int[] nodes = [.. silent.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(int.Parse)];

        ClusterState state = States.Of(nodes, leader: leader);

        Assert.Equal((healthy, summary), (state.IsHealthy, state.Summary));
    }

    /// <summary>Rolling restarts rely on this line of the output.</summary>
    [Theory]
    [InlineData(1, "", "there is only 1 voter")]
    [InlineData(2, "", "there are only 2 voters")]
    [InlineData(3, "", null)]
    [InlineData(3, "full", "the disk of NODE2 is full")]
    [InlineData(3, "failing", "the disk of NODE2 is failing")]
    [InlineData(3, "broken", "NODE2 is broken")]
    [InlineData(3, "stopping", "NODE2 is stopping")]
    [InlineData(3, "joining", "NODE2 has not copied the data yet")]
    [InlineData(3, "late", "NODE2 is 101 revisions behind")]
    [InlineData(3, "a little late", null)]
    [InlineData(3, "cut off", "NODE2 does not hear the leader")]
    [InlineData(3, "silent", "NODE2 is unreachable")]
    [InlineData(3, "moving", "the voters are changing")]
    [InlineData(4, "", null)]
    [InlineData(4, "full", "the disk of NODE2 is full")]
    [InlineData(5, "full", null)]
    public void Reserve_OneMoreVoterStops_IsAllowedOnlyIfWritesContinue(int voters, string trouble, string? reason)
    {
        int[] all = [.. Enumerable.Range(1, voters)];
        var answers = all.Select(node =>
        {
            StatusReport report = States.Report(node, 1, all);
            if (node == 2)
            {
                report.DiskFull = trouble == "full";
                report.DiskProblem = trouble == "failing" ? "a sync took 9 s" : "";
                report.Broken = trouble == "broken" ? "two leaders" : "";
                report.Stopping = trouble == "stopping";
                report.Joined = trouble is not ("joining" or "broken");
                report.Revision -= trouble == "late" ? 101 : trouble == "a little late" ? 100 : 0;
                report.Leader = trouble == "cut off" ? "" : report.Leader;
            }

            return node == 2 && trouble == "silent" ? States.Silent(2) : States.Answers(report);
        });
        var slots = (trouble == "moving" ? all.Append(9) : all).Select(node => States.Slot(node, node));

        ClusterState state = ClusterState.From(new MemberFiles(States.Now, [.. slots], [.. all.Append(9).Select(States.Entry)]), [.. answers], States.Now);

        Assert.True(state.IsHealthy);
        Assert.Equal((reason is null, reason ?? ""), (state.Reserve.MayFail, state.Reserve.Reason));
        Assert.EndsWith(reason is null ? "quorum ok" : $"quorum ok, but no other voter may fail now: {reason}", state.Summary, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("a a b", "; without zone a writes would stop")]
    [InlineData("a b c", "")]
    [InlineData("a a a", "; without zone a writes would stop")]
    [InlineData("a a b b", "; without zone a or b writes would stop")]
    [InlineData("a a b c c", "")]
    [InlineData("- - -", "")]
    [InlineData("a a -", "; without zone a writes would stop")]
    public void Summary_VotersInZones_NamesTheZonesRequiredForWrites(string zones, string end)
    {
        string[] of = zones.Split(' ');
        int[] all = [.. Enumerable.Range(1, of.Length)];
        var control = new MemberFiles(
            States.Now,
            [.. all.Select(node => States.Slot(node, node))],
            [.. all.Select(node => States.Entry(node) with { Zone = of[node - 1] == "-" ? "" : of[node - 1] })]);

        ClusterState state = ClusterState.From(control, [.. all.Select(node => States.Answers(States.Report(node, 1, all)))], States.Now);

        Assert.EndsWith($"quorum ok{end}", state.Summary, StringComparison.Ordinal);
        Assert.Equal(of.Contains("a"), StatusText.Of(StoreStates.Of(state)).Contains("  ZONE  ", StringComparison.Ordinal));
    }

    [Fact]
    public void Summary_TwoVotersOfThreeAreBroken_ReportsTheRemedy()
    {
        ClusterState state = States.Of(change: report => report.Broken = report.Node == States.Id(1) ? "" : "two leaders");

        Assert.Equal("NO QUORUM: 3 of 3 voters reachable, 2 of them broken", state.Summary);
        Assert.Equal("Start the broken nodes again; their logs say why they stopped.", state.Remedy);
        Assert.Contains(
            "\nNODE2: two leaders\nNODE3: two leaders\nNO QUORUM", StatusText.Of(StoreStates.Of(state)),
            StringComparison.Ordinal);
    }

    /// <summary>
    /// Without a majority, the voters that are down cannot be located: their IDs have no address, and the addresses that the user
    /// specified have no ID.
    /// </summary>
    [Theory]
    [InlineData("3", "stop the node at 10.0.0.3:8046, which has the newest data")]
    [InlineData("4 3", "first stop the other node at 10.0.0.4:8046; then stop the node at 10.0.0.3:8046, which has the newest data")]
    public void Remedy_MajorityIsLost_NamesTheNodesToStopAndTheCommandToRun(string survivors, string steps)
    {
        int[] left = [.. survivors.Split(' ').Select(int.Parse)];
        IEnumerable<NodeAnswer> answers = left.Select(node =>
        {
            StatusReport report = States.Report(node, 0, 1, 2, 3, 4, 5);
            report.AcceptedSlot += node == 3 ? 1 : 0;
            return States.Answers(report);
        });
        IEnumerable<NodeAnswer> silent = new[] { 5, 2, 1, 4 }.Except(left).Append(1).Select(node => States.Silent(node));

        ClusterState state = ClusterState.From(MemberFiles.None, [.. answers, .. silent], 0);

        Assert.Contains($"are permanently lost: {steps}, run this command there", state.Remedy, StringComparison.Ordinal);
        Assert.EndsWith(
            "\n    doozerd recover -l 10.0.0.3:8046 -a 10.0.0.1:8046,10.0.0.2:8046,10.0.0.3:8046,10.0.0.4:8046,10.0.0.5:8046",
            state.Remedy,
            StringComparison.Ordinal);
    }

    [Fact]
    public void Notices_NodesOfTwoVersions_ReportTheMismatch()
    {
        Assert.Empty(States.Of().Notices);
        Assert.Contains("different versions", Assert.Single(States.Of(change: report => report.Version = report.Node == States.Id(2) ? "0.2.0" : "0.1.0").Notices), StringComparison.Ordinal);
    }

    [Fact]
    public void Summary_MembershipRegisterLagsBehindTheVoters_ReportsWhatToWaitFor()
    {
        ClusterState state = States.Of(change: report => report.Register.Add(report.Node == States.Id(1) ? [States.Id(1)] : report.Voters));

        Assert.Equal(
            "3 of 3 voters reachable, leader NODE1, quorum ok, but do not stop a node yet: the membership register is still stored on NODE1",
            state.Summary);
    }

    [Fact]
    public void Reserve_AnotherStoreHasOtherVotersThanTheRegister_AllowsAVoterToStop()
    {
        ClusterState state = States.Of(change: report =>
        {
            report.Store = "state";
            report.Register.Add([States.Id(1), States.Id(2), States.Id(4)]);
        });

        Assert.True(state.Reserve.MayFail);
    }

    [Fact]
    public void Summary_NoNodeHasJoined_ReportsIt()
    {
        var report = new StatusReport { Node = States.Id(1), Address = "10.0.0.1:8046", Joined = false };

        ClusterState state = ClusterState.From(MemberFiles.None, [States.Answers(report)], 0);

        Assert.Equal("NO QUORUM: none of the nodes that answered has joined a cluster", state.Summary);
        Assert.Equal(NodeHealth.Joining, Assert.Single(state.Nodes).Health);
        Assert.False(state.IsHealthy);
    }

    /// <summary>After a full outage, the restarted nodes wait for the others.</summary>
    [Fact]
    public void Status_NodesAreWaiting_ReportsEachReason()
    {
        IEnumerable<NodeAnswer> waiting = new[] { 1, 2 }.Select(node => States.Answers(
            new StatusReport { Node = States.Id(node), Address = $"{States.Address(node)}", ClusterId = "c1", ClusterName = "local", Joined = false, Waits = $"start {node + 1}" }));

        ClusterState state = ClusterState.From(MemberFiles.None, [.. waiting, States.Silent(3)], 0);

        string text = StatusText.Of(StoreStates.Of(state));
        Assert.Contains("\nNODE1: start 2\nNODE2: start 3\nNO QUORUM: no node serves; those that run wait for others\n", text, StringComparison.Ordinal);
        Assert.Contains("  waiting  ", text, StringComparison.Ordinal);
        Assert.Equal("10.0.0.1:8046: start 2", HealthSummary.Of(state).Remedy);
        Assert.Contains("\"reason\": \"start 2\"", StatusDocument.Of(StoreStates.Of(state)), StringComparison.Ordinal);
    }

    [Fact]
    public void Leader_NodesDisagree_IsThatOfTheHighestBallot()
    {
        ClusterState state = States.Of(change: report =>
        {
            bool isOld = report.Node == States.Id(3);
            report.Leader = States.Id(isOld ? 3 : 2);
            report.BallotRound = isOld ? 7 : 8;
        });

        Assert.Equal(States.Id(2), state.Leader);
        Assert.Equal([NodeRole.Voter, NodeRole.Leader, NodeRole.Voter], state.Nodes.Select(node => node.Role));
    }

    [Fact]
    public void Voters_NodesDisagree_ComeFromTheMostUpToDateNode()
    {
        ClusterState state = States.Of(change: report =>
        {
            if (report.Node == States.Id(2))
            {
                report.Voters.RemoveAt(2);
                report.AppliedSlot++;
            }
        });

        Assert.Equal([States.Id(1), States.Id(2)], state.Voters);
        Assert.Equal([NodeRole.Leader, NodeRole.Voter, NodeRole.Follower], state.Nodes.Select(node => node.Role));
    }

    [Fact]
    public void Node_LacksRevisions_LagsByThatMany()
    {
        ClusterState state = States.Of(change: report => report.Revision -= report.Node == States.Id(3) ? 12 : 0);

        Assert.Equal((NodeHealth.Behind, 12), (state.Nodes[2].Health, state.Nodes[2].Lag));
        Assert.Equal("behind by 12 revisions", NodeProblems.ColumnOf(state.Nodes[2]));
        Assert.True(state.IsHealthy);
    }

    [Fact]
    public void Node_QueriedAfterMoreWrites_IsNotLagging()
    {
        ClusterState state = States.Of(change: report => report.Revision += report.Node == States.Id(1) ? 1000 : 3);

        Assert.All(state.Nodes, node => Assert.Equal(NodeHealth.Healthy, node.Health));
    }

    [Fact]
    public void Nodes_OfEveryKind_AreOrderedVotersBySlotThenNonVotersThenDeparted()
    {
        var control = new MemberFiles(
            States.Now,
            [States.Slot(0, 3), States.Slot(1, null), States.Slot(2, 1)],
            [.. Enumerable.Range(1, 7).Select(States.Entry).Select(entry => entry with { IsStandby = entry.Id == States.Id(5) })]);
        NodeAnswer[] answers =
        [
            States.Silent(2), States.Silent(1), States.Answers(States.Report(3, 3, 1, 3)), States.Answers(States.Report(4, 3, 1, 3)),
            States.Answers(States.Report(5, 3, 1, 3)), States.Silent(6), States.Silent(7), States.Silent(9, "no answer within 2 s"),
        ];

        ClusterState state = ClusterState.From(control, answers, States.Now);

        Assert.Equal(
            [
                (States.Id(3), NodeRole.Leader, NodeHealth.Healthy),
                (States.Id(1), NodeRole.Voter, NodeHealth.Unreachable),
                (States.Id(4), NodeRole.Follower, NodeHealth.Healthy),
                (States.Id(5), NodeRole.Standby, NodeHealth.Healthy),
                ("", NodeRole.None, NodeHealth.Gone),
                (States.Id(2), NodeRole.None, NodeHealth.Gone),
                (States.Id(6), NodeRole.None, NodeHealth.Gone),
                (States.Id(7), NodeRole.None, NodeHealth.Gone),
            ],
            state.Nodes.Select(node => (node.Id, node.Role, node.Health)));
        Assert.Equal("10.0.0.9:8046", state.Nodes[4].Address);
    }

    [Theory]
    [InlineData("10.0.0.1:8046", "node NODE1XXXX uses its address now")]
    [InlineData("", "its address is not known")]
    [InlineData("no address", "its address \"no address\" is not valid")]
    [InlineData("10.0.0.8:8046", "it was not asked")]
    public void Node_NotFoundAtItsAddress_ReportsTheReason(string address, string reason)
    {
        var control = new MemberFiles(States.Now, [States.Slot(0, 1)], [States.Entry(1), States.Entry(2) with { Address = address }]);

        ClusterState state = ClusterState.From(control, [States.Answers(States.Report(1, 1, 1))], States.Now);

        Assert.Equal((NodeHealth.Gone, reason), (state.Nodes[1].Health, state.Nodes[1].Reason));
        Assert.Equal($"unreachable: {reason}", NodeProblems.ColumnOf(state.Nodes[1]));
    }

    [Fact]
    public void Short_SimilarIds_AreAsLongAsNeeded()
    {
        var prefixes = new IdPrefixes(["ABCDEFGH", "ABCDEFXX", "QRSTUVWX", "AB"]);

        Assert.Equal(["ABCDEFG", "ABCDEFX", "QRSTUVW", "AB"], new[] { "ABCDEFGH", "ABCDEFXX", "QRSTUVWX", "AB" }.Select(prefixes.Of));
        Assert.Equal("QRST", new IdPrefixes(["QRSTUVWX"]).Of("QRSTUVWX"));
    }
}
