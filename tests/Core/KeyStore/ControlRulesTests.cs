using Orleans.Doozer.Consensus;
using static Orleans.Doozer.KeyStore.Tests.Commands;

namespace Orleans.Doozer.KeyStore.Tests;

/// <summary>Tests mistaken client writes to /ctl. The store has the voters A and B; C has joined as a non-voter.</summary>
public sealed class ControlRulesTests
{
    private readonly StateMachine _machine = NewMachine();
    private long _sequence;

    public ControlRulesTests()
    {
        var files = _machine.Apply(
            Set("/ctl/name", "local"), Set("/ctl/node/A/addr"), Set("/ctl/node/B/addr"), Set("/ctl/node/C/addr"),
            Set("/ctl/cal/0", "A"), Set("/ctl/cal/1", "B"), Set("/ctl/cal/2", ""));
        Assert.All(files, outcome => Assert.Equal(DoozerErrorCode.None, outcome.Error));
    }

    [Theory]
    [InlineData("/ctl/cal/0", "C", DoozerErrorCode.None)]
    [InlineData("/ctl/cal/0", "", DoozerErrorCode.None)]
    [InlineData("/ctl/cal/3", "", DoozerErrorCode.None)]
    [InlineData("/ctl/cal/2", "C\n", DoozerErrorCode.NoMember)]
    [InlineData("/ctl/cal/2", "\n", DoozerErrorCode.NoMember)]
    [InlineData("/ctl/cal/0", "STRANGER", DoozerErrorCode.NoMember)]
    [InlineData("/ctl/cal/new", "../name", DoozerErrorCode.NoMember)]
    [InlineData("/ctl/name", "other", DoozerErrorCode.Reserved)]
    [InlineData("/ctl/node/STRANGER/addr", "10.0.0.1:8046", DoozerErrorCode.Reserved)]
    [InlineData("/ctl/node/STRANGER/hostname", "db1", DoozerErrorCode.Reserved)]
    [InlineData("/ctl/node/A/addr", "10.0.0.1:8046", DoozerErrorCode.Reserved)]
    [InlineData("/ctl/node/A/standby", "true", DoozerErrorCode.None)]
    [InlineData("/ctl/boot/shop", "X", DoozerErrorCode.None)]
    public void Set_ByAClient_IsAcceptedOnlyIfExistingVotersRemain(string path, string value, DoozerErrorCode expected) =>
        Assert.Equal(expected, Client(new DoozerWrite(WriteKind.Set, path, System.Text.Encoding.UTF8.GetBytes(value))));

    [Fact]
    public void Delete_OfEverything_KeepsTheVotersAndTheirNodes()
    {
        foreach (var file in _machine.Current.Walk(Glob.Everything).ToList())
        {
            Client(new DoozerWrite(WriteKind.Delete, file.Path));
        }

        Assert.Equal(
            ["/ctl/cal/0", "/ctl/cal/1", "/ctl/name", "/ctl/node/A/addr", "/ctl/node/B/addr", "/ctl/node/C/addr"],
            _machine.Current.Walk(Glob.Everything).Select(file => file.Path));
    }

    [Fact]
    public void LastVote_EmptiedAloneOrWithOthers_Stays()
    {
        Assert.Equal(DoozerErrorCode.VoteNeeded, Client(new(WriteKind.Set, "/ctl/cal/0"), new(WriteKind.Set, "/ctl/cal/1")));
        Assert.Equal(2, ControlFiles.Voters(_machine.Current).Count);

        Assert.Equal(DoozerErrorCode.None, Client(new DoozerWrite(WriteKind.Set, "/ctl/cal/0")));
        Assert.Equal(DoozerErrorCode.VoteNeeded, Client(new DoozerWrite(WriteKind.Set, "/ctl/cal/1")));
        Assert.Equal([NodeId.Parse("B")], ControlFiles.Voters(_machine.Current));
    }

    [Fact]
    public void LastVote_MovedInOneTransaction_GoesToTheOther()
    {
        Client(new DoozerWrite(WriteKind.Set, "/ctl/cal/0"));

        Assert.Equal(DoozerErrorCode.None, Client(new(WriteKind.Set, "/ctl/cal/1"), new(WriteKind.Set, "/ctl/cal/0", "C"u8.ToArray())));
        Assert.Equal([NodeId.Parse("C")], ControlFiles.Voters(_machine.Current));
    }

    [Fact]
    public void Vote_BoundToALease_IsRefused()
    {
        var lease = new LeaseId(0x1f);
        Client(new DoozerWrite(WriteKind.Set, lease.Path, "5000"u8.ToArray()));

        Assert.Equal(DoozerErrorCode.VoteNeeded, Client(new DoozerWrite(WriteKind.Set, "/ctl/cal/0", "A"u8.ToArray(), lease)));
    }

    [Fact]
    public void Node_ForgottenWhileItGetsAVote_StaysKnown()
    {
        Client(new DoozerWrite(WriteKind.Set, "/ctl/cal/2", "C"u8.ToArray()));

        Assert.Equal(DoozerErrorCode.VoteNeeded, _machine.ApplyOne(Delete("/ctl/node/C/addr")).Error);
    }

    [Theory]
    [InlineData(DoozerErrorCode.NoMember)]
    [InlineData(DoozerErrorCode.VoteNeeded)]
    [InlineData(DoozerErrorCode.Reserved)]
    public void Rejection_OfAVoterChange_NamesTheMembersCommand(DoozerErrorCode code) =>
        Assert.Contains("'doozer members", DoozerException.From(code, null).Message, StringComparison.Ordinal);

    private DoozerErrorCode Client(params DoozerWrite[] writes) =>
        _machine.ApplyOne(new Command(Request(++_sequence), new([], writes, []))).Error;
}
