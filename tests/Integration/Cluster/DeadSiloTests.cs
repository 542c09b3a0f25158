using System.Reflection;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.Grains;
using Orleans.Doozer.Runtime.Grains;
using Orleans.Doozer.Runtime.Paxos;

namespace Orleans.Doozer.Integration.Tests;

/// <summary>A node does not hear a silo that it knows to be dead, and hears all others.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class DeadSiloTests(ForgedMembership membership) : IClassFixture<ForgedMembership>
{
    private SiloAddress Routing => ForgedMembership.AddressOf(membership.RoutingSilo);

    private IServiceProvider Follower => membership.Cluster.Nodes.First(node => !node.IsLeader).Services;

    private NodeId Leader => membership.Cluster.Nodes.Single(node => node.IsLeader).Id;

    private string LeaderKey => NodeGrainKeys.Create("default", Leader.Value);

    [Fact]
    public async Task PeerCalls_FromADeadStorageSilo_AreAllRejected()
    {
        var grains = Follower.GetRequiredService<IGrainFactory>();
        var dead = ForgedMembership.AddressOf(Follower);

        membership.List(dead, SiloStatus.Dead);

        await AssertAllRejectedAsync(grains.GetGrain<IAcceptorGrain>(LeaderKey), dead);
        await AssertAllRejectedAsync(grains.GetGrain<IKeyStoreGrain>(LeaderKey), dead);
        await AssertAllRejectedAsync(grains.GetGrain<IHeartbeatGrain>(GrainPeers.HeartbeatKeyOf(Leader)), dead);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task ClientRequests_FromADeadSilo_AreAllRejected(bool isRouting)
    {
        var silo = isRouting ? membership.RoutingSilo : Follower;
        var grains = silo.GetRequiredService<IGrainFactory>();
        var dead = ForgedMembership.AddressOf(silo);
        var store = grains.GetGrain<IStoreGrain>(RelayKeys.Create("default", Leader.Value));

        membership.List(dead, SiloStatus.Dead);

        await AssertAllRejectedAsync(store, dead);
        await AssertAllRejectedAsync(store.AsReference<IStoreWatchGrain>(), dead);
        await AssertAllRejectedAsync(grains.GetGrain<IWatchGrain>(LeaderKey), dead);
        await AssertAllRejectedAsync(grains.GetGrain<IDirectoryGrain>("/shop"), dead);
    }

    [Fact]
    public async Task RoutingSilo_IsRejected_RereadsTheMembership()
    {
        membership.List(Routing, SiloStatus.Dead);

        var write = membership.RoutingSilo.GetRequiredService<IDoozer>().CreateAsync("/rejected", "x");

        await membership.Cluster.UntilAsync(() => membership.HasReread(Routing), "the silo did not reread the membership");
        Assert.Null(await membership.Cluster.Client.GetAsync("/rejected"));
        membership.List(Routing, SiloStatus.Active);
        Assert.True((await write).IsFile);
    }

    [Fact]
    public async Task Replica_IsRejected_RereadsTheMembership()
    {
        var leader = (await membership.Cluster.LeaderAsync()).Silo.SiloAddress;

        membership.List(leader, SiloStatus.Dead);

        await membership.Cluster.UntilAsync(() => membership.HasReread(leader), "the silo did not reread the membership");
        membership.List(leader, SiloStatus.Active);
    }

    [Theory]
    [InlineData(SiloStatus.Joining, 0)]
    [InlineData(SiloStatus.ShuttingDown, 0)]
    [InlineData(SiloStatus.Stopping, 0)]
    [InlineData(SiloStatus.Dead, -1)]
    [InlineData(SiloStatus.Dead, 1)]
    public async Task Request_OwnIncarnationIsNotListedAsDead_IsServed(SiloStatus status, int generations)
    {
        membership.List(SiloAddress.New(Routing.Endpoint, Routing.Generation + generations), status);

        await AssertServedAsync(membership.RoutingSilo.GetRequiredService<IGrainFactory>());

        Assert.Null(RequestContext.Get(CallingSilo.ContextKey));
    }

    [Fact]
    public async Task Calls_InheritTheContextOfADeadSilo_AreServed()
    {
        var grains = Follower.GetRequiredService<IGrainFactory>();
        var olderNode = Follower.GetRequiredService<ReplicaServices>().Envelope with { Silo = null };
        membership.List(Routing, SiloStatus.Dead);

        RequestContext.Set(CallingSilo.ContextKey, Routing.ToParsableString());

        await AssertServedAsync(grains);
        await AssertServedAsync(membership.Cluster.ClusterClient);
        Assert.Equal(Leader, (await grains.GetGrain<IKeyStoreGrain>(LeaderKey).Status(olderNode)).Node);
    }

    [Fact]
    public async Task OtherGrains_CalledByADeadSilo_AreServed()
    {
        membership.List(Routing, SiloStatus.Dead);

        var management = membership.RoutingSilo.GetRequiredService<IGrainFactory>().GetGrain<IManagementGrain>(0);

        Assert.Single(await management.GetRuntimeStatistics([ForgedMembership.AddressOf(Follower)]));
    }

    private static async Task AssertServedAsync(IGrainFactory grains)
    {
        var route = await grains.GetGrain<IStoreGrain>("default").Route();
        Assert.Equal(DoozerErrorCode.None, route.Status.Error);
    }

    // A null argument stands for the default value, which suffices because the rejection precedes the method.
    private async Task AssertAllRejectedAsync<TGrain>(TGrain grain, SiloAddress dead)
    {
        foreach (var method in typeof(TGrain).GetMethods())
        {
            var arguments = Array.ConvertAll(method.GetParameters(), ArgumentFor);
            var error = await Assert.ThrowsAsync<DoozerUnavailableException>(() => (Task)method.Invoke(grain, arguments)!);
            Assert.Equal(dead.ToParsableString(), error.DeadSilo);
        }

        object? ArgumentFor(ParameterInfo parameter) =>
            parameter.ParameterType == typeof(Envelope) ? Follower.GetRequiredService<ReplicaServices>().Envelope : null;
    }
}
