using Orleans.Doozer.Consensus;
using Orleans.Doozer.Runtime.Journal;
using static Orleans.Doozer.Runtime.Tests.Journal.JournalTesting;

namespace Orleans.Doozer.Runtime.Tests.Journal;

/// <summary>Tests disk-specific behavior: reopening, group commit, lazy writes and removal.</summary>
public sealed class SqliteJournalTests : IDisposable
{
    private readonly ScratchDirectory _scratch = new();

    public void Dispose() => _scratch.Dispose();

    [Fact]
    public async Task Reopen_AfterWrites_FindsEverything()
    {
        await using (var open = new OpenJournal(_scratch.Path))
        {
            await open.Journal.AppendAsync("a", Promise(2), Accept(1), Accept(2), Accept(3), Decided(3), Truncate(1));
            await open.Journal.AppendAsync("b", Accept(1));
            await open.Journal.SaveSnapshotAsync("a", new Slot(1), [[1], [2]], default);
            await open.Journal.PutRecordAsync("x", [7], default);
        }

        await using var again = new OpenJournal(_scratch.Path);
        var state = again.Journal.Load("a");
        Assert.Equal(new Ballot(2, NodeB), state.Promised);
        Assert.Equal(new Slot(1), state.TruncatedTo);
        Assert.Equal(new Slot(3), state.DecidedTo);
        Assert.Equal([2, 3], state.Slots());
        Assert.Equal([2, 1, 2, 3], state.Entries.First().Batch);
        Assert.Equal(Ballot.Zero, again.Journal.Load("b").Promised);
        Assert.Equal([1], again.Journal.Load("b").Slots());
        Assert.Equal(new Slot(1), again.Journal.LoadSnapshot("a")!.Value.Slot);
        Assert.Equal([1, 2], again.Journal.Snapshot("a"));
        Assert.Equal([7], again.Journal.GetRecord("x"));

        await again.Journal.AppendAsync("a", Decided(3));
        Assert.Equal(new Ballot(2, NodeB), again.Journal.Load("a").Promised);
    }

    [Fact]
    public async Task Append_WhileTheThreadIsBusy_SharesOneSync()
    {
        var syncs = 0;
        await using var open = new OpenJournal(_scratch.Path, new JournalOptions { Synced = _ => syncs++ });
        using var busy = new ManualResetEventSlim();
        using var go = new ManualResetEventSlim();
        open.Journal.Append("a", [Accept(1)], _ =>
        {
            busy.Set();
            go.Wait(TestTimeout);
        });
        Assert.True(busy.Wait(TestTimeout));

        var appends = Enumerable.Range(2, 50).Select(slot => open.Journal.AppendAsync("a", Accept(slot))).ToArray();
        go.Set();
        await Task.WhenAll(appends);

        Assert.Equal(2, syncs);
    }

    [Fact]
    public async Task Append_Unawaited_JoinsTheNextCommit()
    {
        // The delay is long enough that only the vote can have triggered the commit.
        var syncs = 0;
        await using var open = new OpenJournal(
            _scratch.Path, new JournalOptions { LazyFlush = TimeSpan.FromHours(1), Synced = _ => syncs++ });
        open.Journal.Append("a", [Decided(1)], null);
        Assert.Equal(0, syncs);

        await open.Journal.AppendAsync("a", Accept(1));

        Assert.Equal(1, syncs);
        Assert.Equal(new Slot(1), open.Journal.Load("a").DecidedTo);
    }

    [Fact]
    public async Task Append_UnawaitedAndNothingFollows_IsCommittedAfterAWhile()
    {
        var committed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var options = new JournalOptions { LazyFlush = TimeSpan.FromMilliseconds(20), Probe = _ => committed.TrySetResult() };
        await using var open = new OpenJournal(_scratch.Path, options);

        open.Journal.Append("a", [Decided(1)], null);

        await committed.Task.WaitAsync(TestTimeout);
    }

    [Fact]
    public async Task Dispose_WithUnawaitedWrites_WritesThem()
    {
        await using (var open = new OpenJournal(_scratch.Path, new JournalOptions { LazyFlush = TimeSpan.FromHours(1) }))
        {
            open.Journal.Append("a", [Accept(1), Decided(1)], null);
        }

        await using var again = new OpenJournal(_scratch.Path);
        Assert.Equal(new Slot(1), again.Journal.Load("a").DecidedTo);
    }

