using Orleans.Doozer.Consensus;
using static Orleans.Doozer.KeyStore.Tests.Commands;

namespace Orleans.Doozer.KeyStore.Tests;

/// <summary>Sends proposals of 1,000 bytes to a voter that may keep 5,000 bytes of unapplied votes.</summary>
public sealed class LaggingVoterTests
{
    private static readonly NodeId Self = NodeId.Parse("SELF");
    private static readonly NodeId Leader = NodeId.Parse("LEADER");
    private static readonly Ballot Ballot = new(1, Leader);
    private readonly Replica _replica;

    public LaggingVoterTests()
    {
        var options = new ReplicaOptions { LogMemoryBytes = 0, VoterLagBytes = 5_000 };
        var machine = StateMachine.CreateGenesis([Set("/ctl/node/SELF/addr"), Set("/ctl/cal/0", "SELF")], options.State);
        var voters = new ConfigurationChange(new(1), new VotingConfiguration([Leader, Self]));
        var snapshot = SnapshotCodec.Decode(SnapshotCodec.Encode(machine.CaptureAt(Slot.Zero), [voters]));
        _replica = new(Self, options, PersistedState.Empty, snapshot, seed: 1);
    }

    [Fact]
    public void Accept_DecidedSlotIsMissing_StopsVotingAtTheByteLimitUntilItHasCaughtUp()
    {
        var voted = Enumerable.Range(2, 50).Where(slot => Votes(slot, decidedTo: slot - 1)).ToList();

        Assert.Equal([2, 3, 4, 5, 6], voted);
        Assert.InRange(_replica.Acceptor.Log.Bytes, 5_000, 6_000);

        var missing = new Fetched([.. Enumerable.Range(1, 50).Select(Entry)], new(50), false, Leader, Ballot);
        _replica.Receive(Leader, missing, 0, new());

        Assert.True(Votes(51, decidedTo: 50));
    }

    /// <summary>The leader may need these votes to decide anything, so a refusal could last forever.</summary>
    [Fact]
    public void Accept_UndecidedSlotsExceedTheByteLimit_KeepsVoting() =>
        Assert.All(Enumerable.Range(1, 20), slot => Assert.True(Votes(slot, decidedTo: slot / 10)));

    [Fact]
    public void Accept_OfAHeldSlotAtTheByteLimit_RepeatsTheVoteAndRejectsAnotherBatch()
    {
        Assert.All(Enumerable.Range(2, 5), slot => Assert.True(Votes(slot, decidedTo: 1)));
        Assert.False(Votes(7, decidedTo: 1));

        Assert.True(Votes(6, decidedTo: 1));
        Assert.IsType<InvalidMessage>(_replica.Receive(Leader, new Accept(Entry(6) with { Batch = [] }, new(5)), 0, new()));
        Assert.Equal(1, _replica.Decided.Value);
    }

    private static AcceptedEntry Entry(int slot) => new(new(slot), Ballot, Batch(Set("/f", new string('x', 1_000))));

    private bool Votes(int slot, int decidedTo) =>
        _replica.Receive(Leader, new Accept(Entry(slot), new(decidedTo)), 0, new()) is Accepted;
}
