using Doozer.Cli.Cluster;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Tests.Cluster;

/// <summary>Tests which voter changes are rejected, and the error messages.</summary>
public sealed class MemberChangeTests
{
    [Theory]
    [InlineData("NODE4XXXX")]
    [InlineData("node4")]
    [InlineData("10.0.0.4:8046")]
    [InlineData("10.0.0.4")]
    public void Add_NonVoter_TakesANewSlotAndWarnsOfTheEvenNumber(string who)
    {
        MemberChange change = MemberChange.Add(States.Of(four: true), who, null, force: false);

        Assert.Equal((States.Id(4), "/ctl/cal/3", 0), (change.Node.Id, change.Slots.Single().Path, change.Slots.Single().Revision));
        Assert.Equal(4, change.Voters.Count);
        Assert.Equal("4 voters tolerate no more failures than 3; use an odd number", change.Warning);
    }

    [Fact]
    public void Remove_FollowerWillSucceedIt_DoesNotWarn()
    {
        ClusterState state = States.Of(four: true, change: report => report.VotersWanted = 3);

        Assert.Null(MemberChange.Remove(state, States.Id(2), force: false).Warning);
    }

    /// <summary>A voter was removed for a repair, and another node has since replaced it.</summary>
    [Theory]
    [InlineData("a b c c", "", "NODE3")]      // the voter in the same zone
    [InlineData("a a b c", "", "NODE2")]      // the non-leader of the two in one zone
    [InlineData("- - - -", "", "NODE3")]      // the newest voter
    [InlineData("a b c c", "NODE2", "NODE2")] // a voter that cannot vote
    public void Add_TargetVoterCountReached_ReplacesTheLeastUsefulVoter(string zones, string full, string replaced)
    {
        string[] of = zones.Split(' ');
        ClusterState state = States.Of(
            four: true,
            change: report => (report.VotersWanted, report.DiskFull) = (3, full.Length > 0 && report.Node.StartsWith(full, StringComparison.Ordinal)),
            zoneOf: node => of[node - 1].Replace("-", "", StringComparison.Ordinal));

        MemberChange change = MemberChange.Add(state, States.Id(4), null, force: false);

        Assert.Equal((3, replaced, null), (change.Voters.Count, state.Short(change.Replaced!), change.Warning));
        Assert.Equal(change.Replaced, change.Slots.Single().Holder);
        Assert.Equal(4, MemberChange.Add(state, States.Id(4), 3, force: false).Voters.Count);
    }

    [Fact]
    public void Remove_OtherVoterIsOutOfSpace_IsRejected()
    {
        ClusterState state = States.Of(change: report => report.DiskFull = report.Node == States.Id(3));

        Assert.StartsWith(
            "without node NODE2 only 1 of 2 voters would be reachable and able to vote: without a majority no client could write",
            Refusal(() => MemberChange.Remove(state, States.Id(2), force: false)),
            StringComparison.Ordinal);
    }

    [Fact]
    public void Add_EmptySlots_TakesTheFirstOrTheOneNamed()
    {
        var control = new MemberFiles(
            States.Now,
            [States.Slot(0, 1), new VoteSlot("2", "", 22), new VoteSlot("10", "", 30)],
            [States.Entry(1), States.Entry(2)]);
        ClusterState state = ClusterState.From(
            control, [States.Answers(States.Report(1, 1, 1)), States.Answers(States.Report(2, 1, 1))], States.Now);

        Assert.Equal(("/ctl/cal/2", 22), PlaceOf(null));
        Assert.Equal(("/ctl/cal/10", 30), PlaceOf(10));
        Assert.Equal(("/ctl/cal/7", 0), PlaceOf(7));

        (string, long) PlaceOf(int? number)
        {
            VoteSlot slot = MemberChange.Add(state, States.Id(2), number, force: false).Slots.Single();
            return (slot.Path, slot.Revision);
        }
    }

    [Fact]
    public void Add_ExcludedVoter_OnlyClearsTheExclusion()
    {
        var control = new MemberFiles(States.Now, [States.Slot(0, 1)], [States.Entry(1) with { IsStandby = true, StandbyRevision = 9 }]);
        ClusterState state = ClusterState.From(control, [States.Answers(States.Report(1, 1, 1))], States.Now);

        Assert.Empty(MemberChange.Add(state, States.Id(1), null, force: false).Slots);
    }

    [Theory]
    [InlineData("NOBODY", "the cluster has no node \"NOBODY\"; 'doozer members' lists the nodes")]
    [InlineData("", "the cluster has no node \"\"; 'doozer members' lists the nodes")]
    [InlineData("10.0.0.9:8046", "the cluster has no node \"10.0.0.9:8046\"; 'doozer members' lists the nodes")]
    [InlineData("NODE", "\"NODE\" matches several nodes: NODE1, NODE2, NODE3, NODE4; give more characters of the id")]
    [InlineData("NODE2", "node NODE2 is already a voter: it has the slot /ctl/cal/1")]
    public void Add_WrongNode_IsRejectedEvenWithForce(string who, string message)
    {
        ClusterState state = States.Of(four: true);

        Assert.Equal(message, Refusal(() => MemberChange.Add(state, who, null, force: false)));
        Assert.Equal(message, Refusal(() => MemberChange.Add(state, who, null, force: true)));
    }

