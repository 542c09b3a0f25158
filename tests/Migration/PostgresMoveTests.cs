using Microsoft.Extensions.DependencyInjection;
using Orleans.Configuration;
using Orleans.Storage;

namespace Orleans.Doozer.Migration.Tests;

[Trait(Tier.Name, Tier.Scheduled)]
public sealed class PostgresMoveTests(PostgresFixture servers) : IClassFixture<PostgresFixture>
{
    private readonly string _serviceId = Deployment.NewId();

    private Deployment Sql => servers.Deploy(_serviceId);

    private Deployment Doozer => Deployment.InDoozer(servers.Doozer, _serviceId);

    private MovingShop App => field ??= new(Sql, servers.Doozer.ConnectionString);

    [Fact]
    public Task Application_MovedToDoozerAndBack_KeepsEveryStateReminderAndSubscription()
    {
        var rows = new SqlKeys(servers.Database, _serviceId);
        var others = new List<GrainId>();
        var keys = StateKeys.FromGrainIds(token => rows.ListAsync(token).Concat(others.ToAsyncEnumerable()), rows.CountAsync);

        return RoundTrip.RunAsync(
            Sql.WithKeys(keys) with { HasAmbiguousIds = true },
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
        var app = new MovingShop(Sql with { ClusterId = Doozer.ClusterId }, servers.Doozer.ConnectionString);
        await app.FailsAsync("out finish overwrite", CopyProblemKind.UnfinishedSource, "AcceptSource");
        app.Settings["AcceptSource"] = "true";
        await app.FailsAsync("out finish", CopyProblemKind.VerificationFailed, "keeps the IDs apart");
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

    [Fact]
    public async Task WayBack_ListSpellsALiveRowDifferently_KeepsTheRow()
    {
        await Doozer.RunAsync(shop => shop.Cart("beef").SetAsync("live"));
        var keys = ListOf("cart/BEEF");

        await Doozer.CopyTo(Sql.WithKeys(ListOf())).RehearseAsync().SucceedsAsync();
        await Doozer.CopyTo(Sql.WithKeys(keys)).FinishAsync().SucceedsAsync();

        await Sql.RunAsync(async shop => Assert.Equal("live", await shop.Cart("beef").GetAsync()));
    }

    [Theory]
    [InlineData("cart/007", "cart/7")]
    [InlineData("voucher/7", "wallet/7")]
    public async Task Pass_ListGuessesAnId_Fails(string real, string listed)
    {
        await Sql.RunAsync(shop => shop.Grains.GetGrain<IText>(GrainId.Parse(real)).SetAsync("text"));

        var report = await Sql.WithKeys(ListOf(listed)).CopyTo(Doozer).FinishAsync();

        var ambiguous = report.Problems.Where(problem => problem.Kind == CopyProblemKind.AmbiguousKey);
        Assert.Contains(ambiguous, problem => problem.Message.Contains(listed, StringComparison.Ordinal));
    }

    [Fact]
    public Task SingleCall_ThereAndBack_KeepsEveryAnswer() =>
        SingleCallTrip.RunAsync(Sql, servers.Doozer, hasAmbiguousKeys: true);

    [Fact]
    public Task SingleCall_TwoConnectionsToOneTable_KeepsEveryAnswer() =>
        SingleCallTrip.RunAsync(Sql.With(UseSecondConnection), servers.Doozer, hasAmbiguousKeys: true);

    [Fact]
    public Task SingleCall_RandomIds_RecoversOrReportsEach() => RandomIds.RunAsync(Sql, servers.Doozer);

    [Fact]
    public async Task SingleCall_AnswerIsCorrectedAfterARehearsal_RemovesTheWrongState()
    {
        await Sql.RunAsync(shop => shop.Cart("007").SetAsync("bond"));
        App.Configure = move => move.Identify = _ => GrainId.Parse("cart/8");
        await App.FailsAsync("in rehearse", CopyProblemKind.AmbiguousKey, "cart/8", "Problems: 1.");
        App.Configure = move => move.Identify = record => record.AsNumber("cart", digits: 2);
        await App.SucceedsAsync("in rehearse");

        App.Configure = move => move.ExtraGrains.Add(GrainId.Parse("cart/007"));
        await App.SucceedsAsync("in finish", "1 written, 0 unchanged, 1 removed");

        await App.RunOnDoozerAsync(async shop => Assert.Equal("bond", await shop.Cart("007").GetAsync()));
    }

    [Fact]
    public async Task SingleCall_RowsOfASkippedStorageAndARemovedClass_SurviveTheWayBack()
    {
        var removed = new GrainState<List<int>>([1]);
        await Sql.RunAsync(shop => Task.WhenAll(
            shop.Cart("ann").SetAsync("ann"), StorageOf(shop).WriteStateAsync("cart", GrainId.Parse("basket/bob"), removed)));
        App.Configure = move => move.SkippedStorages.Add("named");
        await App.FailsAsync("in finish", CopyProblemKind.UnknownKey, "System.Collections.Generic.List`1/cart");
        App.Configure += move => move.LeftBehind.Add("System.Collections.Generic.List`1/cart");
        await App.SucceedsAsync("in finish", "Default: 0 written, 1 unchanged");
        await App.RunOnDoozerAsync(shop => shop.Grains.GetGrain<ICoupon>(1).SetAsync("stays"));

        await App.FailsAsync("out rehearse overwrite", CopyProblemKind.AmbiguousKey, "'coupon' or 'voucher' or 'wallet'");
        App.Configure += move => move.Identify = record => record.OfType("coupon");
        await App.SucceedsAsync("out finish");

        await using var back = await Sql.StartAsync();
        await StorageOf(back).ReadStateAsync("cart", GrainId.Parse("basket/bob"), removed);
        Assert.Equal([1], removed.State);
        Assert.Equal("stays", await back.Grains.GetGrain<ICoupon>(1).GetAsync());

        static IGrainStorage StorageOf(Shop shop) => shop.Services.GetRequiredService<IGrainStorage>();
    }

    [Fact]
    public async Task SingleCall_RowsInAnotherColumnOrWithAnOldHash_AreCopiedOrReportedByTheRehearsal()
    {
        string[] carts = ["json", "hashed", "gone"];
        await Sql.RunAsync(async shop =>
        {
            await Task.WhenAll(carts.Select(cart => shop.Cart(cart).SetAsync(cart)));
            await shop.Cart("gone").ClearAsync();
        });
        await UpdateAsync("json", "PayloadJson = convert_from(PayloadBinary, 'UTF8'), PayloadBinary = NULL");
        await UpdateAsync("hashed", "GrainIdHash = 1");

        // This schema's query is not Orleans' own, so only the provider can tell that a row is cleared.
        const string Reads = "Identifying the rows of the source: 0 of 3";
        await App.FailsAsync("in rehearse", CopyProblemKind.KeyMismatch, "1 record ('hashed')", "Problems: 1.", Reads);
        App.Configure = move => move.LeftBehind.Add("(unreadable)/cart");
        await App.SucceedsAsync("in finish");

        await App.RunOnDoozerAsync(
            async shop => Assert.Equal(["json", "", ""], await Task.WhenAll(carts.Select(cart => shop.Cart(cart).GetAsync()))));

        async Task UpdateAsync(string cart, string columns)
        {
            await using var update = servers.Database.CreateCommand(
                $"UPDATE OrleansStorage SET {columns} WHERE ServiceId = '{_serviceId}' AND GrainIdExtensionString = '{cart}'");
            Assert.Equal(1, await update.ExecuteNonQueryAsync());
        }
    }

    [Fact]
    public async Task SingleCall_TwoClassesFitANumber_DoesNotLetASpellingChooseTheType()
    {
        await Sql.RunAsync(shop => shop.Cart("7").SetAsync("tea"));
        App.Configure = move => move.ExtraStates.Add(new("basket", "cart", "Default"));
        App.Configure += move => move.Identify = record => record.AsNumber("basket") ?? record.AsNumber("cart");

        await App.FailsAsync("in finish", CopyProblemKind.AmbiguousKey, "'basket' or 'cart'", "ExtraGrains");
    }

    [Fact]
    public async Task SingleCall_AnswerNamesAClassWithAnotherStateType_IsRejected()
    {
        await Sql.RunAsync(shop => shop.Grains.GetGrain<ILink<int>>("7").SetAsync("ann"));
        App.Configure = move => move.Identify = _ => GrainId.Parse("note/7");

        await App.FailsAsync("in finish", CopyProblemKind.AmbiguousKey, "note/7");
    }

    [Fact]
    public async Task SingleCall_TwoConnectionsClaimOneRow_Fails()
    {
        await Sql.RunAsync(shop => shop.Grains.GetGrain<IWallet>(1).SetAsync("money"));
        var app = new MovingShop(Sql.With(UseSecondConnection), servers.Doozer.ConnectionString)
        {
            Configure = move => move.Identify = record => record.OfType("wallet"),
        };

        await app.FailsAsync("in finish", CopyProblemKind.AmbiguousKey, "one row");
    }

    private void UseSecondConnection(ISiloBuilder silo) => silo.Services.Configure<AdoNetGrainStorageOptions>("named", sql =>
    {
        sql.ConnectionString = null;
        sql.DataSource = servers.Database;
    });

    private StateKeys ListOf(params string[] grains) => StateKeys.FromGrainIds(
        _ => grains.Select(GrainId.Parse).ToAsyncEnumerable(), new SqlKeys(servers.Database, _serviceId).CountAsync);
}
