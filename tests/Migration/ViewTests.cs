using Microsoft.Extensions.DependencyInjection;

namespace Orleans.Doozer.Migration.Tests;

/// <summary>Tests the views and unique keys of a storage that <c>MoveToDoozerAsync</c> has replaced.</summary>
[Collection(nameof(RedisFixture))]
[Trait(Tier.Name, Tier.Ci)]
public sealed class ViewTests(RedisFixture servers) : RedisTest(servers)
{
    [Fact]
    public async Task Query_StorageHasMoved_AnswersOnlyFromAFinishedCopy()
    {
        await Redis.RunAsync(shop => shop.Cart("ann").SetAsync("taken"));
        var app = new MovingShop(Redis.With(AddViews), Servers.Doozer.ConnectionString);
        await app.SucceedsAsync("in rehearse");
        await app.RunOnDoozerAsync(async shop =>
            Assert.Contains("unfinished", (await Assert.ThrowsAsync<OrleansException>(() => QueryAsync(shop))).Message));

        await app.SucceedsAsync("in finish overwrite");

        await app.RunOnDoozerAsync(async shop =>
        {
            await Assert.ThrowsAsync<DuplicateKeyException>(() => shop.Cart("bob").SetAsync("taken"));
            await shop.Cart("bob").SetAsync("free");
            Assert.Equal(["ann=taken", "bob=free"], await QueryAsync(shop));
        });
    }

    private static void AddViews(ISiloBuilder silo) => silo
        .AddStateView<CartGrain, Text, string>((id, text) => $"{id.Key}={text.Value}")
        .AddUniqueKey<CartGrain, Text>("text", text => text.Value);

    private static Task<IReadOnlyList<string>> QueryAsync(Shop shop) =>
        shop.Services.GetRequiredService<StateView<string>>().QueryAsync();
}
