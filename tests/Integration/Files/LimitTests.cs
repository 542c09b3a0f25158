using Orleans.Doozer.TestingHost;

namespace Orleans.Doozer.Integration.Tests;

[Trait(Tier.Name, Tier.Ci)]
public sealed class LimitTests
{
    [Fact]
    public async Task Write_LargerThanThePendingLimit_IsRefusedAndTheNextSucceeds()
    {
        await using var cluster = await StartAsync(node => node.MaxPendingBytes = 64 * 1024);

        Assert.Equal(
            DoozerErrorCode.LimitExceeded,
            await OutcomeOfAsync(() => cluster.Client.CreateAsync("/large", new byte[100 * 1024])));
        Assert.Equal(DoozerErrorCode.None, await OutcomeOfAsync(() => cluster.Client.CreateAsync("/small", new byte[4096])));
    }

    [Fact]
    public async Task Set_StoreIsFull_IsRefusedUntilSomethingIsDeleted()
    {
        await using var cluster = await StartAsync(node => node.MaxStoreBytes = 2000);
        await cluster.Client.CreateAsync("/big", new byte[2000]);
        var error = await Assert.ThrowsAsync<DoozerException>(() => cluster.Client.CreateAsync("/more", default));
        Assert.Equal(DoozerErrorCode.LimitExceeded, error.Code);
        Assert.Contains("MaxStoreBytes", error.Message, StringComparison.Ordinal);
        await cluster.Client.DeleteAsync("/big", Revision.Clobber);
        Assert.True((await cluster.Client.CreateAsync("/more", default)).IsFile);
    }

    [Fact]
    public async Task Watch_TooManyWatchers_NamesTheLimit()
    {
        await using var cluster = await StartAsync(node => node.MaxWatchers = 1);
        using var stop = new CancellationTokenSource(TestTimes.Hang);
        var from = (await cluster.Client.RevisionAsync()).Next;
        var first = cluster.Client.WaitAsync("/a", from, stop.Token);
        var watches = cluster.GetService<Runtime.Node.OpenStores>(0).GetStore("default").Watches.Directories;
        await cluster.UntilAsync(() => watches.Count == 1, "the node did not register the watch");
        var error = await Assert.ThrowsAsync<DoozerException>(() => cluster.Client.WaitAsync("/b", from, stop.Token));
        Assert.Equal(DoozerErrorCode.LimitExceeded, error.Code);
        Assert.Contains("MaxWatchers", error.Message, StringComparison.Ordinal);
        await cluster.Client.CreateAsync("/a", default);
        Assert.Equal("/a", (await first).Path);
    }

    [Fact]
    public async Task Stores_Several_AreIsolated()
    {
        await using var cluster = await StartAsync(node => node.Stores.Add("other"));
        var other = cluster.DefaultStore.Connect(client => client.Store = "other").Client;
        await cluster.Client.CreateAsync("/f", Bytes.Of("default"));
        await other.CreateAsync("/f", Bytes.Of("other"));
        Assert.Equal("default", (await cluster.Client.GetAsync("/f")).Text());
        Assert.Equal("other", (await cluster.ClusterClient.GetDoozer("other").GetAsync("/f")).Text());
        Assert.Equal("other", (await other.WaitAsync("/f", new(1))).Text());
        await using var held = await other.AcquireLockAsync("a");
        Assert.NotNull(await cluster.Client.TryAcquireLockAsync("a", TimeSpan.Zero));
    }

    private static Task<DoozerTestCluster> StartAsync(Action<DoozerOptions> configure) =>
        TestCluster.StartAsync(1, options => options.ConfigureNode = (_, node) => configure(node));

    private static async Task<DoozerErrorCode> OutcomeOfAsync(Func<Task> write)
    {
        try
        {
            await write();
            return DoozerErrorCode.None;
        }
        catch (DoozerException refusal)
        {
            return refusal.Code;
        }
    }
}
