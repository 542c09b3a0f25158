using Orleans.Doozer.Consensus;
using static Orleans.Doozer.KeyStore.Tests.Commands;

namespace Orleans.Doozer.KeyStore.Tests;

/// <summary>A, B and C vote, A leads, and D is a follower.</summary>
public sealed class DeparturesTests
{
    private readonly StateMachine _store = NewMachine();

    public DeparturesTests()
    {
        foreach (var node in "ABCD")
        {
            _store.Apply(ControlFiles.RecordFormat(NodeId.Parse($"{node}")), Set($"/ctl/node/{node}/addr"));
        }

        _store.Apply(Set("/ctl/cal/0", "A"), Set("/ctl/cal/1", "B"), Set("/ctl/cal/2", "C"));
    }

    [Theory]
    [InlineData("B/leaving", "")]
    [InlineData("A/leaving B/leaving", "(B, D)")]
    [InlineData("A/leaving B/leaving C/leaving", "")]
    [InlineData("B/leaving C/leaving D/standby", "")]
    [InlineData("B/leaving C/leaving D/in-memory", "")]
    [InlineData("B/leaving C/leaving C/in-memory D/in-memory", "(C, D)")]
    public void FindMove_NodesLeave_MovesAVoteOnlyIfThatKeepsTheQuorum(string files, string expected)
    {
        _store.Apply([.. files.Split(' ').Select(file => Set($"/ctl/node/{file}", "true"))]);

        Assert.Equal(expected, $"{Departures.FindMove(_store.Current, _ => true, NodeId.Parse("A"), new())}");
    }

    [Theory]
    [InlineData("B/leaving C/leaving", "", true)]
    [InlineData("C/leaving", "", true)]
    [InlineData("B/leaving C/leaving C/in-memory", "(C, D)", false)]
    public void Handover_WithoutAVoterTimeout_MovesAndAwaitsOnlyAnInMemoryVote(string files, string expected, bool mayStop)
    {
        var options = new VoterOptions { SilenceMs = 0 };
        _store.Apply([.. files.Split(' ').Select(file => Set($"/ctl/node/{file}", "true"))]);

        Assert.Equal(expected, $"{Departures.FindMove(_store.Current, _ => true, NodeId.Parse("A"), options)}");
        Assert.Equal(mayStop, Departures.MayStop(_store.Current, NodeId.Parse("C"), isSettled: true, _ => true, options));
    }

    [Theory]
    [InlineData("D/leaving", "ABC")]
    [InlineData("D/standby", "ABC")]
    [InlineData("C/leaving", "ADC")]
    public void Guard_NodeIsMarkedAfterThePlan_GetsNoVote(string file, string voters)
    {
        var move = VoterPlan.Move(ControlFiles.VoterSlots(_store.Current), NodeId.Parse("B"), NodeId.Parse("D"));

        _store.Apply([Set($"/ctl/node/{file}", "true"), .. Departures.Guard(_store.Current, [move])]);

        Assert.Equal(voters, string.Concat(ControlFiles.Voters(_store.Current)));
    }
}
