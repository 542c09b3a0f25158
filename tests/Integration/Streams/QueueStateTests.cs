using Orleans.Providers.Streams.Common;
using Orleans.Streams;
using static Orleans.Doozer.Streaming.Tests.Batches;

namespace Orleans.Doozer.Streaming.Tests;

/// <summary>The reader's bounds and schedules. <see cref="StreamSimulationTests"/> checks its guarantee.</summary>
public sealed class QueueStateTests
{
    private const int MiB = 1 << 20;
    private readonly QueueState _state = new(Files, maxAttempts: 2, Serializer);
    private TimeSpan _now;
    private long _revision;

    [Fact]
    public void Batch_FailsInAllButTheLastAttempt_IsDeletedAndTheNextGetsAllAttempts()
    {
        var cursor = _state.OpenCursor(Stream(0), null);
        Read(Next(), Next());

        Assert.Equal(
            [1, 1, 2, 2], [Attempt(cursor, fails: true), Attempt(cursor), Attempt(cursor, fails: true), Attempt(cursor)]);
        Assert.Equal(0, Attempt(cursor));

        var removal = Assert.Single(Sweep());
        Assert.Equal([WriteKind.Delete, WriteKind.Delete], removal.Transaction.Then.Select(write => write.Kind));
    }

    [Theory]
    [InlineData(true, 0)]
    [InlineData(false, 1)]
    public void Batch_LastAttemptFails_MovesToFailedUnlessTheAgentIsStopping(bool isStopping, int moves)
    {
        var cursor = _state.OpenCursor(Stream(0), null);
        Read(Next());
        Attempt(cursor, fails: true);
        Attempt(cursor, fails: true);

        if (!isStopping)
        {
            Attempt(cursor);
        }

        var removals = _state.Stop();
        Assert.Equal(moves, removals.Count);
        Assert.All(removals, removal => Assert.NotNull(removal.FailedPath));
    }

    [Fact]
    public void Batch_IsDeletedAndThenFailsForALateSubscriber_StillMovesToFailed()
    {
        Read(Next());
        Sweep().ForEach(removal => _state.OnRemoved(removal, new(++_revision)));
        var late = _state.OpenCursor(Stream(0), new EventSequenceTokenV2(1));

        Assert.Equal([1, 1, 0], [Attempt(late, fails: true), Attempt(late, fails: true), Attempt(late)]);

        Assert.NotNull(Assert.Single(Sweep()).FailedPath);
    }

    [Fact]
    public void Reader_RemovalsKeepFailing_PausesUntilTheySucceed()
    {
        for (var page = 0; page < 40 && !_state.IsFull; page++)
        {
            Read([.. Enumerable.Range(0, 500).Select(_ => Next())]);
            Sweep().ForEach(_state.OnRemovalFailed);
        }

        Assert.True(_state.IsFull);
        _now += TimeSpan.FromSeconds(1);
        Sweep().ForEach(removal => _state.OnRemoved(removal, new(_revision)));
        Assert.False(_state.IsFull);
    }

    [Fact]
    public void Deletions_MovesAreAlwaysRejected_AreStillSent()
    {
        Read([.. Enumerable.Range(0, 100).Select(_ => File(++_revision, "junk"u8.ToArray()))]);
        for (var round = 0; round < 10; round++)
        {
            Sweep().ForEach(_state.OnRemovalFailed);
        }

        Read(Next());
        _now += TimeSpan.FromSeconds(1);

        Assert.Contains(Sweep(), removal => removal.FailedPath is null);
    }

    [Fact]
    public void Streams_WhoseCursorsAndBatchesAreGone_AreForgotten()
    {
        var idle = _state.OpenCursor(Stream(-1), null);
        Read([.. Enumerable.Range(0, 30).Select(stream => Next(stream, size: 100_000))]);
        Sweep();
        Assert.Equal(11, _state.StreamCount);

        idle.Dispose();
        Sweep();

        Assert.Equal(10, _state.StreamCount);
    }

    [Fact]
    public void LateCursor_ItsBatchWasEvicted_StartsAtTheOldestCachedOne()
    {
        Read(Next(size: MiB / 2), Next(size: MiB / 2), Next());
        Sweep();

        var cursor = _state.OpenCursor(Stream(0), new EventSequenceTokenV2(1));

        Assert.Equal([2, 3, 0], [Attempt(cursor), Attempt(cursor), Attempt(cursor)]);
    }

    [Fact]
    public void Position_QueueIsNeverIdle_StillReturnsToTheStartForReplayedFiles()
    {
        _revision = 5;
        _state.OpenCursor(Stream(0), null);
        var held = Next();
        Read(held);
        Assert.Equal(new(held.Path, DoozerRead.AtLeast(held.Revision)), _state.BeginRead(_now));

        _now += ReadPosition.RescanInterval;

        Assert.Equal(new(null, DoozerRead.Linearizable), _state.BeginRead(_now));
        _now += ReadPosition.RescanInterval;
        Assert.Single(_state.OnPage(new([File(1, Stream(1)), held], held.Revision, HasMore: true), _now));
        Assert.Equal(held.Path, _state.BeginRead(_now).After);
    }

    [Fact]
    public void Position_ReadFailsAndTheNewStoreHasLowerRevisions_FollowsTheNewStore()
    {
        _revision = 1000;
        Read(Next());

        _state.OnReadFailed();

        Assert.Equal(new(null, DoozerRead.Linearizable), _state.BeginRead(_now));
        _state.OnPage(new([], new(3), HasMore: false), _now);
        Assert.Equal(DoozerRead.AtLeast(new(3)), _state.BeginRead(_now).Read);
    }

    /// <summary>Returns the revision of the batch that a subscriber gets, or 0 if it has none.</summary>
    private static long Attempt(IQueueCacheCursor cursor, bool fails = false)
    {
        cursor.MoveNextWithResult();
        var batch = cursor.GetCurrent(out _);
        if (fails)
        {
            cursor.RecordDeliveryFailure();
        }

        return batch?.SequenceToken.SequenceNumber ?? 0;
    }

    private DoozerEntry Next(int stream = 0, int size = 0) => File(++_revision, Stream(stream), size);

    private void Read(params DoozerEntry[] files)
    {
        _state.BeginRead(_now);
        _state.OnPage(new(files, new(_revision), HasMore: false), _now);
    }

    private List<Removal> Sweep()
    {
        _now += QueueState.SweepInterval;
        return _state.Sweep(_now);
    }
}
