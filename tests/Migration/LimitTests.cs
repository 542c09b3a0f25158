using Orleans.Doozer.TestingHost;

namespace Orleans.Doozer.Migration.Tests;

/// <summary>Tests a pass against the limits of a Doozer store.</summary>
[Collection(nameof(RedisFixture))]
[Trait(Tier.Name, Tier.Ci)]
public sealed class LimitTests(RedisFixture servers) : RedisTest(servers)
{
    [Fact]
    public async Task Rehearsal_LargeStates_NamesEachAndSucceedsWithCompression()
    {
        await Redis.RunAsync(async shop =>
        {
            await shop.Cart("small").SetAsync(new('x', 700_000));
            await shop.Cart("near").SetAsync(new('x', 800_000));
            await shop.Cart("large").SetAsync(new('x', 1_100_000));
        });

        var plain = await Redis.CopyTo(Plain(Servers.Doozer)).RehearseAsync()
            .FailsAsync(CopyProblemKind.StateTooLarge, "cart/large", "compression");
        await Redis.CopyTo(Plain(Servers.Doozer)).FinishAsync().FailsAsync(CopyProblemKind.StateTooLarge);
        var compressed = await Redis.CopyTo(Compressing(Servers.Doozer)).FinishAsync().SucceedsAsync();

        Assert.Equal(1, plain.ProblemCount);
        Assert.Contains("cart/near", Assert.Single(plain.Warnings, IsAboutSize), StringComparison.Ordinal);
        Assert.DoesNotContain(compressed.Warnings, IsAboutSize);
        Assert.Equal(3, compressed.States["Default"].Written);

        static bool IsAboutSize(string warning) => warning.Contains("If it grows", StringComparison.Ordinal);
    }

    [Fact]
    public async Task Pass_FullStore_ReportsTheTotalAndSucceedsWithCompression()
    {
        await using var small = await DoozerTestCluster.StartAsync(
            nodes: 1, options => options.ConfigureNode = (_, node) => node.MaxStoreBytes = 1 << 20);
        await Redis.RunAsync(shop => Task.WhenAll(
            Enumerable.Range(0, 300).Select(number => shop.Cart($"k{number}").SetAsync(new('x', 10_000)))));

        var full = await Redis.CopyTo(Plain(small)).FinishAsync()
            .FailsAsync(CopyProblemKind.StoreFull, "would be 2.9 of 1.0 MiB", "Turn on compression");

        // The first pass may try to add a state before it has compressed the others.
        await Redis.CopyTo(Compressing(small)).RehearseAsync();
        var last = await Redis.CopyTo(Compressing(small)).FinishAsync().SucceedsAsync();

        Assert.Equal(1, full.ProblemCount);
        Assert.Equal(300, last.States["Default"].Written + last.States["Default"].Unchanged);
    }

    [Fact]
    public async Task Pass_StateIsTooDenseToCompress_WritesItOnce()
    {
        await Redis.RunAsync(shop => shop.Cart("photo").SetAsync(new Random(1).GetHexString(20_000)));
        await Redis.CopyTo(Compressing(Servers.Doozer)).RehearseAsync().SucceedsAsync();

        var last = await Redis.CopyTo(Compressing(Servers.Doozer)).FinishAsync().SucceedsAsync();

        Assert.Equal((0, 1), (last.States["Default"].Written, last.States["Default"].Unchanged));
    }

    private Deployment Compressing(DoozerTestCluster cluster) => Deployment.InDoozer(cluster, ServiceId);

    private Deployment Plain(DoozerTestCluster cluster) => Deployment.InDoozer(cluster, ServiceId, storage => storage.Compress = false);
}
