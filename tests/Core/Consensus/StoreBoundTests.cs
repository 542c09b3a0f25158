using static Orleans.Doozer.Consensus.Tests.Paxos;

namespace Orleans.Doozer.Consensus.Tests;

public class StoreBoundTests
{
    [Fact]
    public void Bound_AnyWrites_HoldsTheLastVoteOfEachUndecidedSlot()
    {
        var random = new Random(1);
        for (var run = 0; run < 40; run++)
        {
            var bound = new StoreBound();
            var votes = new SortedDictionary<long, long>();
            var decided = 0L;
            for (var step = 0; step < 40; step++)
            {
                if (random.Next(8) == 0)
                {
                    var slot = new Slot(decided + random.Next(-1, 3));
                    bound.Add(step % 2 == 0 ? new DecidedWrite(slot) : new TruncateWrite(slot));
                    decided = Math.Max(decided, slot.Value);
                }
                else
                {
                    var vote = Vote(decided + random.Next(6), random.Next(1, 3));
                    bound.Add(new AcceptWrite(vote));
                    votes[vote.Slot.Value] = vote.Ballot.Round;
                }

                Assert.Equal(decided, bound.DecidedTo.Value);
                Assert.Equal(votes.Where(vote => vote.Key > decided), bound.Votes.SelectMany(Expand));
            }
        }
    }

    [Fact]
    public void Bound_ConsecutiveVotesOfOneBallot_AreOneRun() =>
        Assert.Equal([new VoteRun(new(1), new(3), new(2, A))], Journal(2, 0, "222").Votes);

    [Theory]
    [InlineData(3, 1, "0222", false)]
    [InlineData(4, 1, "03223", false)]
    [InlineData(3, 3, "0002", false)]
    [InlineData(2, 1, "0222", true)]
    [InlineData(3, 0, "2222", true)]
    [InlineData(3, 1, "0022", true)]
    [InlineData(3, 1, "0202", true)]
    [InlineData(3, 1, "0220", true)]
    [InlineData(3, 1, "0212", true)]
    public void FindLoss_JournalLacksAPromiseADecisionOrAVote_ReportsIt(long promised, long decided, string rounds, bool isLost)
    {
        var bound = new StoreBound(new(3, A), new(1), [new(new(2), new(4), new(2, A))]);

        Assert.Equal(isLost, bound.FindLoss(Journal(promised, decided, rounds)) is not null);
    }

    // Each digit is the round of one slot's vote, from slot 1. A zero is no vote.
    private static StoreBound Journal(long promised, long decided, string rounds)
    {
        var journal = new StoreBound();
        journal.Add(new PromiseWrite(new(promised, A)));
        journal.Add(new PromiseWrite(new(1, A)));
        journal.Decide(new(decided));
        foreach (var (index, round) in rounds.Index().Where(digit => digit.Item != '0'))
        {
            journal.Add(new AcceptWrite(Vote(index + 1, round - '0')));
        }

        return journal;
    }

    private static IEnumerable<KeyValuePair<long, long>> Expand(VoteRun run)
    {
        Assert.True(run.From <= run.To);
        for (var slot = run.From.Value; slot <= run.To.Value; slot++)
        {
            yield return new(slot, run.Ballot.Round);
        }
    }
}
