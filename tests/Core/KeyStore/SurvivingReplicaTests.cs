using Orleans.Doozer.Consensus;
using static Orleans.Doozer.KeyStore.Tests.Commands;

namespace Orleans.Doozer.KeyStore.Tests;

/// <summary>
/// Tests how much of its log the last surviving node keeps. Each slot from 3 on sets the file named after it; the base snapshot
/// covers the earlier slots.
/// </summary>
public sealed class SurvivingReplicaTests
{
    [Theory]
    [InlineData("3 4 5", 5, "/3 /4 /5", 7)]
    [InlineData("3 4 5", 3, "/3 /4 /5", 5)]
    [InlineData("3 5 6", 3, "/3", 5)]
    [InlineData("4", 2, "", 4)]
    [InlineData("1 2 3", 3, "/3", 5)]
    [InlineData("", 0, "", 4)]
    public void Replay_Log_IsKeptUpToTheFirstSlotThatIsMissing(string log, long decidedTo, string kept, long decided)
    {
        var machine = NewMachine();
        machine.Apply(Set("/old"), Set("/ctl/access/shop", "key"), Set("/ctl/name", "local"));
        machine.Apply(Set("/old", "new"));
        var snapshot = SnapshotCodec.Decode(SnapshotCodec.Encode(machine.CaptureAt(new(2)), []));
        var ballot = Ballot.Zero.NextFor(NodeId.Parse("LOST"));
        var entries = log.Split(' ', StringSplitOptions.RemoveEmptyEntries)
            .Select(slot => new AcceptedEntry(new(long.Parse(slot, null)), ballot, Batch(Set($"/{slot}")))).ToList();

        var (store, known) = SurvivingReplica.Replay(snapshot, LogOf(entries, decidedTo));

        Assert.Equal(kept, string.Join(' ', store.Walk(Glob.Parse("/?")).Select(file => file.Path)));
        Assert.Equal(decided, known.Value);

        // Access rules are carried over, so that the operator need not recreate them during a recovery.
        var refounded = Backup.CreateSuccessor(store, 1_797_000_000_000_000, [], "/ctl/access").View;
        Assert.Equal("key", refounded.Get("/ctl/access/shop").Value.Text());
        Assert.False(refounded.Get("/ctl/name").Revision.IsFile);
    }

    /// <summary>A log has the ballot's round for each slot from 1 on, or a dot for none. A vote's batch writes that round.</summary>
    [Theory]
    [InlineData("11", 1, "1111", 2, "1111")]
    [InlineData("11111", 1, "122", 1, "12211")]
    [InlineData("1333", 1, "12", 2, "1233")]
    [InlineData("1.1.1", 1, ".1", 0, "111")]
    [InlineData("2.2", 3, "22", 2, "222")]
    [InlineData("2.2", 3, "21", 1, "2")]
    public void Replay_TwoSurvivors_KeepsDecisionsAndThenTheHighestBallots(
        string one, long oneDecided, string other, long otherDecided, string expected)
    {
        SurvivingLog[] logs = [Log(one, oneDecided), Log(other, otherDecided)];

        Assert.Equal(expected, Merge(logs[0], logs[1]));
        Assert.Equal(expected, Merge(logs[1], logs[0]));
    }

    [Fact]
    public void Replay_SurvivorsHaveDifferentDecisions_Fails() =>
        Assert.Throws<InvariantViolationException>(() => Merge(Log("11", 2), Log("12", 2)));

    [Theory]
    [InlineData(0)]
    [InlineData(1_900_000_000_000_000)]
    public void CreateEmptySuccessor_WithAnyClock_StartsAboveTheEpoch(long microseconds)
    {
        const long Epoch = 1_800_000_000_000_000;

        Assert.True(Backup.CreateEmptySuccessor(Epoch, microseconds, [Set("/ctl/name")]).Revision.Value > Epoch);
    }

    [Fact]
    public void Replay_UnreadableSnapshotCoversAVote_EndsBeforeIt() =>
        Assert.Equal("1", Merge(Log("111", 1), Log("", 0) with { SnapshotAt = new(2) }));

    [Theory]
    [InlineData(1, "111")]
    [InlineData(2, "1")]
    public void Replay_OnlyABoundShowsTheDecision_KeepsOnlyTheLastLeadersVote(int promised, string expected)
    {
        var bound = new StoreBound(new(promised, NodeId.Parse("LEADER")), new(3), []);

        Assert.Equal(expected, Merge(Log("111", 1), Log("", 0) with { Bound = bound }));
    }

    [Theory]
    [InlineData("11", "1.22", "11")]
    [InlineData("1111", "1.22", "11")]
    [InlineData("111", "1..2", "111")]
    [InlineData("12", "1.22", "1222")]
    public void Replay_HighestVoteIsUnreadable_PutsNoNewerBatchAfterALowerVote(string intact, string damaged, string expected) =>
        Assert.Equal(expected, Merge(Log(intact, 1), WithVotesOfRoundTwo(Log(damaged, 1))));

    [Fact]
    public void Replay_NewerLeaderProposedABatchAgain_KeepsItAfterALowerVote()
    {
        var older = Log("111", 1);
        var newer = Log("...2", 0).Find(new(4))!;
        var repeated = new AcceptedEntry(new(3), newer.Ballot, older.Find(new(3))!.Batch);

        Assert.Equal("111", Merge(older, WithVotesOfRoundTwo(LogOf([repeated, newer], 1))));
    }

    private static SurvivingLog WithVotesOfRoundTwo(SurvivingLog log)
    {
        var ballot = new Ballot(2, NodeId.Parse("LEADER"));
        return log with { Bound = new(ballot, new(1), [new(new(2), new(4), ballot)]) };
    }

    private static SurvivingLog Log(string rounds, long decided) => LogOf(
        rounds.Index().Where(vote => vote.Item != '.').Select(vote => new AcceptedEntry(
            new(vote.Index + 1), new(vote.Item - '0', NodeId.Parse("LEADER")), Batch(Set($"/{vote.Index}", $"{vote.Item}")))),
        decided);

    private static SurvivingLog LogOf(IEnumerable<AcceptedEntry> entries, long decided) =>
        new(new(decided), slot => entries.FirstOrDefault(entry => entry.Slot == slot));

    private static string Merge(params SurvivingLog[] logs)
    {
        var snapshot = SnapshotCodec.Decode(SnapshotCodec.Encode(NewMachine().CaptureAt(Slot.Zero), []));
        return string.Concat(SurvivingReplica.Replay(snapshot, logs).Store.Walk(Glob.Parse("/?")).Select(file => file.Text));
    }
}
