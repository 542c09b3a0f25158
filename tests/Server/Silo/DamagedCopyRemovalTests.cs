using Orleans.Doozer.Runtime.Journal;
using Orleans.Doozer.Runtime.Tests.Journal;

namespace Doozer.Silo.Tests;

/// <summary>Tests <c>doozerd delete-damaged-copy</c> on a running node that has joined its cluster again.</summary>
public sealed class DamagedCopyRemovalTests : IDisposable
{
    private readonly ScratchDirectory _data = new();

    private string Copy => DamagedCopy.PathIn(_data.Path);

    public void Dispose() => _data.Dispose();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Run_NodeIsBehind_RefusesUntilItHasCaughtUp(bool isBoundLost)
    {
        await using var node = new OpenJournal(_data.Path);
        await WriteCopyAsync();
        if (isBoundLost)
        {
            File.Delete(Path.Combine(Copy, BoundFile.Name));
        }

        AssertRefuses("default, state");
        await SaveAsync(node, "default", 10);
        await SaveAsync(node, "state", 9);
        AssertRefuses("state");
        await SaveAsync(node, "state", 10);

        DamagedCopyRemoval.Run(_data.Path);

        Assert.False(Directory.Exists(Copy));
    }

    [Fact]
    public async Task Run_StoreIsDiscarded_ChecksOnlyTheOthers()
    {
        await using var node = new OpenJournal(_data.Path);
        await WriteCopyAsync();
        var parsed = SiloCommandLine.Create().Parse("delete-damaged-copy --discard-store state");
        var discarded = RecoveryCommandLine.DiscardedStores(parsed);
        AssertRefuses("default", discarded);
        await SaveAsync(node, "default", 10);

        DamagedCopyRemoval.Run(_data.Path, discarded);

        Assert.False(Directory.Exists(Copy));
    }

    [Fact]
    public async Task Run_NothingInTheCopyIsReadable_DeletesIt()
    {
        await using var node = new OpenJournal(_data.Path);
        Directory.CreateDirectory(Copy);
        await File.WriteAllTextAsync(Path.Combine(Copy, JournalDatabase.FileName), "old");

        DamagedCopyRemoval.Run(_data.Path);

        Assert.False(Directory.Exists(Copy));
    }

    private static async Task SaveAsync(OpenJournal node, string store, long slot) =>
        await node.Journal.SaveSnapshotAsync(store, new(slot), [new byte[1]], default);

    private async Task WriteCopyAsync()
    {
        await using var old = new OpenJournal(Copy);
        await SaveAsync(old, "default", 10);
        await SaveAsync(old, "state", 10);
    }

    private void AssertRefuses(string stores, params string[] discarded)
    {
        var refusal = Assert.Throws<SettingsException>(() => DamagedCopyRemoval.Run(_data.Path, discarded));
        Assert.Contains($"these stores: {stores};", refusal.Message, StringComparison.Ordinal);
        Assert.True(JournalFile.Exists(Copy));
    }
}
