using Orleans.Doozer.Grains;
using Orleans.Doozer.Runtime.Access;
using Orleans.Doozer.TestingHost;

namespace Orleans.Doozer.Integration.Tests;

/// <summary>The storage quota of an access token.</summary>
public sealed class TokenQuotaTests
{
    private const long MiB = 1 << 20;
    private static readonly Principal Shop = Principal.OfToken("shop", new("key", [], ["/shop/**"], Operates: false));
    private static readonly string Author = AuthorName.OfToken("shop");

    [Fact]
    [Trait(Tier.Name, Tier.Scheduled)]
    public async Task Quota_FloodedAtAllNodes_HoldsAndSurvivesARestartAndAJoin()
    {
        await using var cluster = await TestCluster.StartWithElectionsAsync(3, options => options.OnDisk = true);
        await LimitAsync(cluster.Client, 10 * MiB);
        await Task.WhenAll(cluster.Nodes.Select(node => UsageAsync(node.Store)));

        await FloodAsync(cluster, "/shop/large", valueBytes: 1_000_000, filesPerWrite: 1, writersPerNode: 4);
        Assert.InRange(await UsageAsync(cluster.Node(0).Store), 9 * MiB, 16 * MiB);
        foreach (var name in await cluster.Client.ListAsync("/shop/large"))
        {
            var deleted = await WriteAsync(cluster.Node(0).Store, new DoozerWrite(WriteKind.Delete, $"/shop/large/{name}"));
            Assert.Equal(DoozerErrorCode.None, deleted.Error);
        }

        Assert.Equal(0, await UsageAsync(cluster.Node(1).Store));
        await FloodAsync(cluster, "/shop/tiny", valueBytes: 0, filesPerWrite: 128, writersPerNode: 32);
        var used = await UsageAsync(cluster.Node(0).Store);
        Assert.InRange(used, 9 * MiB, 16 * MiB);

        await cluster.StopNodeAsync(2);
        var restarted = await cluster.StartNodeAsync(2);
        var added = await cluster.AddNodeAsync();
        await cluster.UntilAsync(() => restarted.Store.HasJoined && added.Store.HasJoined, "the nodes did not join");
        Assert.Equal((used, used), (await UsageAsync(restarted.Store), await UsageAsync(added.Store)));
    }

    [Fact]
    public async Task Quota_IsExhausted_RejectsOnlyGrowth()
    {
        await using var node = await CountedStore.StartAsync();
        var store = node.Store;
        var lease = LeaseId.Create();
        await WriteAsync(store, new DoozerWrite(WriteKind.Set, lease.Path, LeaseFile.Format(TestCluster.LongLease, "worker")));
        await WriteAsync(store, Set("/shop/own", 1000));
        await node.Client.CreateAsync("/shop/foreign", new byte[1000]);
        await LimitAsync(node.Client, 1000);

        var rejected = await WriteAsync(store, Set("/shop/own", 1001));

        Assert.Equal(DoozerErrorCode.LimitExceeded, rejected.Error);
        Assert.Matches("^the access token 'shop' .* quota of 1000 bytes; .*'doozer access limit shop --quota", rejected.Detail);
        Assert.Equal(DoozerErrorCode.LimitExceeded, (await WriteAsync(store, Set("/shop/foreign", 0))).Error);
        Assert.Equal(DoozerErrorCode.None, (await WriteAsync(store, Set("/shop/own", 1000))).Error);
        Assert.NotNull(Assert.Single(await node.Client.AskLeasesAsync([lease], prolong: true)));

        var before = await UsageAsync(store);
        await node.Client.SetAsync("/shop/own", "taken over", Revision.Clobber);
        Assert.Equal(TokenLimits.SizeOf("/shop/own", 1000), before - await UsageAsync(store));
    }

    private static DoozerWrite Set(string path, int valueBytes) => new(WriteKind.Set, path, new byte[valueBytes]);

    private static Task<Revision> LimitAsync(IDoozer client, long quota) =>
        client.CreateAsync(TokenLimits.PathOf("shop"), new TokenLimits(quota).Encode());

    private static async Task<long> UsageAsync(IStoreNode store) =>
        (await store.ReadAsync(DoozerRead.Linearizable, default)).BytesOf(Author);

    private static Task<WriteReply> WriteAsync(IStoreNode store, params DoozerWrite[] writes) =>
        Shop.SubmitAsync(new(store.NewRequestId(), new([], writes, []), null, null) { Author = Author }, store);

    /// <summary>Creates files at every node, until the quota has rejected a write of each writer.</summary>
    private static Task FloodAsync(
        DoozerTestCluster cluster, string directory, int valueBytes, int filesPerWrite, int writersPerNode)
    {
        var files = 0;
        return Task.WhenAll(
            cluster.Nodes.SelectMany(node => Enumerable.Range(0, writersPerNode).Select(_ => FillAsync(node.Store))));

        async Task FillAsync(IStoreNode store)
        {
            using var timeout = new CancellationTokenSource(TestTimes.Hang);
            WriteReply reply;
            do
            {
                timeout.Token.ThrowIfCancellationRequested();
                var numbers = Enumerable.Range(Interlocked.Add(ref files, filesPerWrite), filesPerWrite);
                reply = await WriteAsync(store, [.. numbers.Select(number => Set($"{directory}/{number}", valueBytes))]);
            }
            while (reply.Error != DoozerErrorCode.LimitExceeded);
            Assert.Contains("would exceed its quota", reply.Detail, StringComparison.Ordinal);
        }
    }
}
