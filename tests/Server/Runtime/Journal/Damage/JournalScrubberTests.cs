using Microsoft.Data.Sqlite;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Runtime.Journal;
using static Orleans.Doozer.Runtime.Tests.Journal.JournalTesting;

namespace Orleans.Doozer.Runtime.Tests.Journal;

/// <summary>Damage that occurs while a node runs.</summary>
public sealed class JournalScrubberTests : IDisposable
{
    private static readonly TimeSpan Moment = TimeSpan.FromMilliseconds(1);
    private static readonly JournalOptions Quick = new() { VerifyDelay = Moment, SpacePollInterval = Moment, LazyFlush = Moment };
    private static readonly JournalOptions Scrubbing = Quick with { ScrubInterval = Moment, ScrubBytesPerSecond = long.MaxValue };
    private readonly ScratchDirectory _scratch = new();
    private readonly TaskCompletionSource<DamagedData> _damage = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public void Dispose() => _scratch.Dispose();

    [Theory]
    [InlineData("UPDATE log SET batch = zeroblob(4) WHERE id = 3", 3, false)]
    [InlineData("DELETE FROM log WHERE id = 3", 3, false)]
    [InlineData("UPDATE snapshot SET bytes = zeroblob(1) WHERE chunk = 1", 1, true)]
    [InlineData("DELETE FROM snapshot WHERE chunk = 1", 1, true)]
    public async Task Scrub_DamagedDecidedData_ReportsItAndKeepsVoting(string change, long slot, bool isSnapshot)
    {
        await using var open = await FillAsync(Scrubbing);

        Sql(_scratch.Path, change);

        Assert.Equal(new(new(slot), isSnapshot), await _damage.Task.WaitAsync(TestTimes.Hang));
        await open.Journal.AppendAsync("a", Accept(6));
        Assert.Null(open.Journal.Problem);
    }

    [Fact]
    public async Task ReadDecided_DamagedEntry_ServesTheOthersAndReportsIt()
    {
        await using var open = await FillAsync(Quick);
        Sql(_scratch.Path, "UPDATE log SET round = 7 WHERE id = 3");

        var pages = Enumerable.Range(2, 3).Select(from => open.Journal.ReadDecided("a", new(from), new(4), 1000).Count);

        Assert.Equal([1, 0, 1], pages);
        Assert.Equal(new(new(3), IsSnapshot: false), await _damage.Task.WaitAsync(TestTimes.Hang));
    }

    [Fact]
    public async Task DamagedSnapshot_ReplacedAtItsSlotBeforeTheReport_IsNotReported()
    {
        using var reported = new SemaphoreSlim(0);
        using var resumed = new ManualResetEventSlim();
        await using (var open = await FillAsync(Quick))
        {
            // The report about another store holds the scrubber's thread, and its repetition shows that the thread has continued.
            await open.Journal.SaveSnapshotAsync("b", new(1), [[1], [2]], default);
            open.Journal.OnDamaged("b", _ =>
            {
                reported.Release();
                resumed.Wait(TestTimes.Hang);
            });
            Sql(_scratch.Path, "UPDATE snapshot SET checksum = ~checksum WHERE chunk = 1");
            ReadDamagedSnapshot(open, "b");
            Assert.True(await reported.WaitAsync(TestTimes.Hang));

            // One reader meets the damage before the snapshot is replaced, and another afterwards.
            using var copy = open.Journal.LoadSnapshot("a")!.Value.Chunks.GetEnumerator();
            Assert.True(copy.MoveNext());
            ReadDamagedSnapshot(open, "a");
            await open.Journal.SaveSnapshotAsync("a", new(1), [[1], [2]], default);
            Assert.Throws<JournalException>(() => copy.MoveNext());
            ReadDamagedSnapshot(open, "b");
            resumed.Set();
            Assert.True(await reported.WaitAsync(TestTimes.Hang));
        }

        Assert.False(_damage.Task.IsCompleted);
    }

    [Fact]
    public async Task Scrub_UnreadableVote_SuspendsWritesUntilItIsReadableAgain()
    {
        await using var open = await FillAsync(Scrubbing);

        Sql(_scratch.Path, "UPDATE log SET round = 7 WHERE id = 5");

        Assert.Contains("log(store 'a', slot 5)", AwaitSuspension(open), StringComparison.Ordinal);
        var vote = open.Journal.AppendAsync("a", Accept(6));
        Assert.True(SpinWait.SpinUntil(() => open.Journal.IsDamaged, TestTimes.Hang));
        Assert.Equal(5, Sql(_scratch.Path, "SELECT max(id) FROM log"));
        Sql(_scratch.Path, "UPDATE log SET round = 1 WHERE id = 5");
        await vote;
        Assert.False(open.Journal.IsDamaged);
    }

