using Orleans.Doozer.TestingHost;

namespace Orleans.Doozer.Migration.Tests;

/// <summary>Moves the <see cref="Shop"/> to Doozer and back with <c>MoveToDoozerAsync</c>, and asks its grains.</summary>
internal static class SingleCallTrip
{
    private static readonly string[] Carts = ["007", "cafe", "42", "01701234567", "john_doe", "ed+News"];

    public static async Task RunAsync(Deployment old, DoozerTestCluster cluster, bool hasAmbiguousKeys = false)
    {
        var app = new MovingShop(old, cluster.ConnectionString);
        await app.RunOnOldAsync(async shop =>
        {
            await shop.AdvanceAsync(1);
            await Task.WhenAll(Carts.Append("99").Select(cart => shop.Cart(cart).SetAsync(cart)));
            await shop.Link.SetAsync("007");
            await shop.Listener("first").StartAsync();
            if (hasAmbiguousKeys)
            {
                await app.FailsAsync("in rehearse", CopyProblemKind.AmbiguousKey, "Identify = record => record.");
                app.Configure = move => move.Identify = Identify;
            }

            await app.SucceedsAsync("in rehearse");
            await shop.AdvanceAsync(2);
        });
        await app.SucceedsAsync("in finish");

        await app.RunOnDoozerAsync(async shop =>
        {
            await CheckAsync(shop, round: 3, Carts, "first");
            await shop.Cart("99").ClearAsync();
            await shop.Cart("beef").SetAsync("beef");
            await shop.Listener("second").StartAsync();

            // The way back needs no answers, because Doozer has the real IDs.
            app.Configure = null;
            await app.SucceedsAsync("out rehearse overwrite", "1 removed");
            await shop.AdvanceAsync(4);
        });
        await app.SucceedsAsync("out finish");

        await app.RunOnOldAsync(async shop =>
        {
            await CheckAsync(shop, round: 5, [.. Carts, "beef"], "first", "second");
            Assert.Equal("", await shop.Cart("99").GetAsync());
        });
    }

    private static GrainId? Identify(AmbiguousRecord record) =>
        record.AsOneOf("cart", "007", "with/slash-and-dash", "01701234567") ?? record.AsNumber("cart")
        ?? record.AsLowercase("cart") ?? record.WithSeparator("cart", '_') ?? record.AsOneOf("box`1[[int]]", "ints")
        ?? record.OfType("box`1[[System.Collections.Generic.List`1[[string]]]]");

    private static async Task CheckAsync(Shop shop, int round, string[] carts, params string[] listeners)
    {
        await shop.AdvanceAsync(round);
        Assert.Equal(carts, await Task.WhenAll(carts.Select(cart => shop.Cart(cart).GetAsync())));
        Assert.Equal("007", await shop.Link.GetAsync());
        await shop.CheckListenersAsync(listeners);
    }
}
