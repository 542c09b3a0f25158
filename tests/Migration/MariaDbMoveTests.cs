namespace Orleans.Doozer.Migration.Tests;

[Trait(Tier.Name, Tier.Scheduled)]
public sealed class MariaDbMoveTests(MariaDbFixture servers) : IClassFixture<MariaDbFixture>
{
    private readonly Deployment _sql = servers.Deploy(Deployment.NewId());

    [Fact]
    public Task SingleCall_ThereAndBack_KeepsEveryAnswer() =>
        SingleCallTrip.RunAsync(_sql, servers.Doozer, hasAmbiguousKeys: true);

    [Fact]
    public Task SingleCall_RandomIds_RecoversOrReportsEach() => RandomIds.RunAsync(_sql, servers.Doozer);

    [Fact]
    public async Task Rehearsal_QueryReadsOnlyThePayload_DoesNotReadClearedRows()
    {
        await _sql.RunAsync(async shop =>
        {
            await shop.Cart("kept").SetAsync("tea");
            await shop.Cart("gone").SetAsync("tea");
            await shop.Cart("gone").ClearAsync();
        });

        await new MovingShop(_sql, servers.Doozer.ConnectionString)
            .SucceedsAsync("in rehearse", "Identifying the rows of the source: 0 of 1");
    }

    [Fact]
    public Task Finish_LocalhostSiloStillRuns_Fails() => _sql.RunAsync(_ => new MovingShop(_sql, servers.Doozer.ConnectionString)
        .FailsAsync("in finish", CopyProblemKind.SiloRunning, "checks only the port"));
}