    [Fact]
    public async Task Append_VoteAndDecidedMark_WritesOnePage()
    {
        const int PageInLog = 4096 + 24;
        await using var open = new OpenJournal(_scratch.Path, new JournalOptions { CheckpointPages = 0 });
        await open.Journal.AppendAsync("a", Promise(1), Accept(1));
        var wal = new FileInfo(_scratch.Below("journal.db-wal"));
        var before = wal.Length;

        await open.Journal.AppendAsync("a", Accept(2), Decided(1));

        wal.Refresh();
        Assert.Equal(PageInLog, wal.Length - before);
    }

    /// <summary>
    /// Growing the file makes a sync 25% more expensive, and a node that rarely writes would pay that cost for days.
    /// </summary>
    [Fact]
    public async Task Append_UntilTheWalRestarts_DoesNotGrowItsFile()
    {
        await using var open = new OpenJournal(_scratch.Path, new JournalOptions { CheckpointPages = 20 });
        var log = new FileInfo(_scratch.Below("journal.db-wal"));
        var before = log.Length;
        for (var slot = 1; slot < 100; slot++)
        {
            await open.Journal.AppendAsync("a", Accept(slot));
        }

        log.Refresh();
        Assert.InRange(before, 20 * 4096, long.MaxValue);
        Assert.Equal(before, log.Length);
    }

    /// <summary>This is the view that the README recommends for inspection.</summary>
    [Fact]
    public async Task Entries_OfTwoStores_AreSeenByNameAndSlotInTheirView()
    {
        await using var open = new OpenJournal(_scratch.Path);
        await open.Journal.AppendAsync("a", Accept(3));
        await open.Journal.AppendAsync("b", Accept(5), Accept(7), Decided(5));

        Assert.Equal(3, Sql(_scratch.Path, "SELECT slot FROM entry WHERE store = 'a'"));
        Assert.Equal(75, Sql(_scratch.Path, "SELECT slot * 10 + decided FROM entry WHERE store = 'b' ORDER BY slot DESC LIMIT 1"));
        Assert.Equal(3, Sql(_scratch.Path, "SELECT count(*) FROM entry"));
    }

    [Fact]
    public async Task Truncate_ManyRows_RemovesThemInBoundedStepsBetweenVotes()
    {
        var left = new List<long>();
        var cleaned = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        void Probe(JournalStep step)
        {
            if (step == JournalStep.AfterClean)
            {
                left.Add(Sql(_scratch.Path, "SELECT count(*) FROM log"));
                if (left[^1] == 7)
                {
                    cleaned.TrySetResult();
                }
            }
        }

        await using var open = new OpenJournal(_scratch.Path, new JournalOptions { TruncateRows = 10, Probe = Probe });
        await open.Journal.AppendAsync("a", [.. Enumerable.Range(1, 35).Select(slot => Accept(slot))]);

        await open.Journal.AppendAsync("a", Truncate(28));
        Assert.Equal(7, open.Journal.Load("a").Slots().Length);

        await cleaned.Task.WaitAsync(TestTimeout);
        Assert.Equal([25, 15, 7], left);
    }

    [Theory]
    [InlineData(0, new long[] { 7, 4, 1 })]
    [InlineData(2_000, new long[] { 7, 2 })]
    public async Task Truncate_LargeRows_RemovesFewBytesInEachStepButMoreThanWereWritten(int writtenBytes, long[] expected)
    {
        var left = new List<long>();
        var cleaned = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        OpenJournal? open = null;
        void Probe(JournalStep step)
        {
            if (step != JournalStep.AfterClean)
            {
                return;
            }

            left.Add(Sql(_scratch.Path, "SELECT count(*) FROM log"));
            if (left.Count == 1 && writtenBytes > 0)
            {
                open!.Journal.Append("a", [Accept(11, batch: new byte[writtenBytes])], completed: null);
            }

            if (Sql(_scratch.Path, "SELECT min(slot) FROM entry") == 10)
            {
                cleaned.TrySetResult();
            }
        }

        await using (open = new OpenJournal(_scratch.Path, new JournalOptions { TruncateBytes = 3_000, Probe = Probe }))
        {
            var batch = new byte[1_000];
            await open.Journal.AppendAsync("a", [.. Enumerable.Range(1, 10).Select(slot => Accept(slot, batch: batch))]);
            await open.Journal.AppendAsync("a", Truncate(9));
            await cleaned.Task.WaitAsync(TestTimeout);
        }

        Assert.Equal(expected, left.Take(expected.Length));
    }

