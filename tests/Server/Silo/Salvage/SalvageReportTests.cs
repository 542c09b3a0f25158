using static Orleans.Doozer.Runtime.Tests.Journal.JournalTesting;

namespace Doozer.Silo.Tests;

/// <summary>Tests what a recovery keeps and reports after damage to single records.</summary>
public sealed class SalvageReportTests : IAsyncLifetime
{
    private readonly SalvageCluster _cluster = new();

    public Task InitializeAsync() => _cluster.WriteAsync();

    public Task DisposeAsync()
    {
        _cluster.Dispose();
        return Task.CompletedTask;
    }

    [Theory]
    [InlineData("snapshot")]
    [InlineData("snapshot_head")]
    [InlineData("acceptor")]
    public void Recover_RecordOfOneStoreIsDamaged_StillUsesThatSurvivorForBothStores(string table)
    {
        File.Delete(Path.Combine(_cluster.Directories[1], "journal.db"));
        Sql(_cluster.Directories[0], $"UPDATE {table} SET checksum = 0 WHERE store = 'default'");
        Sql(_cluster.Directories[2], $"UPDATE {table} SET checksum = 0 WHERE store = 'state'");

        var survivors = _cluster.Read(0);

        Assert.Equal([SalvageCluster.Slots, SalvageCluster.Slots], survivors.Stores.Select(store => store.Files.Count()));
        Assert.StartsWith($"'{_cluster.Directories[1]}' is not used", survivors.Damage[0], StringComparison.Ordinal);
    }

    [Fact]
    public void Recover_OnlyAVoteForADecidedSlotIsReadable_EndsThereAndNamesTheSlotAndTheDirectories()
    {
        var paths = _cluster.Directories;
        Sql(paths[0], "DELETE FROM log WHERE id = 61");
        Sql(paths[1], "UPDATE log SET checksum = 0 WHERE id = 61");
        var settings = SiloCommandLine.Read(SiloCommandLine.Create().Parse("recover"), TestSettings.Of());

        var plan = RecoveryPlan.Describe(settings, _cluster.Read(2), [], "old.db");

        string[] expected =
        [
            "store default: 60 files", "store state: 120 files", $"1 of the slots from 61 on in '{paths[1]}' cannot be read",
            $"store default: slots 61 to 116 are LOST: '{paths[0]}'", $"the vote for slot 61 in '{paths[2]}' is not used",
        ];
        Assert.All(expected, text => Assert.Contains(text, plan, StringComparison.Ordinal));
    }
}
