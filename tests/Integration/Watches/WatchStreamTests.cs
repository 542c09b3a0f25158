using System.Threading.Channels;
using Orleans.Doozer.Grains;
using Orleans.Doozer.Runtime.Directories;
using Orleans.Doozer.Runtime.Node;

namespace Orleans.Doozer.Integration.Tests;

/// <summary>Many watches over one stream.</summary>
[Collection(ExclusiveCluster.Name)]
[Trait(Tier.Name, Tier.Ci)]
public sealed class WatchStreamTests(ExclusiveOverOrleans shared)
{
    private static readonly TimeSpan NoWait = TimeSpan.Zero;
    private readonly string _directory = SharedCluster.NewDirectory();
    private readonly Guid _stream = Guid.NewGuid();

    private IDoozer Client => shared.Client;

    private OpenStore Store => shared.Cluster.GetService<OpenStores>(0).GetStore("default");

    private WatchStreams Streams => Store.Watches.Streams;

    [Fact]
    public async Task Stream_AfterAChange_DeliversFromTheRequestedRevision()
    {
        var first = await Client.CreateAsync(_directory + "/a", default);
        var second = await Client.CreateAsync(_directory + "/b", default);
        await CaughtUpAsync(second);

        Assert.Empty(Change(1, [new(_directory + "/a", first)]).Refused);
        var reply = await Streams.FollowAsync(new(_stream, NoWait, 100), default);
        Assert.Equal([first], reply.Events.Select(change => change.Revision));
        Assert.Equal((second.Next, 1), (reply.Next, reply.Changes));

        Assert.Empty(Change(2, [], _directory + "/a").Refused);
        Assert.Empty(Change(3, [new(_directory + "/b", first)]).Refused);
        reply = await Streams.FollowAsync(new(_stream, NoWait, 100), default);
        Assert.Equal([second], reply.Events.Select(change => change.Revision));
        Assert.Equal(3, reply.Changes);
    }

    /// <summary>
    /// A client discards events that are tagged with an earlier stream change than its own, so they must be sent again.
    /// </summary>
    [Fact]
    public async Task Stream_ReadWhileAGlobIsAdded_DeliversTheGlobsHistoryInTheFirstReplyThatNamesTheChange()
    {
        var path = _directory + "/a";
        var revision = await Client.CreateAsync(path, default);
        await CaughtUpAsync(revision);
        var replies = Channel.CreateUnbounded<WatchStreamReply>();
        Change(1, []);
        var change = 2;
        Change(change, [new(path, revision)]);

        // The number of polls bounds the test. A number of changes would cost a time slice each on a busy machine.
        var polling = Task.Run(PollAsync);
        await foreach (var reply in replies.Reader.ReadAllAsync())
        {
            if (reply.Changes == change)
            {
                Assert.Equal([revision], reply.Events.Select(delivered => delivered.Revision));
                Assert.Equal(DoozerErrorCode.None, Change(++change, [], path).Status.Error);
                Assert.Equal(DoozerErrorCode.None, Change(++change, [new(path, revision)]).Status.Error);
            }
        }

        await polling;
        Assert.True(change > 2, "the stream did not report the first added glob");

        // Passes on the first reply that names each change.
        async Task PollAsync()
        {
            try
            {
                var named = 0L;
                for (var poll = 0; poll < 300_000; poll++)
                {
                    var reply = await Streams.FollowAsync(new(_stream, NoWait, 100), default);
                    Assert.Equal(DoozerErrorCode.None, reply.Status.Error);
                    if (reply.Changes > named)
                    {
                        named = reply.Changes;
                        replies.Writer.TryWrite(reply);
                    }
                }
            }
            finally
            {
                replies.Writer.Complete();
            }
        }
    }

    [Fact]
    public async Task Stream_MoreThanAPage_ComesInPages()
    {
        var from = (await Client.RevisionAsync()).Next;
        for (var i = 0; i < 7; i++)
        {
            await Client.SetAsync(_directory + "/a", default, Revision.Clobber);
        }

        await CaughtUpAsync(new(from.Value + 6));
        Change(1, [new(_directory + "/*", from)]);
        var seen = new List<long>();
        foreach (var page in new[] { 3, 3, 1, 0 })
        {
            var reply = await Streams.FollowAsync(new(_stream, NoWait, 3), default);
            Assert.Equal(page, reply.Events.Length);
            seen.AddRange(reply.Events.Select(change => change.Revision.Value));
        }

        Assert.Equal(Enumerable.Range(0, 7).Select(number => from.Value + number), seen);
    }

