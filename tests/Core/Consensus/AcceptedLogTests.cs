using static Orleans.Doozer.Consensus.Tests.Paxos;

namespace Orleans.Doozer.Consensus.Tests;

public class AcceptedLogTests
{
    // An entry with this batch counts as 100 bytes.
    private const int BatchBytes = 36;
    private readonly AcceptedLog _log = new();

    [Theory]
    [InlineData(1_024)]
    [InlineData(1_025)]
    [InlineData(4_097)]
    public void Put_FarAhead_KeepsEveryVoteInItsOwnSlot(long far)
    {
        _log.Truncate(new(5_000));
        Put(5_001, 5_000 + far, 5_002);

        long[] found = [.. Enumerable.Range(3_900, 5_300).Where(slot => _log[new(slot)] is not null)];
        Assert.Equal([5_001, 5_002, 5_000 + far], found);
        Assert.All(found, slot => Assert.Equal(slot, _log[new(slot)]?.Slot.Value));
    }

    [Theory]
    [InlineData(0, 9, 300, "1 3 4", false)]
    [InlineData(0, 9, 299, "1 3", true)]
    [InlineData(0, 9, 1, "1", true)]
    [InlineData(2, 3, 300, "3", false)]
    public void Page_WithAGapAndALimit_ReportsWhetherVotesRemain(long from, long to, int maxBytes, string slots, bool hasMore)
    {
        Put(1, 3, 4);

        var page = _log.Page(new(from), new(to), maxBytes);

        Assert.Equal(slots, string.Join(' ', page.Entries.Select(entry => entry.Slot)));
        Assert.Equal(hasMore, page.More);
    }

    [Fact]
    public void Truncate_AfterAReplacedVote_CountsOnlyTheRemainingBytesAndNeverMovesBack()
    {
        Put(1, 2, 3, 3);

        _log.Truncate(new(2));
        _log.Truncate(new(1));

        Assert.Equal((2L, 2L, 3L, 100L), (_log.TruncatedTo.Value, _log.ReleasedTo.Value, _log.Highest.Value, _log.Bytes));
    }

    private void Put(params long[] slots) => Array.ForEach(slots, slot => _log.Put(Vote(slot, bytes: BatchBytes)));
}
