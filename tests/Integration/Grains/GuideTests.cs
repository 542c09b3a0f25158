using System.Threading.Channels;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Configuration;
using Orleans.Doozer.Grains;
using Orleans.Doozer.TestingHost;

namespace Orleans.Doozer.Integration.Tests.Grains;

/// <summary>Runs the samples of docs/guides/grains.md, in silos whose call filter demands a tenant.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class GuideTests
{
    private readonly Archive _archive = new();

    [Fact]
    public async Task ExportGrain_ActivatedTwice_OnlyTheLatestHolderWrites()
    {
        // Two Orleans clusters that share a store stand for the two sides of a split grain directory.
        await using var first = await StartAsync(1);
        await using var other = new DoozerClient(first.ClusterClient, new() { LeaseTime = TestCluster.LongLease });
        await using var second = await StartAsync(1, other);
        await Assert.ThrowsAsync<UnauthorizedAccessException>(first.ClusterClient.GetGrain<IExportGrain>("north").StartAsync);
        RequestContext.Set("tenant", "acme");
        await first.Client.CreateAsync("/orders/north/1", "");
        Assert.True((await _archive.NextAsync()).Finish());
        await first.Client.CreateAsync("/orders/north/2", "");
        var delayed = await _archive.NextAsync();

        var duplicate = second.ClusterClient.GetGrain<IExportGrain>("north").StartAsync();
        var queue = LockTarget.Exclusive("export-north").Path;
        await first.UntilAsync(() => first.Node(0).Store.Current.Stat(queue).Length == 2, "the duplicate did not queue");
        Assert.False(duplicate.IsCompleted);
        await first.Client.DeleteAsync(DoozerWrite.AppendedPath(queue, delayed.Token), Revision.Clobber);
        await duplicate;
        var repeated = await _archive.NextAsync();

        Assert.True(repeated.Finish());
        Assert.False(delayed.Finish());
        Assert.Equal("/orders/north/2", Assert.Single(repeated.Changes).Path);
    }

    [Fact]
    public async Task GetGrain_ByPath_SharesSubscriptionsAcrossSilosAndSurvivesEachSilo()
    {
        await using var cluster = await StartAsync(3);
        var client = cluster.ClusterClient;
        await Snippets.WriteAsync(client);
        await cluster.Client.DeleteAsync("/shop/greeting", Revision.Clobber);
        await Snippets.WriteAsync(client);
        Assert.Equal("hello", await Snippets.ReadAsync(client));
        await Assert.ThrowsAsync<DoozerBadPathException>(() => cluster.GetService<IGrainFactory>(0)
            .GetGrain<IDirectoryGrain>("/a b").List());

        var observer = new Observer();
        var reference = client.CreateObjectReference<IDirectoryObserver>(observer);
        var request = new SubscribeRequest(Guid.NewGuid(), default);
        await ShopOn(0).Subscribe(request, reference);
        await ShopOn(1).Subscribe(request, reference);
        await cluster.UntilAsync(() => cluster.CountWatches() is [0, 1, 0], "the subscription was not replaced");
        await ShopOn(2).Unsubscribe(request.Id);
        await cluster.UntilAsync(() => cluster.CountWatches() is [0, 0, 0], "the subscription was not closed");
        GC.KeepAlive(observer);

        var shop = client.GetGrain<IDirectoryGrain>("/shop");
        for (var index = 0; index < cluster.Size; index++)
        {
            await cluster.StopNodeAsync(index);
            Assert.Equal(["greeting"], (await shop.List(DoozerRead.Local)).Names);
            await cluster.StartNodeAsync(index);
        }

        IDirectoryGrain ShopOn(int index) => cluster.GetService<IGrainFactory>(index).GetGrain<IDirectoryGrain>("/shop");
    }

    private Task<DoozerTestCluster> StartAsync(int nodes, IDoozer? store = null) => TestCluster.StartAsync(nodes, options =>
    {
        options.OnDisk = nodes > 1;
        options.ConfigureSilo = silo =>
        {
            Snippets.RequireTenant(silo);
            silo.AddDoozerGrainStorageAsDefault().Services.PostConfigure<ClusterOptions>(ids => ids.ServiceId = "orders");
            silo.Services.AddSingleton<IArchive>(_archive).AddDoozerClient(TestCluster.UseLongTimeouts);
            if (store is not null)
            {
                silo.Services.AddSingleton(store);
            }
        };
    });

    private sealed record PendingWrite(Revision Token, IReadOnlyList<DoozerEvent> Changes, Func<bool> Finish);

    /// <summary>Delays each write until the test finishes it, and then checks its fencing token.</summary>
    private sealed class Archive : IArchive
    {
        private readonly Channel<PendingWrite> _writes = Channel.CreateUnbounded<PendingWrite>();
        private Revision _highest;

        public Task<PendingWrite> NextAsync() => _writes.Reader.ReadAsync().AsTask().WaitAsync(TestTimes.Hang);

        public async Task WriteAsync(Revision token, IReadOnlyList<DoozerEvent> changes, bool replace)
        {
            var accepted = new TaskCompletionSource<bool>();
            _writes.Writer.TryWrite(new(token, changes, () =>
            {
                _highest = Revision.Max(_highest, token);
                accepted.SetResult(token == _highest);
                return token == _highest;
            }));
            if (!await accepted.Task)
            {
                throw new InvalidOperationException("The fencing token is stale.");
            }
        }
    }

    private sealed class Observer : IDirectoryObserver
    {
        public Task OnChanges(DirectoryChanges changes) => Task.CompletedTask;
    }
}
