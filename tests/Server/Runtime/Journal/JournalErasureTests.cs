using System.Text;
using Microsoft.Data.Sqlite;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.Runtime.Journal;
using static Orleans.Doozer.Runtime.Tests.Journal.JournalTesting;

namespace Orleans.Doozer.Runtime.Tests.Journal;

/// <summary>Searches a journal's files for removed data, and compares the remaining data with what was written.</summary>
public sealed class JournalErasureTests : IDisposable
{
    private const string Purged = "purged";
    private const string Other = "other";
    private const string Secret = "SECRET";
    private readonly ScratchDirectory _directory = new();
    private readonly SemaphoreSlim _erasures = new(0);

    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, 6)];

    public void Dispose()
    {
        _erasures.Dispose();
        _directory.Dispose();
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task Erasure_GeneratedJournalUnderWrites_LeavesNoRemovedByteAndEveryOtherOne(int seed)
    {
        var random = new Random(seed);
        Dictionary<string, List<byte[]>> logs = new() { [Purged] = [], [Other] = [] };
        var snapshot = Fill("kept", 300_000);
        var records = new Dictionary<string, byte[]>();
        var truncated = 0;
        await using (var open = Open())
        {
            var journal = open.Journal;
            for (var round = 0; round < 3; round++)
            {
                // The other store's rows and the records reuse pages that the purged store has freed.
                await WriteAsync(journal, Secret, 150);
                await journal.SaveSnapshotAsync(Purged, new(truncated += 140), Fill(Secret, 300_000).Chunk(44_500), default);
                await journal.AppendAsync(Purged, Truncate(truncated));
                await WriteAsync(journal, Secret, 10);
            }

            truncated = logs[Purged].Count;
            await WriteAsync(journal, "kept", 20);
            await journal.SaveSnapshotAsync(Purged, new(truncated), snapshot.Chunk(44_500), default);
            Assert.NotEmpty(FindSecret());

            await journal.AppendAsync(Purged, Truncate(truncated) with { Erases = true });
            var erased = _erasures.WaitAsync(TestTimeout);
            while (!erased.IsCompleted)
            {
                await WriteAsync(journal, "kept", 2);
            }

            Assert.True(await erased);
            await WriteAsync(journal, "kept", 20);
            Assert.Empty(FindSecret());
        }

        // Opening verifies the structure of all pages.
        await using var reopened = Open();
        Assert.Equal(logs[Purged].Skip(truncated), reopened.Journal.Load(Purged).Entries.Select(entry => entry.Batch));
        Assert.Equal(logs[Other], reopened.Journal.Load(Other).Entries.Select(entry => entry.Batch));
        Assert.Equal(snapshot, reopened.Journal.Snapshot(Purged));
        Assert.All(records, record => Assert.Equal(record.Value, reopened.Journal.GetRecord(record.Key)));

        async Task WriteAsync(SqliteJournal journal, string text, int count)
        {
            foreach (var (store, log) in logs)
            {
                var writes = new List<JournalWrite>();
                for (var i = 0; i < count; i++)
                {
                    log.Add(Fill(store == Purged ? text : "kept", random.Next(1, random.Next(4) == 0 ? 20_000 : 600)));
                    writes.Add(Accept(log.Count, batch: log[^1]));
                }

                await journal.AppendAsync(store, [.. writes, Decided(log.Count)]);
            }

            var name = $"record-{random.Next(20)}";
            records[name] = Fill("kept", random.Next(1, 9_000));
            await journal.PutRecordAsync(name, records[name], default);
        }
    }

    [Fact]
    public async Task Erasure_ARowHasReusedAPageOfARemovedOne_ZeroesTheRestOfThatPage()
    {
        await using var open = Open();

        // Each row has one overflow page. The second does not fill it, and SQLite reuses the only free page as it is.
        await open.Journal.AppendAsync(Purged, Accept(1, batch: Fill(Secret, 5_000)), Decided(1));
        await open.Journal.AppendAsync(Purged, Truncate(1));
        await open.Journal.AppendAsync(Purged, Accept(2, batch: Fill("kept", 4_200)));
        await open.Journal.AppendAsync(Purged, Truncate(1) with { Erases = true });

        Assert.True(await _erasures.WaitAsync(TestTimeout));
        Assert.Empty(FindSecret());
        Assert.Equal(Fill("kept", 4_200), Assert.Single(open.Journal.Load(Purged).Entries).Batch);
    }

    [Fact]
    public async Task Erasure_AReaderSeesTheRemovedRows_WaitsForItWithoutDelayingVotes()
    {
        await using var open = Open();
        await open.Journal.AppendAsync(Purged, Accept(1, batch: Fill(Secret, 50_000)), Decided(1));
        await open.Journal.SaveSnapshotAsync(Purged, new(1), [[1]], default);
        using (var reader = JournalDatabase.OpenReader(_directory.Path))
        {
            using var transaction = reader.BeginTransaction(deferred: true);
            using var query = new SqliteCommand("SELECT CAST(batch AS TEXT) FROM log", reader, transaction);
            var before = query.ExecuteScalar();

            await open.Journal.AppendAsync(Purged, Truncate(1) with { Erases = true });
            for (var slot = 2; slot < 20; slot++)
            {
                await open.Journal.AppendAsync(Purged, Accept(slot));
            }

            JournalDatabase.Pragma(reader, "shrink_memory");
            Assert.Equal(before, query.ExecuteScalar());
            Assert.Equal(0, _erasures.CurrentCount);
        }

        Assert.True(await _erasures.WaitAsync(TestTimeout));
        Assert.Empty(FindSecret());
    }

    [Fact]
    public async Task Erasure_APageIsDamaged_SuspendsTheNodeInsteadOfStoppingIt()
    {
        const int pageBytes = 4096;
        const int contentStartOffset = 5;
        await using (var first = Open())
        {
            await first.Journal.AppendAsync(Other, Accept(1, batch: Fill("kept", 1_000)), Decided(1));
            await first.Journal.AppendAsync(Purged, Accept(1, batch: Fill(Secret, 50_000)), Decided(1));
            await first.Journal.SaveSnapshotAsync(Purged, new(1), [[1]], default);
            await first.Journal.AppendAsync(Purged, Truncate(1) with { Erases = true });
            Assert.True(await _erasures.WaitAsync(TestTimeout));
        }

        var path = Path.Combine(_directory.Path, JournalDatabase.FileName);
        var bytes = await File.ReadAllBytesAsync(path);
        var used = bytes.AsSpan().IndexOf("keptkept"u8) / pageBytes;
        await using var open = Open();
        using var file = UnlockedFile.OpenReadWrite(path);
        await RandomAccess.WriteAsync(file, new byte[2], (used * pageBytes) + contentStartOffset);

        await open.Journal.AppendAsync(Purged, Truncate(1) with { Erases = true });

        await Wait.UntilAsync(() => open.Journal.Suspension is not null, "the verification finds the damage");
        Assert.NotEmpty(DataFiles.Find(_directory.Path, "keptkept"));
        Assert.Equal(0, _erasures.CurrentCount);
    }

    [Theory]
    [InlineData(16, "another page size")]
    [InlineData(20, "reserved bytes")]
    [InlineData(55, "auto-vacuum")]
    public async Task Zero_HeaderHasAnotherLayout_WritesNothing(int offset, string layout)
    {
        await using (var open = Open())
        {
            await open.Journal.AppendAsync(Purged, Accept(1, batch: Fill(Secret, 50_000)), Decided(1));
            await open.Journal.AppendAsync(Purged, Truncate(1));
        }

        var path = Path.Combine(_directory.Path, JournalDatabase.FileName);
        var bytes = await File.ReadAllBytesAsync(path);
        bytes[offset] = 8;
        await File.WriteAllBytesAsync(path, bytes);

        using (var file = UnlockedFile.OpenReadWrite(path))
        {
            Assert.Throws<SqliteException>(() => new UnusedBytes(file, path, pageBytes: 4096).Zero(first: 2, count: 1000));
        }

        var after = await File.ReadAllBytesAsync(path);
        Assert.True(bytes.SequenceEqual(after), $"a file with {layout} was written");
    }

    private static byte[] Fill(string text, int length) =>
        Encoding.ASCII.GetBytes(string.Concat(Enumerable.Repeat(text, length / text.Length + 1)))[..length];

    private List<string> FindSecret() => DataFiles.Find(_directory.Path, Secret);

    private OpenJournal Open() => new(_directory.Path, new()
    {
        ErasePages = 64,
        LazyFlush = TimeSpan.FromMilliseconds(20),
        VerifyDelay = TimeSpan.FromMilliseconds(20),
        Probe = step =>
        {
            if (step == JournalStep.AfterErasure)
            {
                _erasures.Release();
            }
        },
    });
}
