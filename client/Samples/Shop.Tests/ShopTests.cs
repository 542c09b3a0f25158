namespace Shop.Tests;

// xunit runs classes in parallel, and the tests of one class in turn.
public sealed class PriceTests(ITestOutputHelper output) : StoreTest(output)
{
    [Fact]
    public async Task Price_Changed_IsServed()
    {
        await using var shop = new TestShop(Store);

        await Store.Client.SetAsync("/config/shop/Price", "12", Revision.Clobber);
        await Store.WaitForSettingAsync(shop.Services, "Price", "12");

        Assert.Equal("12", await shop.Http.GetStringAsync("/price"));
    }
}

public sealed class ImportTests(ITestOutputHelper output) : StoreTest(output)
{
    [Fact]
    public async Task Import_LockIsLost_Stops()
    {
        await using var shop = new TestShop(Store);

        var import = shop.Http.PostAsync("/import?suppliers=60", null);    // takes a minute; not awaited yet
        await Store.ExpireLockAsync("shop/import");                        // waits until the shop holds the lock

        Assert.Equal(HttpStatusCode.InternalServerError, (await import).StatusCode);    // an unhandled exception
        Assert.Contains(Log, line => line.Contains("TaskCanceledException", StringComparison.Ordinal));
        Assert.Equal(HttpStatusCode.OK, (await shop.Http.PostAsync("/import", null)).StatusCode);
    }
}

public sealed class OutageTests(ITestOutputHelper output) : StoreTest(output)
{
    [Fact]
    public async Task Shop_QuorumIsLost_KeepsItsPriceAndRecovers()
    {
        await Store.Client.SetAsync("/config/shop/Price", "9", Revision.Clobber);
        await Store.Client.SetAsync("/shop/stock/tea", 1, Revision.Clobber);
        await using var shop = new TestShop(Store);

        Store.LoseQuorum();
        Assert.Equal(HttpStatusCode.InternalServerError, (await shop.Http.PostAsync("/sell/tea", null)).StatusCode);
        Assert.Equal("9", await shop.Http.GetStringAsync("/price"));

        await Store.HealAsync();
        Assert.Equal(HttpStatusCode.OK, (await shop.Http.PostAsync("/sell/tea", null)).StatusCode);
        await Store.UntilAsync(async () => (await shop.Http.GetAsync("/health")).IsSuccessStatusCode);
    }
}

public sealed class ReportTests(ITestOutputHelper output) : StoreTest(output)
{
    [Fact]
    public async Task Report_WithTwoShops_RunsOnceANight()
    {
        await using var first = new TestShop(Store);
        await using var second = new TestShop(Store);
        Assert.Empty(await Store.WaitForJobAsync("shop/report"));

        await Store.AdvanceTimeAsync(TimeSpan.FromDays(1));

        var run = Assert.Single(await Store.WaitForJobAsync("shop/report"));
        Assert.True(run.Succeeded, run.Error);
    }
}