    [Fact]
    public void Add_SlotIsHeld_IsRejectedEvenWithForce() => Assert.Equal(
        "the slot /ctl/cal/1 belongs to node NODE2; remove that node first, or leave out --slot",
        Refusal(() => MemberChange.Add(States.Of(four: true), States.Id(4), 1, force: true)));

    [Fact]
    public void Add_Unreachable_IsRefusedUnlessForced()
    {
        ClusterState state = States.Of([4], four: true);

        Assert.Equal(
            "cannot add node NODE4 without --force: 10.0.0.4:8046 is unreachable (connection refused). Start 10.0.0.4:8046. "
            + "If it is running, check its host for a network partition or a hang.",
            Refusal(() => MemberChange.Add(state, States.Id(4), null, force: false)));
        Assert.Equal(4, MemberChange.Add(state, States.Id(4), null, force: true).Voters.Count);
    }

    [Theory]
    [InlineData(100, true, null)]
    [InlineData(101, true, "is 101 revisions behind. Wait until it has caught up.")]
    [InlineData(0, false, "has not copied the data yet. Wait until it has caught up.")]
    public void Add_NotCaughtUp_IsRefusedUnlessForced(long lag, bool joined, string? problem)
    {
        ClusterState state = States.Of(four: true, change: report =>
        {
            report.Revision -= report.Node == States.Id(4) ? lag : 0;
            report.Joined = joined || report.Node != States.Id(4);
        });

        if (problem is not null)
        {
            Assert.Equal(
                $"cannot add node NODE4 without --force: 10.0.0.4:8046 {problem}",
                Refusal(() => MemberChange.Add(state, States.Id(4), null, force: false)));
        }

        Assert.Equal(4, MemberChange.Add(state, States.Id(4), null, force: problem is not null).Voters.Count);
    }

    [Fact]
    public void Remove_Voter_EmptiesItsSlotAtTheRevisionSeen()
    {
        MemberChange change = MemberChange.Remove(States.Of(), States.Id(3), force: false);

        Assert.Equal([States.Slot(2, 3)], change.Slots);
        Assert.Equal([States.Id(1), States.Id(2)], change.Voters);
    }

    [Fact]
    public void Remove_DeadVoter_IsAllowed() =>
        Assert.Equal(2, MemberChange.Remove(States.Of([3]), States.Id(3), force: false).Voters.Count);

    [Fact]
    public void Remove_MajorityWouldBeLost_IsRefusedUnlessForced()
    {
        ClusterState state = States.Of([3]);

        Assert.Equal(
            "without node NODE2 only 1 of 2 voters would be reachable: without a majority no client could write; "
            + "start the other voters first, or use --force to do it anyway",
            Refusal(() => MemberChange.Remove(state, States.Id(2), force: false)));
        Assert.Equal(2, MemberChange.Remove(state, States.Id(2), force: true).Voters.Count);
    }

    [Fact]
    public void Remove_NoQuorumNow_IsRefusedUnlessForced()
    {
        ClusterState state = States.Of([2, 3]);

        Assert.Equal(
            "the cluster cannot change its voters now (NO QUORUM: 1 of 3 voters reachable); "
            + "start the voters that are down, or use --force to try anyway",
            Refusal(() => MemberChange.Remove(state, States.Id(3), force: false)));
        Assert.Equal(2, MemberChange.Remove(state, States.Id(3), force: true).Voters.Count);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Remove_LastVoter_IsNeverAllowed(bool force)
    {
        var control = new MemberFiles(States.Now, [States.Slot(0, 1), States.Slot(1, null)], [States.Entry(1)]);
        ClusterState state = ClusterState.From(control, [States.Answers(States.Report(1, 1, 1))], States.Now);

        Assert.Equal(
            "node NODE is the last voter: without it the cluster could never write again; add another voter first",
            Refusal(() => MemberChange.Remove(state, States.Id(1), force)));
    }

    [Fact]
    public void Remove_NonVoter_ReportsThatItIsNotAVoter() => Assert.Equal(
        "node NODE4 is not a voter; 'doozer members' lists the voters",
        Refusal(() => MemberChange.Remove(States.Of(four: true), "NODE4", force: true)));

    [Fact]
    public void Find_AddressOfAWipedNode_ResolvesToTheCurrentNode()
    {
        var control = new MemberFiles(
            States.Now, [States.Slot(0, 1)], [States.Entry(1), States.Entry(2), States.Entry(3) with { Address = "10.0.0.2:8046" }]);
        StatusReport third = States.Report(3, 1, 1);
        third.Address = "10.0.0.2:8046";
        ClusterState state = ClusterState.From(
            control, [States.Answers(States.Report(1, 1, 1)), States.Answers(third)], States.Now);

        Assert.Equal(States.Id(3), NodeFinder.Find(state, "10.0.0.2:8046").Id);
        Assert.Equal(States.Id(2), NodeFinder.Find(state, "NODE2").Id);
    }

    private static string Refusal(Func<MemberChange> change) => Assert.Throws<CommandException>(change).Message;
}
