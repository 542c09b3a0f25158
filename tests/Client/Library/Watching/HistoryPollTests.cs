using Orleans.Doozer.Grains;
using static Orleans.Doozer.Client.Tests.Watching.Script;

namespace Orleans.Doozer.Client.Tests.Watching;

/// <summary>Tests a watch that polls the history of the nodes A and B from revision 10.</summary>
public sealed class HistoryPollTests
{
    private readonly ScriptedCluster _cluster = new() { Options = { UsesWatchStream = false } };
    private readonly Task<List<DoozerEvent>> _threeChanges;

    public HistoryPollTests() => _threeChanges = ReadAsync();

    [Fact]
    public void History_HasSeveralPages_IsReadWithoutWaitingUntilItsEnd()
    {
        Expect("A", 10, waits: true).Reply(History("/a@10", 12, revision: 12));
        Expect("A", 12, waits: false).Reply(History("/a@12", 13));
        Expect("A", 13, waits: true).Reply(History("", 20, revision: 30));
        Expect("A", 20, waits: true).Reply(History("/a@30", 31));

        Assert.Equal("/a@10 /a@12 /a@30", Describe(ResultOf(_threeChanges)));
    }

    [Fact]
    public void Node_Lags_DoesNotMoveTheWatchBack()
    {
        Answer(History("", 5));

        Expect("A", 10, waits: true);
        Assert.False(_cluster.HasFailedAWatch("A"));
    }

    [Fact]
    public void Poll_IsLost_IsRepeatedElsewhereWithTimeForALongScan()
    {
        Answer(History("/a@10", 11, revision: 30));

        _cluster.Polls.Take().Fail();

        Expect("B", 11, waits: true);
        Assert.True(_cluster.HasFailedAWatch("A"));
    }

    [Theory]
    [InlineData(DoozerErrorCode.Unavailable, true)]
    [InlineData(DoozerErrorCode.LimitExceeded, false)]
    [InlineData(DoozerErrorCode.TooLate, false)]
    public void Poll_IsRejectedByOneNode_IsRepeatedUnchangedElsewhere(DoozerErrorCode error, bool blamesNode)
    {
        Answer(History("/a@10", 11, revision: 30), History(error));

        Expect("B", 11, waits: false);
        Assert.Equal(blamesNode, _cluster.HasFailedAWatch("A"));
    }

    [Theory]
    [InlineData(DoozerErrorCode.AccessDenied, 1)]
    [InlineData(DoozerErrorCode.LimitExceeded, 3)]
    [InlineData(DoozerErrorCode.TooLate, 3)]
    public void Rejection_NoOtherNodeCanHelp_IsThrown(DoozerErrorCode error, int polls)
    {
        Answer([.. Enumerable.Repeat(History(error), polls)]);

        Assert.Equal(error, Assert.ThrowsAny<DoozerException>(() => ResultOf(_threeChanges)).Code);
    }

    [Fact]
    public void Rejection_IsFollowedByASuccess_IsForgotten()
    {
        Answer(History(DoozerErrorCode.LimitExceeded), History("", 20));

        Expect("A", 20, waits: true).Reply(History(DoozerErrorCode.LimitExceeded));
        Expect("B", 20, waits: true);
    }

    [Theory]
    [InlineData(DoozerErrorCode.TooLate, 9, true)]
    [InlineData(DoozerErrorCode.TooLate, 10, false)]
    [InlineData(DoozerErrorCode.LimitExceeded, 9, false)]
    public void Node_LacksARevisionThatAnotherHasDiscarded_CountsAsFailed(DoozerErrorCode first, long revision, bool hasFailed)
    {
        Answer(History(first), History("", revision + 1));

        Assert.Equal(hasFailed, _cluster.HasFailedAWatch("B"));
    }

    [Fact]
    public void Node_LacksARevisionThatTwoOthersHaveDiscarded_DoesNotKeepTheWatchWaiting()
    {
        var tooLate = History(DoozerErrorCode.TooLate);
        _cluster.Nodes = ["A", "B", "C"];

        Answer(tooLate, tooLate, History("", 5), tooLate);

        Assert.Throws<DoozerTooLateException>(() => ResultOf(_threeChanges));
    }

    [Fact]
    public void Polls_KeepFailing_BackOffLongerUntilOneSucceeds()
    {
        var unavailable = History(DoozerErrorCode.Unavailable);

        Answer(unavailable, unavailable, unavailable, History("/a@10", 11, revision: 30), unavailable);

        Assert.Equal([10, 20, 40, 10], _cluster.BackoffsMs);
    }

    [Fact]
    public void Store_IsUnavailableBetweenPolls_TheWatchResumes()
    {
        _cluster.StartOutage();

        Answer(History("", 20));

        Expect("A", 20, waits: true);
    }

    private void Answer(params WatchReply[] replies) => Array.ForEach(replies, reply => _cluster.Polls.Take().Reply(reply));

    private PendingCall<WatchRequest, WatchReply> Expect(string node, long from, bool waits)
    {
        var poll = _cluster.Polls.Take();
        var wait = waits ? _cluster.Options.WatchWait : TimeSpan.Zero;
        Assert.Equal((node, new("/a", new(from), wait, _cluster.Options.PageSize)), (poll.Node, poll.Request));
        return poll;
    }

    private async Task<List<DoozerEvent>> ReadAsync()
    {
        var watches = new Watches(_cluster.Options, _cluster.Retries, _cluster.Picker);
        var pages = watches.ReadAsync(new(Glob.Parse("/a")), new(10), _cluster.Id, completesTransactions: false, default);
        List<DoozerEvent> changes = [];
        await foreach (var page in pages.ConfigureAwait(false))
        {
            changes.AddRange(page.Events);
            if (changes.Count >= 3)
            {
                break;
            }
        }

        return changes;
    }
}
