namespace Orleans.Doozer.Migration.Tests;

[Trait(Tier.Name, Tier.Scheduled)]
public sealed class PostgresMoveTests(PostgresFixture servers) : IClassFixture<PostgresFixture>
{
    private readonly string _serviceId = Deployment.NewId();

    private Deployment Sql => servers.Deploy(_serviceId);

    private Deployment Doozer => Deployment.InDoozer(servers.Doozer, _serviceId);

    [Fact]
    public Task Application_MovedToDoozerAndBack_KeepsEveryStateReminderAndSubscription()
    {
        var rows = new SqlKeys(servers.Database, _serviceId);
        var others = new List<GrainId>();
        var keys = StateKeys.FromGrainIds(token => rows.ListAsync(token).Concat(others.ToAsyncEnumerable()), rows.CountAsync);

        return RoundTrip.RunAsync(
            Sql.WithKeys(keys),
            servers.Doozer,
            shop => others.AddRange([shop.Account.GetGrainId(), .. shop.OtherGrains.Select(grain => grain.GetGrainId())]));
    }

    [Fact]
    public async Task Pass_IdsOmitAGrainType_DoesNotMatchTheCount()
    {
        await Sql.RunAsync(shop => shop.AdvanceAsync(1));

        await Sql.CopyTo(Doozer).FinishAsync()
            .FailsAsync(CopyProblemKind.KeyMismatch, "lead to 8 records", "Add the missing IDs");
    }

    [Fact]
    public async Task Pass_WrongClusterOrServiceId_Fails()
    {
        await Sql.RunAsync(shop => shop.Cart("ann").SetAsync("ann"));
        var otherService = servers.Deploy(_serviceId + "x") with { ClusterId = Sql.ClusterId };

        await (Sql with { ClusterId = "green" }).CopyTo(Doozer).FinishAsync()
            .FailsAsync(CopyProblemKind.UnknownCluster, "'green'");
        await otherService.CopyTo(Doozer).FinishAsync().FailsAsync(CopyProblemKind.EmptySource, "ServiceId");
    }

    [Fact]
    public async Task Finish_OldSiloStillRuns_Fails()
    {
        await using var shop = await Sql.StartAsync();

        await Sql.CopyTo(Doozer).FinishAsync().FailsAsync(CopyProblemKind.SiloRunning, "Stop it");
    }

    [Theory]
    [InlineData("cafe", "CAFE", "other")]
    [InlineData("0042", "42", "other")]
    [InlineData("cafe", "CAFE", "same")]
    public async Task Pass_IdsCollideInSql_FailsEveryTime(string first, string second, string secondText)
    {
        await Doozer.RunAsync(shop => Task.WhenAll(shop.Cart(first).SetAsync("same"), shop.Cart(second).SetAsync(secondText)));
        var keys = StateKeys.FromGrainIds(
            _ => AsyncEnumerable.Empty<GrainId>(), new SqlKeys(servers.Database, _serviceId).CountAsync);
        var copy = Doozer.CopyTo(Sql.WithKeys(keys));

        await copy.RehearseAsync().FailsAsync(CopyProblemKind.VerificationFailed, "keeps the IDs apart");
        await copy.FinishAsync().FailsAsync(CopyProblemKind.VerificationFailed, "keeps the IDs apart");
    }

    [Fact]
    public async Task WayBack_IdsOmitAStateThatWasCleared_Fails()
    {
        await Sql.RunAsync(shop => Task.WhenAll(shop.Cart("ann").SetAsync("ann"), shop.Cart("bob").SetAsync("bob")));
        await Sql.CopyTo(Doozer).FinishAsync().SucceedsAsync();
        await Doozer.RunAsync(shop => shop.Cart("bob").ClearAsync());
        var none = StateKeys.FromGrainIds(
            _ => AsyncEnumerable.Empty<GrainId>(), new SqlKeys(servers.Database, _serviceId).CountAsync);

        await Doozer.CopyTo(Sql.WithKeys(none), overwrite: true).FinishAsync()
            .FailsAsync(CopyProblemKind.KeyMismatch, "cleared state would return");
        var report = await Doozer.CopyTo(Sql, overwrite: true).FinishAsync().SucceedsAsync();

        Assert.Equal(1, report.States["Default"].Removed);
    }
}
