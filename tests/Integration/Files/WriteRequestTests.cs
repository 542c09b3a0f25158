using Orleans.Doozer.Grains;
using Orleans.Doozer.Runtime.Node;
using Orleans.Doozer.Runtime.Requests;

namespace Orleans.Doozer.Integration.Tests;

/// <summary>Tests how a node handles write requests that no client has prepared.</summary>
[Collection(ExclusiveCluster.Name)]
[Trait(Tier.Name, Tier.Ci)]
public sealed class WriteRequestTests(ExclusiveOverOrleans shared)
{
    private IDoozer Client => shared.Client;

    private string File { get; } = SharedCluster.NewDirectory() + "/file";

    [Fact]
    public async Task Write_SameRequestTwice_IsAppliedOnceAndAnsweredTheSame()
    {
        var before = await Client.RevisionAsync();
        var route = await shared.Cluster.ClusterClient.GetGrain<IStoreGrain>("default").Route();
        var request = new WriteRequest(
            new RequestId(Guid.NewGuid(), 1, route.Status.Position), WriteKind.Set, File, Bytes.Of("once"), Revision.Missing);
        var answers = new List<WriteReply>();
        for (var node = 0; node < 3; node++)
        {
            var store = shared.Cluster.GetService<IGrainFactory>(node).GetGrain<IStoreGrain>("default");
            answers.Add(await store.Write(request, CancellationToken.None));
        }

        Assert.All(answers, answer => Assert.Equal((DoozerErrorCode.None, before.Next), (answer.Error, answer.Revision)));
        Assert.Equal(before.Next, await Client.RevisionAsync());
    }

    [Fact]
    public async Task Write_RefusedRequestTwice_IsRefusedAgainAlthoughItWouldSucceedNow()
    {
        var store = shared.Cluster.ClusterClient.GetGrain<IStoreGrain>("default");
        var created = await Client.CreateAsync(File, default);
        var route = await store.Route();
        var request = new WriteRequest(
            new RequestId(Guid.NewGuid(), 1, route.Status.Position), WriteKind.Set, File, default, Revision.Missing);
        Assert.Equal(DoozerErrorCode.RevisionMismatch, (await store.Write(request, CancellationToken.None)).Error);
        await Client.DeleteAsync(File, created);
        Assert.Equal(DoozerErrorCode.RevisionMismatch, (await store.Write(request, CancellationToken.None)).Error);
        Assert.Null(await Client.GetAsync(File));
    }

    [Fact]
    public async Task Write_OfAnUnknownKind_IsRejectedOnArrival()
    {
        var before = await Client.RevisionAsync();
        var request = new WriteRequest(new RequestId(Guid.NewGuid(), 1, 0), (WriteKind)7, File, default, Revision.Clobber);
        var reply = await shared.Cluster.ClusterClient.GetGrain<IStoreGrain>("default").Write(request, CancellationToken.None);

        Assert.Equal(DoozerErrorCode.UnknownVerb, reply.Error);
        Assert.Contains("does not support writes of kind 7", reply.Detail, StringComparison.Ordinal);
        Assert.Equal(before, await Client.RevisionAsync());
    }

    [Fact]
    public async Task Write_ThatNotAllNodesCanRead_FailsDefinitively()
    {
        var store = shared.Cluster.GetService<OpenStores>(0).GetStore("default");
        var forwarder = new WriteForwarder(store.Host, store.Services);
        var reply = await forwarder.WriteAsync([0x08, 0x09], id: null, CancellationToken.None);

        Assert.Equal(DoozerErrorCode.UnknownVerb, reply.Error);
        Assert.Contains("cannot read this write", reply.Detail, StringComparison.Ordinal);
        await Client.NopAsync();
    }
}