    [Fact]
    public async Task Scrub_BesideWritesSnapshotsAndTruncations_FindsNothing()
    {
        await using var open = await FillAsync(Scrubbing);

        for (var slot = 10; slot < 300; slot += 10)
        {
            // An installed snapshot skips slots.
            await open.Journal.SaveSnapshotAsync("a", new(slot), [[1], [2], [3]], default);
            await open.Journal.AppendAsync("a", Accept(slot + 1), Accept(slot + 2), Decided(slot + 1));
            await open.Journal.AppendAsync("a", Truncate(slot));
        }

        Assert.False(_damage.Task.IsCompleted);
        Assert.Null(open.Journal.Suspension);
    }

    [UnixFact("deletion of open files")]
    public async Task Append_WalWasDeleted_IsNotAcknowledgedAndEarlierWritesSurvive()
    {
        Task vote;
        await using (var open = await FillAsync(Quick))
        {
            File.Delete(_scratch.Below("journal.db-wal"));
            Assert.Contains("journal.db-wal was deleted", AwaitSuspension(open), StringComparison.Ordinal);
            vote = open.Journal.AppendAsync("a", Accept(6));
        }

        await Assert.ThrowsAsync<JournalException>(() => vote);
        await using var restarted = new OpenJournal(_scratch.Path);
        Assert.Equal([2, 3, 4, 5], restarted.Journal.Load("a").Slots());
    }

    [UnixFact("deletion of open files")]
    public async Task Suspension_DatabaseWasDeleted_NamesIt()
    {
        await using var open = await FillAsync(Quick);

        File.Delete(_scratch.Below("journal.db"));

        Assert.Contains("journal.db was deleted", AwaitSuspension(open), StringComparison.Ordinal);
        Assert.True(open.Journal.IsDamaged);
    }

    [UnixFact("unprivileged symbolic links")]
    public async Task Scrub_FileCannotBeOpened_WarnsAndKeepsVoting()
    {
        await using var open = await FillAsync(Scrubbing);
        var bound = _scratch.Below(BoundFile.Name);

        // A link to itself fails to open, as any file does in a process without descriptors.
        File.Delete(bound);
        File.CreateSymbolicLink(bound, bound);

        Assert.True(SpinWait.SpinUntil(IsUnverified, TestTimes.Hang));
        Assert.Null(open.Journal.Suspension);
        await open.Journal.AppendAsync("a", Accept(6));
        File.Delete(bound);
        Assert.True(SpinWait.SpinUntil(() => !IsUnverified(), TestTimes.Hang));

        bool IsUnverified() => open.Journal.Notice?.Contains("could not be verified", StringComparison.Ordinal) == true;
    }

    [Fact]
    public void IsEvidenceOfDamage_ByError_HoldsOnlyForCorruptionLossAndDiskErrors()
    {
        Exception[] damage =
        [
            new SqliteException("malformed", 11), new SqliteException("read failed", 10, 266), new IOException("EIO", 5),
            JournalErrors.Missing("data", "a vote"),
        ];
        Exception[] shortages =
        [
            new SqliteException("cannot open", 14), new SqliteException("no memory", 7), new SqliteException("NOMEM", 10, 3082),
            new SqliteException("busy", 5), new IOException("EMFILE", 24), new FileLoadException(),
            new InsufficientMemoryException(),
        ];

        Assert.Equal(damage, damage.Concat(shortages).Where(JournalErrors.IsEvidenceOfDamage));
        Assert.Equal([damage[0], damage[3]], damage.Concat(shortages).Where(JournalErrors.IsWrongData));
    }

    /// <summary>On NFS, a reader's lock would conflict with SQLite's locks as it does here with an exclusive one.</summary>
    [UnixFact("advisory locks")]
    public void ReadHandles_OfTheDatabase_HoldNoLock()
    {
        var database = _scratch.Below(JournalDatabase.FileName);
        File.WriteAllBytes(database, [7]);
        File.WriteAllBytes(_scratch.Below(JournalDatabase.WalName), []);
        using var exclusive = File.OpenHandle(database, share: FileShare.None);

        using var files = new OpenJournalFiles(_scratch.Path);
        using var reader = JournalFile.OpenRead(database);

        Assert.Null(files.FindUnlinked());
        Assert.Equal(7, reader.ReadByte());
    }

    private static void ReadDamagedSnapshot(OpenJournal open, string store) =>
        Assert.Throws<JournalException>(() => open.Journal.LoadSnapshot(store)!.Value.Chunks.ToList());

    private static string AwaitSuspension(OpenJournal open)
    {
        Assert.True(SpinWait.SpinUntil(() => open.Journal.Suspension is not null, TestTimes.Hang));
        return open.Journal.Problem!;
    }

    private async Task<OpenJournal> FillAsync(JournalOptions options)
    {
        var open = new OpenJournal(_scratch.Path, options);
        open.Journal.OnDamaged("a", damage => _damage.TrySetResult(damage));
        await open.Journal.SaveSnapshotAsync("a", new(1), [[1], [2]], default);
        await open.Journal.AppendAsync("a", Promise(1), Accept(2), Accept(3), Accept(4), Accept(5), Decided(4));
        return open;
    }
}
