using static Orleans.Doozer.Clustering.Tests.Entries;

namespace Orleans.Doozer.Clustering.Tests;

/// <summary>
/// Tests silos that start together, initially or after a power failure. Orleans backs off for seconds after each update that
/// loses a race.
/// </summary>
public sealed class MembershipTableJoiningTests
{
    private readonly SteppedTime _time = new();

    [Fact]
    public async Task InsertRow_OwnJoiningRowWhileOthersChangeTheTable_SucceedsImmediately()
    {
        await using var cluster = await RegisterCluster.StartAsync(1);
        var own = Entry();
        using var table = Table(cluster, own);
        var before = await table.ReadAllAsync(default);
        Assert.True(await table.InsertRowAsync(Entry(), before.Version.Next(), default));

        Assert.True(await table.InsertRowAsync(own, before.Version.Next(), default));

        Assert.Equal(2, (await ReadAsync(table)).Members.Count);
    }

    /// <summary>After a successful insert, Orleans would take the refreshed table as proof that the silo is dead.</summary>
    [Fact]
    public async Task InsertRow_OwnJoiningRowAfterARefreshSawANewerTable_ReportsAConflict()
    {
        await using var cluster = await RegisterCluster.StartAsync(1);
        var (own, other) = (Entry("ONE"), Entry("TWO"));
        using var table = Table(cluster, own);
        using var tableOfOther = Table(cluster, other);
        var before = await table.ReadAllAsync(default);
        await JoinAsync(tableOfOther, other);
        await BecomeActiveAsync(tableOfOther, other);
        var refreshed = await table.ReadAllAsync(default);

        Assert.False(await table.InsertRowAsync(own, before.Version.Next(), default));

        Assert.True(await table.InsertRowAsync(own, refreshed.Version.Next(), default));
    }

    [Fact]
    public async Task Join_AnotherSiloIsBecomingActive_WaitsBeforeItReadsTheVersionToInsertAt()
    {
        await using var cluster = await RegisterCluster.StartAsync(1);
        var (first, second, time) = (Entry("ONE"), Entry("TWO"), new SteppedTime());
        using var tableOfFirst = Table(cluster, first);
        using var tableOfSecond = Table(cluster, second, time);
        await JoinAsync(tableOfFirst, first);
        var read = await tableOfFirst.ReadAllAsync(default);

        var reading = tableOfSecond.ReadAllAsync(default);
        await time.UntilSleepingAsync();

        first.Status = SiloStatus.Active;
        var etag = read.TryGet(first.SiloAddress)!.Item2;
        Assert.True(await tableOfFirst.UpdateRowAsync(first, etag, read.Version.Next(), default));
        Assert.Equal(read.Version.Version + 1, (await time.RunAsync(reading)).Version.Version);
    }

    [Fact]
    public async Task ReadAll_AnotherSiloJoinsToo_WaitsUntilThatOneIsActive()
    {
        await using var cluster = await RegisterCluster.StartAsync(1);
        var (first, second) = InOrder();
        using var tableOfFirst = Table(cluster, first);
        var time = new SteppedTime();
        using var tableOfSecond = Table(cluster, second, time);
        await JoinAsync(tableOfFirst, first);

        // Both can be joining if they read the table at the same time, or if one runs an earlier version.
        using var tableThatDoesNotWait = new DoozerMembershipTable(cluster.Nodes[0]);
        await JoinAsync(tableThatDoesNotWait, second);

        var waiting = tableOfSecond.ReadAllAsync(default);
        await time.UntilSleepingAsync();
        await BecomeActiveAsync(tableOfFirst, first);
        var seen = await time.RunAsync(waiting);

        Assert.Equal(SiloStatus.Active, seen.TryGet(first.SiloAddress)!.Item1.Status);
        await BecomeActiveAsync(tableOfSecond, second);
    }

    [Fact]
    public async Task ReadAll_AnotherSiloDiedWhileItJoined_WaitsOnlyBriefly()
    {
        await using var cluster = await RegisterCluster.StartAsync(1);
        var (dead, own) = InOrder();
        using var table = Table(cluster, own);
        Assert.True(await table.InsertRowAsync(dead, (await table.ReadAllAsync(default)).Version.Next(), default));
        await JoinAsync(table, own);

        await BecomeActiveAsync(table, own);

        Assert.Equal(TimeSpan.FromSeconds(1), _time.GetUtcNow() - _time.Start);
    }

    private DoozerMembershipTable Table(RegisterCluster cluster, MembershipEntry own, TimeProvider? time = null) =>
        new(cluster.Nodes[0], new SiloIdentity(own.SiloName, own.SiloAddress), time: time ?? _time);

    private Task<MembershipTableData> ReadAsync(DoozerMembershipTable table) => _time.RunAsync(table.ReadAllAsync(default));

    private static (MembershipEntry First, MembershipEntry Second) InOrder()
    {
        var entries = new[] { Entry("ONE"), Entry("TWO") };
        Array.Sort(entries, (one, two) => string.CompareOrdinal(one.SiloAddress.ToParsableString(), two.SiloAddress.ToParsableString()));
        return (entries[0], entries[1]);
    }

    private async Task JoinAsync(DoozerMembershipTable table, MembershipEntry own) =>
        Assert.True(await table.InsertRowAsync(own, (await ReadAsync(table)).Version.Next(), default));

    private async Task BecomeActiveAsync(DoozerMembershipTable table, MembershipEntry own)
    {
        var data = await ReadAsync(table);
        own.Status = SiloStatus.Active;
        Assert.True(await table.UpdateRowAsync(own, data.TryGet(own.SiloAddress)!.Item2, data.Version.Next(), default));
    }
}