    [Fact]
    public void Change_OfAnUnknownStreamOrOutOfOrder_IsRefused()
    {
        Assert.Equal(DoozerErrorCode.Unavailable, Change(2, []).Status.Error);
        Assert.Equal(DoozerErrorCode.None, Change(1, []).Status.Error);
        Assert.Equal(DoozerErrorCode.Unavailable, Change(1, []).Status.Error);
        Assert.Equal(DoozerErrorCode.Unavailable, Change(3, []).Status.Error);
        Assert.Equal(DoozerErrorCode.None, Change(2, []).Status.Error);
    }

    [Fact]
    public void Change_TooManyGlobsAtOnce_IsRefused()
    {
        var globs = Enumerable.Range(0, WatchStreamChange.MaxGlobs + 1).Select(number => $"/{number}").ToArray();
        Assert.Equal(
            DoozerErrorCode.LimitExceeded, Change(1, [.. globs.Select(glob => new WatchedGlob(glob, new(1)))]).Status.Error);
        Assert.Equal(DoozerErrorCode.LimitExceeded, Change(1, [], globs).Status.Error);
    }

    [Fact]
    public async Task Change_BadGlobOrTooLate_IsRefusedAndTheOthersWatched()
    {
        await using var cluster = await TestCluster.StartAsync(
            1, options => options.ConfigureNode = (_, node) => node.History = 5);
        for (var i = 0; i < 10; i++)
        {
            await cluster.Client.NopAsync();
        }

        var store = cluster.GetService<OpenStores>(0).GetStore("default");
        var oldest = store.Host.Machine!.History.Oldest;
        var next = (await cluster.Client.RevisionAsync()).Next;
        var changed = store.Watches.Streams.Change(
            new(_stream, 1, [new("no-slash", oldest), new("/a", next), new("/b", new(1))], []));
        Assert.Equal(
            [("no-slash", DoozerErrorCode.BadPath), ("/b", DoozerErrorCode.TooLate)],
            changed.Refused.Select(refused => (refused.Glob, refused.Error)));
        await cluster.Client.CreateAsync("/a", default);
        Assert.Single((await store.Watches.Streams.FollowAsync(new(_stream, TestTimes.Hang, 100), default)).Events);
    }

    /// <summary>Uses a dedicated node, because the watches of other tests may expire at any time.</summary>
    [Fact]
    public async Task Stream_NotPolled_Expires()
    {
        await using var cluster = await TestCluster.StartAsync(1);
        var store = cluster.GetService<OpenStores>(0).GetStore("default");
        var next = (await cluster.Client.RevisionAsync()).Next;
        store.Watches.Streams.Change(new(_stream, 1, [new("/a", next), new("/*", next)], []));
        Assert.Equal(2, store.Watches.Directories.Count);

        store.Watches.Streams.Remove(TimeSpan.FromMinutes(1));
        Assert.Equal(2, store.Watches.Directories.Count);
        store.Watches.Streams.Remove(TimeSpan.FromTicks(-1));

        await cluster.UntilAsync(() => store.Watches.Directories.Count == 0, "the expired stream's globs are still watched");
        Assert.Equal(
            DoozerErrorCode.Unavailable,
            (await store.Watches.Streams.FollowAsync(new(_stream, NoWait, 1), default)).Status.Error);
        Assert.Equal(DoozerErrorCode.Unavailable, store.Watches.Streams.Change(new(_stream, 2, [], [])).Status.Error);
    }

    private WatchStreamChanged Change(long number, WatchedGlob[] added, params string[] removed) =>
        Streams.Change(new(_stream, number, added, removed));

    /// <summary>Waits until the first node's replica has applied the revision.</summary>
    private Task CaughtUpAsync(Revision revision) =>
        shared.Cluster.UntilAsync(
            () => Store.Host.RequiredMachine.Current.Revision >= revision,
            $"the node did not apply revision {revision}");
}
