using Orleans.Doozer.Consensus;
using Orleans.Doozer.Grains;
using Orleans.Doozer.Runtime.Grains;
using Orleans.Doozer.Runtime.Node;
using Orleans.Doozer.Runtime.Paxos;

namespace Orleans.Doozer.Integration.Tests;

/// <summary>Tests access control and placement of the grains.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class GrainAccessTests(OverOrleans shared) : IClassFixture<OverOrleans>
{
    private IClusterClient External => shared.Cluster.ClusterClient;

    [Fact]
    public async Task PeerCalls_FromAnExternalClient_AreAllRefused() => Assert.All(
        await CallEachPeerMethodAsync(External, OwnEnvelope()), error => Assert.Equal(DoozerErrorCode.AccessDenied, error.Code));

    [Fact]
    public async Task PeerCalls_FromAnotherCluster_AreAllRefused() => Assert.All(
        await CallEachPeerMethodAsync(shared.Cluster.GetService<IGrainFactory>(1), new("another", shared.Cluster.Node(1).Id)),
        error => Assert.Contains("'another'", error.Message, StringComparison.Ordinal));

    [Fact]
    public async Task Write_ClaimsTheAuthorOfAToken_IsNotChargedToIt()
    {
        var store = External.GetGrain<IStoreGrain>("default");
        var directory = SharedCluster.NewDirectory();
        WriteRequest Claim(string name) =>
            new(default, WriteKind.Set, $"{directory}/{name}", default, Revision.Clobber) { Author = "token:shop" };

        await store.Write(Claim("alone"), CancellationToken.None);
        await store.WriteAll([Claim("batched")]);

        var files = await shared.Client.WalkAsync($"{directory}/*").ToListAsync();
        Assert.Equal([false, false], files.Select(file => AuthorName.IsOfToken(file.Author!)));
    }

    /// <summary>Orleans forwards a client's cancellation through an internal grain extension.</summary>
    [Fact]
    public async Task Cancellation_ExternalClient_ReachesTheDirectoryGrain()
    {
        var extension = Type.GetType("Orleans.Runtime.IGrainCallCancellationExtension, Orleans.Core", throwOnError: true)!;
        var cancel = Assert.Single(extension.GetMethods());
        var grain = (await External.GetDirectoryAsync("/canceled")).AsReference(extension);
        object?[] unknownCall =
            [.. cancel.GetParameters().Select(parameter => Activator.CreateInstance(parameter.ParameterType))];

        Assert.Null(await Record.ExceptionAsync(() => ((ValueTask)cancel.Invoke(grain, unknownCall)!).AsTask()));
    }

    [Fact]
    public async Task Store_ExternalClient_IsServed()
    {
        var route = await External.GetGrain<IStoreGrain>("default").Route();
        Assert.Equal(DoozerErrorCode.None, route.Status.Error);
        Assert.Contains(route.Node, route.Nodes);
        Assert.Equal(shared.Cluster.Nodes.Select(node => node.Id.Value).Order(StringComparer.Ordinal), route.Nodes);
    }

    [Fact]
    public async Task Store_SeveralWritesInACall_EachIsValidatedSeparately()
    {
        await shared.Client.SetAsync("/batch/there", default, Revision.Clobber);
        var store = External.GetGrain<IStoreGrain>("default");
        var since = (await store.Route()).Status.Position;
        var client = Guid.NewGuid();
        WriteRequest Set(long number, string path, Revision expected) =>
            new(new RequestId(client, number, since), WriteKind.Set, path, new byte[] { 1 }, expected);

        // This write is sent first, because the writes in one call are unordered.
        var first = await store.Write(Set(1, "/batch/a", Revision.Clobber), CancellationToken.None);
        var replies = await store.WriteAll(
            [Set(2, "/batch/b", Revision.Clobber), Set(3, "no path", Revision.Clobber),
                Set(4, "/batch/a", Revision.Missing), Set(1, "/batch/a", Revision.Clobber)]);
        Assert.Equal(
            [DoozerErrorCode.None, DoozerErrorCode.BadPath, DoozerErrorCode.RevisionMismatch, DoozerErrorCode.None],
            replies.Select(reply => reply.Error));
        Assert.Equal(first.Revision, replies[3].Revision);
    }

    [Fact]
    public async Task Store_SeveralReadsInACall_AnswersAsManyAsFitInTheReply()
    {
        var large = new byte[700_000];
        for (var i = 0; i < 3; i++)
        {
            await shared.Client.SetAsync($"/batch/large/{i}", large, Revision.Clobber);
        }

        var replies = await External.GetGrain<IStoreGrain>("default").GetAll(
            [Get("/batch/none"), Get("no path"), Get("/batch/large/0"), Get("/batch/large/1"), Get("/batch/large/2")]);
        Assert.Equal([DoozerErrorCode.None, DoozerErrorCode.BadPath], replies.Take(2).Select(reply => reply!.Status.Error));
        Assert.Null(replies[0]!.Entry);
        Assert.Equal([700_000, 700_000, null], replies.Skip(2).Select(reply => reply?.Entry?.Value.Length));
    }

    [Fact]
    public async Task Store_BatchOverTheLimit_IsRefused()
    {
        var store = External.GetGrain<IStoreGrain>("default");
        var write = new WriteRequest(new RequestId(Guid.NewGuid(), 1, 0), WriteKind.Nop, "/", default, Revision.Clobber);
        var written = await store.WriteAll([.. Enumerable.Repeat(write, StoreBatches.MaxRequests + 1)]);
        Assert.All(written, reply => Assert.Equal(DoozerErrorCode.LimitExceeded, reply.Error));
        var read = await store.GetAll([.. Enumerable.Repeat(Get("/a"), StoreBatches.MaxRequests + 1)]);
        Assert.All(read, reply => Assert.Equal(DoozerErrorCode.LimitExceeded, reply!.Status.Error));
    }

    [Fact]
    public async Task Store_UnknownName_ListsTheExistingStores()
    {
        var error = await Assert.ThrowsAsync<DoozerException>(() => External.GetDoozer("other").GetAsync("/a"));
        Assert.Contains("it has: default", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task NodeGrains_CalledFromEverywhere_LiveOnTheirNodeOnly()
    {
        for (var from = 0; from < 3; from++)
        {
            for (var to = 0; to < 3; to++)
            {
                var acceptor = shared.Cluster.GetService<IGrainFactory>(from).GetGrain<IAcceptorGrain>(KeyOf(to));
                Assert.IsType<HighestAccepted>(await acceptor.HighestAccepted(OwnEnvelope(), new HighestAcceptedQuery(1)));
            }
        }

        var grains = await External.GetGrain<IManagementGrain>(0).GetDetailedGrainStatistics();
        var bound = grains.Where(grain => NodeGrainKeys.TryParse(grain.GrainId.Key.ToString()!, out var store, out _)
            && store == "default").ToList();
        foreach (var node in shared.Cluster.Nodes)
        {
            var own = bound.Where(
                grain => grain.GrainId.Key.ToString()!.Contains(node.Id.Value, StringComparison.Ordinal)).ToList();
            Assert.NotEmpty(own);
            Assert.All(own, grain => Assert.Equal(node.Silo.SiloAddress, grain.SiloAddress));
        }
    }

    /// <summary>Orleans retries a call that fails with one of its own exceptions, but returns any other at once.</summary>
    [Fact]
    public async Task Acceptor_NodeIsNotActive_FailsWithoutAnOrleansRetry()
    {
        var inactive = NodeId.FromRandom(new byte[10]);
        var acceptor = shared.Cluster.GetService<IGrainFactory>(0)
            .GetGrain<IAcceptorGrain>(NodeGrainKeys.Create("default", inactive.Value));

        var error = await Assert.ThrowsAsync<DoozerUnavailableException>(
            () => acceptor.HighestAccepted(OwnEnvelope(), new HighestAcceptedQuery(1)));

        Assert.Matches($"node {inactive} .*not currently active", error.Message);
    }

    [Theory]
    [InlineData("shop", DoozerErrorCode.Other)]
    [InlineData("shop/prices", DoozerErrorCode.Other)]
    [InlineData("shop/prices/tea", DoozerErrorCode.Unavailable)]
    public async Task Directory_PathWithoutLeadingSlash_NamesTheMistake(string key, DoozerErrorCode code)
    {
        var directory = shared.Cluster.GetService<IGrainFactory>(0).GetGrain<IDirectoryGrain>(key);

        var error = await Assert.ThrowsAnyAsync<DoozerException>(() => directory.Walk(default, null));

        Assert.Equal(code, error.Code);
        Assert.Contains("path starts with a slash", error.Message, StringComparison.Ordinal);
    }

    // A null argument stands for the default value, which suffices because the refusal precedes its use.
    private Task<DoozerException[]> CallEachPeerMethodAsync(IGrainFactory grains, Envelope envelope)
    {
        (Type Contract, string Key)[] peers =
        [
            (typeof(IAcceptorGrain), KeyOf(0)),
            (typeof(IKeyStoreGrain), KeyOf(0)),
            (typeof(IHeartbeatGrain), GrainPeers.HeartbeatKeyOf(shared.Cluster.Node(0).Id)),
        ];
        return Task.WhenAll(
            from peer in peers
            let grain = grains.GetGrain(peer.Contract, peer.Key)
            from method in peer.Contract.GetMethods()
            let rest = new object?[method.GetParameters().Length - 1]
            select Assert.ThrowsAsync<DoozerException>(() => (Task)method.Invoke(grain, [envelope, .. rest])!));
    }

    private string KeyOf(int node) => NodeGrainKeys.Create("default", shared.Cluster.Node(node).Id.Value);

    private Envelope OwnEnvelope() =>
        new(shared.Cluster.GetService<OpenStores>(0).ClusterId, shared.Cluster.Node(1).Id);

    private static PathRequest Get(string path) => new(path, DoozerRead.Linearizable);
}
