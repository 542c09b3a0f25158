using Orleans.Doozer.Consensus;
using Orleans.Doozer.Runtime.Journal;

namespace Orleans.Doozer.Runtime.Tests.Journal;

/// <summary>Tests replacing one journal with another.</summary>
public sealed class JournalFileTests : IDisposable
{
    private readonly ScratchDirectory _scratch = new();

    public void Dispose() => _scratch.Dispose();

    [Fact]
    public async Task Move_OverAnotherJournal_KeepsARestorableBackup()
    {
        var (old, next) = (await MakeAsync(_scratch.Path), await MakeAsync(_scratch.Below("next")));

        JournalFile.Move(_scratch.Below("next"), _scratch.Path, "old.db");

        Assert.Equal(next, Open());
        Assert.False(Directory.Exists(_scratch.Below("next")));
        File.Move(_scratch.Below("old.db"), _scratch.Below("journal.db"), overwrite: true);
        Assert.Equal(old, Open());
    }

    [Fact]
    public async Task Move_JournalWasNotClosed_IsRefusedAndChangesNothing()
    {
        var old = await MakeAsync(_scratch.Path);
        await using (new OpenJournal(_scratch.Below("next")))
        {
            Assert.Throws<JournalException>(() => JournalFile.Move(_scratch.Below("next"), _scratch.Path, "old.db"));
        }

        Assert.Equal(old, Open());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task DeleteIfEmpty_Journal_IsDeletedUnlessItHasAStore(bool hasStore)
    {
        await using (var open = new OpenJournal(_scratch.Path))
        {
            await open.Journal.PutRecordAsync("register", [1], default);
            if (hasStore)
            {
                await open.Journal.SaveSnapshotAsync("default", Slot.Zero, [[1]], default);
            }
        }

        Assert.Equal(!hasStore, JournalFile.DeleteIfEmpty(_scratch.Path));
        Assert.Equal(hasStore, JournalFile.Exists(_scratch.Path));
    }

    private static async Task<NodeId> MakeAsync(string path)
    {
        await using var open = new OpenJournal(path);
        return open.Directory.Node;
    }

    private NodeId Open()
    {
        using var directory = DataDirectory.Open(_scratch.Path);
        return directory.Node;
    }
}
