using Microsoft.Extensions.DependencyInjection;
using Orleans.Doozer.TestingHost;

namespace Orleans.Doozer.Migration.Tests;

/// <summary>Moves the <see cref="Shop"/> from a database to a Doozer that compresses and encrypts, and back.</summary>
internal static class RoundTrip
{
    /// <param name="old">The database.</param>
    /// <param name="cluster">The Doozer cluster.</param>
    /// <param name="onStarted">Receives the first silo.</param>
    public static async Task RunAsync(Deployment old, DoozerTestCluster cluster, Action<Shop>? onStarted = null)
    {
        var keys = EncryptionKeys.Parse(EncryptionKeys.Generate());
        var doozer = Deployment.InDoozer(cluster, old.ServiceId, storage =>
        {
            storage.Compress = true;
            storage.Encrypt = true;
            storage.EncryptionKeys = keys;
        });

        var copy = old.CopyTo(doozer);
        await old.RunAsync(async shop =>
        {
            onStarted?.Invoke(shop);
            await UseOldAsync(shop, old, copy);
        });
        var moved = await copy.FinishAsync().SucceedsAsync();
        Assert.Equal(new CopyCounts(Written: 0, Unchanged: 2, Removed: 0), moved.Reminders);
        Assert.Equal(1, moved.States["Default"].Removed);
        var files = await cluster.Client.WalkAsync($"/grain/{old.ServiceId}/**").ToListAsync();
        Assert.DoesNotContain(files, file => file.Text.Contains("in round", StringComparison.Ordinal));

        await doozer.RunAsync(shop => UseDoozerAsync(shop, doozer, old));
        var returned = await doozer.CopyTo(old).FinishAsync().SucceedsAsync();
        Assert.Equal(new CopyCounts(Written: 0, Unchanged: 2, Removed: 0), returned.Reminders);

        await old.RunAsync(CheckReturnAsync);
    }

    private static async Task UseOldAsync(Shop shop, Deployment old, ProviderCopy copy)
    {
        await shop.AdvanceAsync(1);
        await shop.Cart("cleared-before").SetAsync("old");
        await shop.Cart("cleared-after").SetAsync("old");
        await shop.Listener("first").StartAsync();
        await shop.Listener("stopped").StartAsync();
        await shop.CheckListenersAsync("first");

        // The copy cannot know that a list of IDs is exact.
        if (old.HasAmbiguousIds)
        {
            await copy.RehearseAsync().FailsAsync(CopyProblemKind.AmbiguousKey);
            shop.Ids.ToList().ForEach(copy.ExtraGrains.Add);
        }

        var rehearsal = await copy.RehearseAsync().SucceedsAsync();
        var counts = Shop.Storages.Select(storage => rehearsal.States[storage]);
        Assert.Equal([11, 5, 1], counts.Select(count => count.Written + count.Unchanged));
        Assert.Empty(rehearsal.Warnings);

        await shop.AdvanceAsync(2);
        await shop.Cart("cleared-before").ClearAsync();
        await shop.Cart("late").SetAsync("created after the rehearsal");
    }

    private static async Task UseDoozerAsync(Shop shop, Deployment doozer, Deployment old)
    {
        await shop.CheckListenersAsync("first", "stopped");
        await shop.AdvanceAsync(3);
        Assert.Equal("", await shop.Cart("cleared-before").GetAsync());
        Assert.Equal("created after the rehearsal", await shop.Cart("late").GetAsync());
        await shop.Cart("cleared-after").ClearAsync();
        await shop.Cart(Shop.LongKey + "new").SetAsync("created in Doozer");
        await shop.Listener("stopped").StopAsync();
        await shop.Listener("second").StartAsync();

        await doozer.CopyTo(old).RehearseAsync().FailsAsync(CopyProblemKind.TargetInUse, "Overwrite");
        var rehearsal = await doozer.CopyTo(old, overwrite: true).RehearseAsync().SucceedsAsync();
        Assert.Equal(new CopyCounts(Written: 1, Unchanged: 1, Removed: 1), rehearsal.Reminders);
        await shop.AdvanceAsync(4);
    }

    private static async Task CheckReturnAsync(Shop shop)
    {
        await shop.CheckListenersAsync("first", "second");
        await shop.AdvanceAsync(5);
        Assert.Equal("", await shop.Cart("cleared-after").GetAsync());
        Assert.Equal("created in Doozer", await shop.Cart(Shop.LongKey + "new").GetAsync());
        var reminders = await shop.Services.GetRequiredService<IReminderTable>().ReadRows(shop.Listener("stopped").GetGrainId());
        Assert.Empty(reminders.Reminders);
    }
}
