using System.Text;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.Runtime.Journal;
using static Orleans.Doozer.Runtime.Tests.Journal.JournalTesting;

namespace Orleans.Doozer.Runtime.Tests.Journal;

/// <summary>Damaged records and disks that fail.</summary>
public sealed class SqliteJournalDamageTests : IDisposable
{
    private readonly ScratchDirectory _scratch = new();

    public void Dispose() => _scratch.Dispose();

    [Theory]
    [InlineData("UPDATE log SET batch = zeroblob(4) WHERE id = 3", "log(store 'a', slot 3)")]
    [InlineData("UPDATE log SET round = round + 1 WHERE id = 3", "log(store 'a', slot 3)")]
    [InlineData("UPDATE log SET node = 'NODEB' WHERE id = 3", "log(store 'a', slot 3)")]
    [InlineData("UPDATE log SET id = 7 WHERE id = 2", "log(store 'a', slot 7)")]
    [InlineData("UPDATE log SET decided = decided + 1 WHERE id = 3", "log(store 'a', slot 3)")]
    [InlineData("UPDATE log SET id = id + (1 << 44) WHERE id = 2", "acceptor(number 1)")]
    [InlineData("UPDATE log SET id = -id WHERE id = 2", "acceptor(number -1)")]
    [InlineData("UPDATE log SET checksum = checksum + 1 WHERE id = 3", "log(store 'a', slot 3)")]
    [InlineData("UPDATE acceptor SET number = 1", "acceptor(store 'a')")]
    [InlineData("UPDATE acceptor SET round = round - 1", "acceptor(store 'a')")]
    [InlineData("UPDATE acceptor SET node = 'NODEA'", "acceptor(store 'a')")]
    [InlineData("UPDATE acceptor SET truncated = 1", "acceptor(store 'a')")]
    [InlineData("UPDATE acceptor SET decided = 3", "acceptor(store 'a')")]
    [InlineData("DELETE FROM acceptor", "acceptor(number 0)")]
    [InlineData("UPDATE snapshot SET bytes = zeroblob(2) WHERE chunk = 1", "snapshot(store 'a', generation 1, chunk 1, slot 1)")]
    [InlineData("UPDATE snapshot SET slot = 2 WHERE chunk = 1", "snapshot(store 'a', generation 1, chunk 1, slot 1)")]
    [InlineData("DELETE FROM snapshot WHERE chunk = 1", "snapshot(store 'a', generation 1, chunk 1, slot 1)")]
    [InlineData("UPDATE snapshot_head SET chunks = 1", "snapshot_head(store 'a', slot 1)")]
    [InlineData("UPDATE snapshot_head SET slot = 2", "snapshot_head(store 'a', slot 2)")]
    [InlineData("UPDATE record SET value = zeroblob(1) WHERE name = 'x'", "record(name 'x')")]
    public async Task Read_ChangedRecord_NamesItAndTheRemedy(string change, string record)
    {
        await FillAsync();
        Sql(_scratch.Path, change);

        var error = await Assert.ThrowsAsync<JournalException>(ReadAllAsync);

        Assert.Contains(record, error.Message, StringComparison.Ordinal);
        Assert.Contains(JournalErrors.ReplaceNodeAdvice, error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Storage_FailsToOpen_ClosesTheDatabase()
    {
        await FillAsync();
        Sql(_scratch.Path, "UPDATE acceptor SET round = round - 1");

        using (var connection = JournalDatabase.OpenWriter(_scratch.Path, out _))
        {
            Assert.Throws<JournalException>(() => new SqliteStorage(connection, _scratch.Path, JournalOptions.Default, new()));
        }

        // Only the last connection to a database can leave WAL mode.
        using var next = JournalDatabase.OpenWriter(_scratch.Path, out _);
        Assert.Equal("delete", JournalDatabase.Pragma(next, "journal_mode=DELETE"));
    }

    [Fact]
    public async Task Read_FlippedBitInTheFile_IsNoticed()
    {
        await FillAsync();
        await ReadAllAsync();
        var path = _scratch.Below("journal.db");
        var bytes = File.ReadAllBytes(path);
        var at = bytes.AsSpan().IndexOf("a batch of commands"u8);
        Assert.True(at > 0);
        bytes[at + 5] ^= 4;
        File.WriteAllBytes(path, bytes);

        var error = await Assert.ThrowsAsync<JournalException>(ReadAllAsync);
        Assert.Contains("log(store 'a', slot 3)", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Write_DatabaseFull_FailsEveryCompletionOnceAndLosesNothing()
    {
        var faults = new List<JournalException>();
        var acknowledged = new List<long>();
        var options = new JournalOptions { MaxPages = 40 };
        await using (var open = new OpenJournal(_scratch.Path, options, faults.Add))
        {
            await FillUntilFaultAsync(open.Journal, acknowledged);

            Assert.Contains("disk is full. Free space", Assert.Single(faults).Message, StringComparison.Ordinal);
            Assert.Same(faults[0], await Assert.ThrowsAsync<JournalException>(() => open.Journal.AppendAsync("a", Promise(99))));
            Assert.Same(faults[0], await Assert.ThrowsAsync<JournalException>(() => open.Journal.PutRecordAsync("x", [1], default)));
            Assert.Same(faults[0], await Assert.ThrowsAsync<JournalException>(
                () => open.Journal.SaveSnapshotAsync("a", new Slot(1), [[1]], default)));
            Assert.Single(faults);
        }

        await AssertHoldsAsync(_scratch.Path, acknowledged);
    }

    [Fact]
    public async Task Write_DiskFull_WaitsForSpaceAndResumesAutomatically()
    {
        var room = SpaceLevel.Enough;
        var options = new JournalOptions { GetSpaceLevel = () => room, SpacePollInterval = TimeSpan.FromMilliseconds(1), LazyFlush = TimeSpan.FromMilliseconds(1) };
        await using var open = new OpenJournal(_scratch.Path, options, fault => Assert.Fail(fault.Message));
        await open.Journal.AppendAsync("a", Accept(1));
        Assert.False(open.Journal.IsFull);

        // Writes in progress still complete.
        room = SpaceLevel.Little;
        Assert.True(SpinWait.SpinUntil(() => open.Journal.IsFull, TestTimes.Hang));
        await open.Journal.AppendAsync("a", Accept(2));

        room = SpaceLevel.None;
        var waiting = open.Journal.AppendAsync("a", Accept(3));
        Assert.Equal(2, open.Journal.Load("a").Slots().Length);
        Assert.False(waiting.IsCompleted);

        room = SpaceLevel.Enough;
        await waiting.WaitAsync(TestTimes.Hang);
        Assert.Equal(3, open.Journal.Load("a").Slots().Length);
        Assert.False(open.Journal.IsFull);
    }

    [Fact]
    public async Task Log_DiskFillsSuddenlyWhileIdle_ReportsIt()
    {
        using var log = new LogLines();
        var options = new JournalOptions { GetSpaceLevel = () => SpaceLevel.None, LazyFlush = TimeSpan.FromMilliseconds(1) };
        await using var open = new OpenJournal(_scratch.Path, options, log: log);

        await log.UntilAsync(line => line.StartsWith($"The disk of '{_scratch.Path}' is full.", StringComparison.Ordinal));
    }

    /// <summary>Otherwise a node whose disk is full could not stop.</summary>
    [Fact]
    public async Task Snapshot_DiskFullAndCancelled_DoesNotWaitForSpace()
    {
        var asked = new TaskCompletionSource();
        var options = new JournalOptions
        {
            GetSpaceLevel = () =>
            {
                asked.TrySetResult();
                return SpaceLevel.None;
            },
            LazyFlush = TimeSpan.FromMinutes(10),
        };
        await using var open = new OpenJournal(_scratch.Path, options);
        using var stop = new CancellationTokenSource();
        asked = new();
        var saving = open.Journal.SaveSnapshotAsync("a", new Slot(1), [[1]], stop.Token);
        await asked.Task.WaitAsync(TestTimes.Hang);

        await stop.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => saving.WaitAsync(TestTimes.Hang));
    }

    [Fact]
    public async Task Write_DiskFullAndTooManyPending_IsBackloggedUntilThereIsSpace()
    {
        var room = SpaceLevel.None;
        var options = new JournalOptions
        {
            GetSpaceLevel = () => room,
            SpacePollInterval = TimeSpan.FromMilliseconds(1),
            MaxBacklogBytes = 1 << 20,
        };
        await using var open = new OpenJournal(_scratch.Path, options);

        var writes = Enumerable.Range(1, 20)
            .Select(slot => open.Journal.AppendAsync("a", Accept(slot, batch: new byte[1 << 16]))).ToList();
        Assert.True(open.Journal.BacklogPercent >= 100);
        room = SpaceLevel.Enough;

        await Task.WhenAll(writes);
        Assert.True(SpinWait.SpinUntil(() => open.Journal.BacklogPercent < 100, TestTimeout));
        Assert.Equal(20, open.Journal.Load("a").Slots().Length);
    }

    [Fact]
    public async Task Write_ManyUnawaited_AreWrittenWithoutWaitingForTheTimer()
    {
        var options = new JournalOptions { LazyFlush = TimeSpan.FromHours(1), MaxBacklogBytes = 1 << 20 };
        await using var open = new OpenJournal(_scratch.Path, options);

        open.Journal.Append("a", [Accept(1, batch: new byte[2 << 20])], null);

        Assert.True(SpinWait.SpinUntil(() => open.Journal.BacklogPercent < 100, TestTimeout));
        Assert.Single(open.Journal.Load("a").Entries);
    }

    private static async Task FillUntilFaultAsync(SqliteJournal journal, List<long> acknowledged)
    {
        for (var slot = 1; slot < 100_000; slot++)
        {
            // Append three at a time: the write that fails and those queued behind it must all observe the failure.
            var first = journal.AppendAsync("a", Accept(slot, batch: new byte[2_000]));
            var second = journal.AppendAsync("b", Promise(slot));
            var record = journal.PutRecordAsync($"{slot}", new byte[2_000], default);
            try
            {
                await first;
                acknowledged.Add(slot);
            }
            catch (JournalException)
            {
                await Assert.ThrowsAsync<JournalException>(() => second);
                await Assert.ThrowsAsync<JournalException>(() => record);
                return;
            }

            if (await Record.ExceptionAsync(() => Task.WhenAll(second, record)) is not null)
            {
                return;
            }
        }

        Assert.Fail("the disk never filled");
    }

    private static async Task AssertHoldsAsync(string path, List<long> acknowledged)
    {
        Assert.NotEmpty(acknowledged);
        await using var again = new OpenJournal(path);
        Assert.Empty(acknowledged.Except(again.Journal.Load("a").Slots()));
        Assert.True(again.Journal.Load("b").Promised.Round >= acknowledged[^1] - 1);
    }

    private async Task FillAsync()
    {
        await using var open = new OpenJournal(_scratch.Path);
        await open.Journal.AppendAsync(
            "a", Promise(3), Accept(1), Accept(2), Accept(3, batch: Encoding.UTF8.GetBytes("a batch of commands")), Decided(2));
        await open.Journal.SaveSnapshotAsync("a", new Slot(1), [[1], [2, 2]], default);
        await open.Journal.PutRecordAsync("x", [1, 2], default);
    }

    private async Task ReadAllAsync()
    {
        await using var open = new OpenJournal(_scratch.Path);
        open.Journal.Load("a").Slots();
        open.Journal.Snapshot("a");
        open.Journal.GetRecord("x");
    }
}
