using Microsoft.Data.Sqlite;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.Runtime.Journal;
using static Orleans.Doozer.Runtime.Tests.Journal.JournalTesting;

namespace Orleans.Doozer.Runtime.Tests.Journal;

/// <summary>The checks that a data directory must pass before its node starts.</summary>
public sealed class JournalVerifierTests : IDisposable
{
    private readonly ScratchDirectory _scratch = new();

    private string Node => _scratch.Below("node");

    public void Dispose() => _scratch.Dispose();

    [Theory]
    [InlineData(3)]
    [InlineData(20)]
    [InlineData(WalScan.HeaderBytes + 10)]
    [InlineData(WalScan.HeaderBytes + WalScan.FrameBytes + 100)]
    public async Task Open_FlippedBitInTheWalOfAReleasedVersion_IsRefused(int offset)
    {
        var (_, image) = await KillAfterAsync(journal => journal.AppendAsync("a", Accept(6)));

        AssertRefused(image with { Wal = DiskImage.FlipBit(image.Wal!, offset), Bound = null }, "has a wrong checksum");
    }

    [Theory]
    [InlineData("promise", "the promise of ballot")]
    [InlineData("vote", "the vote in slot 6 of store 'a'")]
    [InlineData("replaced vote", "the vote in slot 4 of store 'a'")]
    [InlineData("record", "its latest membership or identity record")]
    public async Task Open_WalLostOnlyItsLastCommit_NamesTheLoss(string commit, string loss)
    {
        var (before, after) = await KillAfterAsync(journal => commit switch
        {
            "promise" => journal.AppendAsync("a", Promise(4)),
            "vote" => journal.AppendAsync("a", Accept(6)),
            "replaced vote" => journal.AppendAsync("a", Accept(4, round: 2)),
            _ => journal.PutRecordAsync("register", [2], default),
        });

        AssertRefused(after with { Wal = before.Wal }, loss);
    }

    [Fact]
    public async Task Open_WalLostTheFirstPromiseOfASecondStore_NamesThatStore()
    {
        var (before, after) = await KillAfterAsync(journal => journal.AppendAsync("b", Promise(4)));

        AssertRefused(after with { Wal = before.Wal }, "of store 'b'");
    }

    [Fact]
    public async Task Open_DatabaseOrWalIsGone_IsNotTakenForANewDirectory()
    {
        var (image, _) = await KillAfterAsync(_ => Task.CompletedTask);

        AssertRefused(image with { Wal = null }, "it has lost");
        AssertRefused(image with { Database = [], Bound = null }, "journal.db-wal shows that it had data");
        AssertRefused(image with { Database = null, Wal = null }, "journal.db-bound shows that it had data");
    }

    [Theory]
    [InlineData("DELETE FROM log WHERE id = 4", "the vote in slot 4")]
    [InlineData("DELETE FROM snapshot_head", "snapshot_head(store 'a')")]
    [InlineData("DELETE FROM record WHERE name = 'register'", "the record 'register'")]
    [InlineData("UPDATE record SET name = 'regisver' WHERE name = 'register'", "record(name 'regisver')")]
    [InlineData("ALTER TABLE log RENAME COLUMN node TO nodd", "the definition of a table")]
    public async Task Open_RowCannotBeFound_IsRefused(string change, string cause)
    {
        await KillAfterAsync(_ => Task.CompletedTask);
        Sql(Node, change);

        AssertRefused(DiskImage.Read(Node), cause);
    }

    [Fact]
    public async Task Open_EarlierVersionWroteWithoutUpdatingTheBound_Starts()
    {
        var (before, after) = await KillAfterAsync(
            journal => journal.AppendAsync("a", Promise(9), Accept(5, round: 8), Decided(4)));
        (after with { Bound = before.Bound }).Write(Node);

        await using var open = new OpenJournal(Node);

        Assert.Equal(9, open.Journal.Load("a").Promised.Round);
    }

    [Fact]
    public void From_CodeThatAFailedReadAlsoCauses_DoesNotReportDamage()
    {
        var error = JournalErrors.From(new SqliteException("database disk image is malformed", 11), _scratch.Path);

        Assert.Equal(JournalFailure.Disk, error.Cause);
        Assert.Contains("may be temporary", error.Message, StringComparison.Ordinal);
    }

    private void AssertRefused(DiskImage image, string cause)
    {
        image.Write(Node);

        var error = Assert.Throws<JournalException>(() => DataDirectory.Open(Node));

        Assert.Contains(cause, error.Message, StringComparison.Ordinal);
        Assert.EndsWith(JournalErrors.ReplaceNodeAdvice, error.Message, StringComparison.Ordinal);
        Assert.True(image.IsIn(Node), "the refusal changed the files");
    }

    /// <summary>Returns the files that a kill would leave before and after a last commit.</summary>
    private async Task<(DiskImage Before, DiskImage After)> KillAfterAsync(Func<IJournal, Task> last)
    {
        await using var open = new OpenJournal(Node, new() { CheckpointPages = 0 });
        await open.Journal.SaveSnapshotAsync("a", Slot.Zero, [[1]], default);
        await open.Journal.PutRecordAsync("register", [1], default);
        await open.Journal.AppendAsync("a", Promise(3), Accept(1), Accept(2), Accept(3), Accept(4), Accept(5), Decided(2));
        var before = DiskImage.Read(Node);
        await last(open.Journal);
        return (before, DiskImage.Read(Node));
    }
}
