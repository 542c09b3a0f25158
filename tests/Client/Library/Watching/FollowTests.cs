using System.Reflection;
using Orleans.Doozer.Grains;
using static Orleans.Doozer.Client.Tests.Watching.Script;

namespace Orleans.Doozer.Client.Tests.Watching;

/// <summary>Tests when a follower applies changes, and when it rereads the files. The store starts at revision 9.</summary>
public sealed class FollowTests
{
    private readonly ScriptedCluster _cluster = new() { Options = { UsesWatchStream = false } };
    private readonly List<(string Changes, bool IsContinuous)> _states = [];
    private Task _following = Task.CompletedTask;

    [Fact]
    public void Follow_RevisionLeavesTheHistoryDuringTheRead_ReadsAtANewOne()
    {
        _cluster.OnWalk = _ =>
        {
            Store(20, "/a@5 /b@20");
            throw new DoozerTooLateException("scripted error");
        };

        var state = ResultOf(_cluster.CreateClient().FollowAsync("/*").FirstAsync().AsTask());

        Assert.Equal((20, "/a@5 /b@20"), (state.Revision.Value, Describe(state.Changes)));
    }

    [Fact]
    public void Follow_TransactionSpansPages_YieldsOneStateForIt()
    {
        Follow();

        Answer(10, History("/a@10", 11, revision: 11));
        Answer(11, History("/b@11", 12));
        Answer(12, History("/c@12", 13));

        Assert.Equal([("/a@10 /b@11", true), ("/c@12", true)], _states);
    }

    [Fact]
    public void Follow_HistoryDoesNotShowATransactionsEnd_Rereads()
    {
        Follow();
        Store(11, "/a@10 /b@11");

        Answer(10, History("/a@10", 11, revision: 11));
        Answer(11, History("", 11, revision: 9));

        Assert.Equal([("/a@10 /b@11", false)], _states);
    }

    [Fact]
    public void Follow_TransactionExceedsTheBuffer_Rereads()
    {
        Follow();
        Store(11, "/a@10 /b@11");

        Answer(10, new(At(11), [Sized(10, 8 << 20)], new(11)));

        Assert.Equal([("/a@10 /b@11", false)], _states);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Follow_HistoryWasDiscarded_RereadsAndReportsTheBreak(bool isWrapped)
    {
        Follow(isWrapped);
        Store(50, "/a@40");

        _cluster.Polls.Take().Fail(new DoozerTooLateException("scripted error"));
        Answer(51, History("", 51));

        Assert.Equal([("/a@40", false)], _states);
    }

    [Fact]
    public void Follow_RereadFindsNoDifference_YieldsNoState()
    {
        Follow();
        Store(50, "");

        _cluster.Polls.Take().Fail(new DoozerTooLateException("scripted error"));
        Answer(51, History("", 51));

        Assert.Empty(_states);
    }

    [Theory]
    [InlineData(11, "/a@10 /b@11", true)]
    [InlineData(9, "/a@9", false)]
    public void Wrapper_ReportsAChange_RereadsAndIsContinuousIfTheRevisionRose(long revision, string files, bool isContinuous)
    {
        Follow(isWrapped: true);
        Store(revision, files);

        Answer(10, History("/a@10", 11));

        Assert.Equal([(files, isContinuous)], _states);
    }

    [Fact]
    public void Wrapper_RereadMeetsAnOutage_RetriesAndReportsABreak()
    {
        Follow(isWrapped: true);
        Store(10, "/a@10");
        _cluster.StartOutage();

        Answer(10, History("/a@10", 11));

        Assert.Equal([("/a@10", false)], _states);
    }

    [Fact]
    public void Follow_ReadIsDenied_Throws()
    {
        _cluster.OnWalk = _ =>
        {
            Store(9, "");
            throw new DoozerException(DoozerErrorCode.AccessDenied, "scripted error");
        };

        var first = _cluster.CreateClient().FollowAsync("/*").FirstAsync().AsTask();

        Assert.Equal(DoozerErrorCode.AccessDenied, Assert.Throws<DoozerException>(() => ResultOf(first)).Code);
    }

    private void Store(long revision, string files)
    {
        _cluster.Revision = revision;
        _cluster.OnWalk = request =>
        {
            Assert.Equal(DoozerRead.At(new(revision)), request.Read);
            return [.. Changes(files).Select(file => new DoozerEntry(file.Path, file.Value, file.Revision))];
        };
    }

    private void Answer(long from, WatchReply reply)
    {
        var poll = _cluster.Polls.Take();
        Assert.Equal(from, poll.Request.From.Value);
        poll.Reply(reply);
        Assert.False(_following.IsCompleted, $"the follower has stopped: {_following.Exception}");
    }

    /// <summary>Starts a follower, and takes its first state, which is empty.</summary>
    private void Follow(bool isWrapped = false)
    {
        var client = _cluster.CreateClient();
        Inline.Run(() => _following = CollectAsync(isWrapped ? Wrapper.Around(client) : client));
        Assert.Equal([("", false)], _states);
        _states.Clear();
    }

    private async Task CollectAsync(IDoozer doozer)
    {
        await foreach (var (state, isContinuous) in doozer.FollowWithContinuityAsync("/*", default).ConfigureAwait(false))
        {
            _states.Add((Describe(state.Changes), isContinuous));
        }
    }

    /// <summary>Forwards every call, as an application's decorator does.</summary>
    public class Wrapper : DispatchProxy
    {
        private IDoozer? _inner;

        public static IDoozer Around(IDoozer inner)
        {
            var wrapper = Create<IDoozer, Wrapper>();
            ((Wrapper)wrapper)._inner = inner;
            return wrapper;
        }

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args) => targetMethod!.Invoke(_inner, args);
    }
}