    [Fact]
    public async Task Truncate_CrashBeforeTheRowsAreRemoved_IsFinishedByTheNextStart()
    {
        var copy = _scratch.Below("copy");
        var node = _scratch.Below("node");
        var taken = false;
        var options = new JournalOptions
        {
            Probe = step =>
            {
                if (step == JournalStep.AfterCommit && !taken && Sql(node, "SELECT count(*) FROM acceptor WHERE truncated = 30") == 1)
                {
                    taken = true;
                    CopyDatabase(node, copy);
                }
            },
        };
        await using (var open = new OpenJournal(node, options))
        {
            await open.Journal.AppendAsync("a", [.. Enumerable.Range(1, 35).Select(slot => Accept(slot)), Truncate(30)]);
        }

        Assert.True(taken);
        var cleaned = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var again = new OpenJournal(
            copy, new JournalOptions { Probe = step => cleaned.TrySetResult() });
        Assert.Equal([31, 32, 33, 34, 35], again.Journal.Load("a").Slots());
        await cleaned.Task.WaitAsync(TestTimeout);
        Assert.Equal(5, Sql(copy, "SELECT count(*) FROM log"));
    }

    [Fact]
    public async Task Snapshot_ReplacedWhileRead_StaysReadableAndIsRemovedAfterwards()
    {
        using var removed = new SemaphoreSlim(0);
        var options = new JournalOptions
        {
            Probe = step =>
            {
                if (step == JournalStep.AfterClean)
                {
                    removed.Release();
                }
            },
        };
        await using var open = new OpenJournal(_scratch.Path, options);
        await open.Journal.SaveSnapshotAsync("a", new Slot(1), [[1], [2], [3]], default);
        var late = open.Journal.LoadSnapshot("a")!.Value.Chunks;
        using (var reader = open.Journal.LoadSnapshot("a")!.Value.Chunks.GetEnumerator())
        {
            Assert.True(reader.MoveNext());
            await open.Journal.SaveSnapshotAsync("a", new Slot(2), [[4]], default);
            await open.Journal.AppendAsync("a", Accept(3));

            Assert.True(reader.MoveNext());
            Assert.Equal([2], reader.Current);
            Assert.True(reader.MoveNext());
            Assert.False(reader.MoveNext());
        }

        Assert.True(await removed.WaitAsync(TestTimeout));
        Assert.Equal(1, Sql(_scratch.Path, "SELECT count(*) FROM snapshot"));
        Assert.Throws<InvalidOperationException>(() => late.First());
        Assert.Equal([4], open.Journal.Snapshot("a"));
    }

    [Fact]
    public async Task Snapshot_ChunkQueuedBeforeAVote_LetsTheVoteGoFirst()
    {
        var steps = new List<JournalStep>();
        await using var open = new OpenJournal(_scratch.Path, new JournalOptions { Probe = steps.Add });
        using var busy = new ManualResetEventSlim();
        using var go = new ManualResetEventSlim();
        var vote = Task.CompletedTask;
        IEnumerable<byte[]> Chunks()
        {
            open.Journal.Append("a", [Accept(1)], _ =>
            {
                busy.Set();
                go.Wait(TestTimeout);
                steps.Clear();
            });
            Assert.True(busy.Wait(TestTimeout));
            yield return [1];

            // The thread is blocked and the first chunk is queued when the vote arrives.
            vote = open.Journal.AppendAsync("a", Accept(2));
            go.Set();
            yield return [2];
        }

        await open.Journal.SaveSnapshotAsync("a", new Slot(1), Chunks(), default).WaitAsync(TestTimeout);
        await vote;

        Assert.Equal(
            [JournalStep.BeforeCommit, JournalStep.AfterCommit, JournalStep.BeforePieceCommit, JournalStep.AfterPieceCommit],
            steps.Take(4));
    }
}
