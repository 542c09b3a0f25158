using Orleans.Doozer.Consensus;
using Orleans.Doozer.Runtime.Tests.Journal;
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

        var plan = Describe(_cluster.Read(2));

        string[] expected =
        [
            "store default: 60 files", "store state: 120 files", $"unreadable slots in '{paths[1]}': 1, starting at slot 61",
            $"store default: slots 61 to 116 are LOST: '{paths[0]}'", $"the vote for slot 61 in '{paths[2]}' is not used",
        ];
        Assert.All(expected, text => Assert.Contains(text, plan, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("snapshot", false, SalvageCluster.Slots)]
    [InlineData("snapshot", true, 60)]
    [InlineData("snapshot_head", false, SalvageCluster.Slots)]
    [InlineData("snapshot_head", true, 60)]
    public async Task Recover_UnreadableSnapshotCoversLosingVotes_DoesNotUseThem(string table, bool isDecisionLost, int kept)
    {
        var paths = _cluster.Directories;
        await using (var deposed = new OpenJournal(paths[2]))
        {
            await deposed.Journal.SaveSnapshotAsync("default", new(64), [new byte[1]], default);
        }

        await AppendAsync(2, Promise(2), Vote(65, 2, SalvageCluster.ValueOf("default", 65)), Decided(65));
        Sql(paths[2], $"UPDATE {table} SET checksum = 0 WHERE store = 'default'");
        if (isDecisionLost)
        {
            Sql(paths[0], "DELETE FROM log WHERE id = 61");
            Sql(paths[1], "DELETE FROM log WHERE id = 61");
        }

        var files = _cluster.Read(0).Stores[0].Files.ToList();

        Assert.Equal(kept, files.Count);
        Assert.All(files, file => Assert.StartsWith("default", file.Text, StringComparison.Ordinal));
    }

    [Fact]
    public void Recover_NoMarkProvesTheVotesOfAMajority_KeepsThem()
    {
        Array.ForEach(_cluster.Directories[..2], path => Sql(path, "UPDATE snapshot_head SET checksum = 0"));

        Assert.Equal(SalvageCluster.Slots, _cluster.Read(2).Stores[0].Files.Count());
    }

    [Fact]
    public void Recover_OnlyARetainedLogHasTheSlots_UsesItAcrossAChangeOfLeader()
    {
        File.Delete(Path.Combine(_cluster.Directories[0], "journal.db"));
        Sql(_cluster.Directories[1], "DELETE FROM log");
        Sql(_cluster.Directories[2], "UPDATE snapshot SET checksum = 0 WHERE store = 'state'");

        Assert.Equal(SalvageCluster.Slots, _cluster.Read(2).Stores[1].Files.Count());
    }

    [Fact]
    public async Task Recover_HigherVoteIsUnreadable_EndsAfterTheLowerOneAndNamesBothDirectories()
    {
        var paths = _cluster.Directories;
        await AppendAsync(1, Vote(121, 2, "older"));
        await AppendAsync(0, Promise(3), Vote(121, 3, "newer"), Vote(122, 3, "dependent"));
        Sql(paths[0], "DELETE FROM log WHERE id = 121");

        var plan = Describe(_cluster.Read(2));

        string[] expected =
        [
            "store default: 121 files", $"slot 121 in '{paths[1]}' is kept", $"unreadable vote in '{paths[0]}'",
            $"the votes in '{paths[0]}' are LOST, starting at slot 122",
        ];
        Assert.All(expected, text => Assert.Contains(text, plan, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("default", "Missing:")]
    [InlineData("state", "Kept:")]
    public void Recover_StoreStartsEmpty_ReportsTheTokensAsKeptOnlyWithTheDefaultStore(string lost, string label)
    {
        Array.ForEach(_cluster.Directories, path => Sql(path, $"UPDATE snapshot SET checksum = 0 WHERE store = '{lost}'"));

        var plan = Describe(_cluster.Read(0));

        var tokens = Assert.Single(plan.Split('\n'), line => line.Contains("access tokens", StringComparison.Ordinal));
        Assert.StartsWith(label, tokens, StringComparison.Ordinal);
        Assert.Contains($"which start empty: {lost}.", plan, StringComparison.Ordinal);
    }

    private static AcceptWrite Vote(int slot, int round, string value) =>
        Accept(slot, round, SalvageCluster.BatchOf(slot, value));

    private static string Describe(Survivors survivors) => RecoveryPlan.Describe(
        SiloCommandLine.Read(SiloCommandLine.Create().Parse("recover"), TestSettings.Of()), survivors, [], "old.db");

    private async Task AppendAsync(int node, params JournalWrite[] writes)
    {
        await using var open = new OpenJournal(_cluster.Directories[node]);
        await open.Journal.AppendAsync("default", writes);
    }
}
