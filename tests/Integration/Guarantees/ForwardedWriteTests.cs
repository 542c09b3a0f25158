using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;
using Orleans.Doozer.Grains;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Runtime.Access;
using Orleans.Doozer.Runtime.Grains;
using Orleans.Doozer.Runtime.Paxos;
using Orleans.Doozer.Runtime.Requests;

namespace Orleans.Doozer.Integration.Tests.Guarantees;

/// <summary>Tests that a follower acknowledges only what the leader has confirmed.</summary>
[Collection(nameof(RoutedCluster))]
[Trait(Tier.Name, Tier.Ci)]
public sealed class ForwardedWriteTests(RoutedCluster routed)
{
    private readonly string _path = SharedCluster.NewDirectory();

    public enum Fault
    {
        RequestIsLost,
        ReplyIsLost,
        LeaderDoesNotKnow,
        LeaderDoesNotPropose,
    }

    private ReplicaHost Host => routed.Follower.Stores.GetHost("default");

    private DoozerTransaction Increment => new([], [new(WriteKind.Add, _path, Bytes.Of("1"))], []);

    [Theory]
    [InlineData(Fault.RequestIsLost)]
    [InlineData(Fault.ReplyIsLost)]
    [InlineData(Fault.LeaderDoesNotKnow)]
    [InlineData(Fault.LeaderDoesNotPropose)]
    public async Task Write_FirstForwardingFails_IsAppliedOnceBeforeItIsAcknowledged(Fault fault)
    {
        var calls = 0;
        using var failing = InterceptProposals(
            call => Interlocked.Increment(ref calls) == 1 ? FailAsync(call, fault) : call.Invoke());
        var follower = routed.Follower.Store;

        var reply = await follower.WriteAsync(new(follower.NewRequestId(), Increment), CancellationToken.None);

        var file = await routed.Cluster.Client.GetAsync(_path);
        Assert.Equal((DoozerErrorCode.None, "1", reply.Revision), (reply.Error, file?.Text, file?.Revision));
        Assert.NotEqual(0, calls);
    }

    [Theory]
    [InlineData(Fault.RequestIsLost, DoozerErrorCode.OutcomeUnknown)]
    [InlineData(Fault.LeaderDoesNotKnow, DoozerErrorCode.OutcomeUnknown)]
    [InlineData(Fault.LeaderDoesNotPropose, DoozerErrorCode.Unavailable)]
    public async Task Write_LastForwardingFails_IsRejectedOnlyIfItCannotBeApplied(Fault fault, DoozerErrorCode expected)
    {
        using var failing = InterceptProposals(call => FailAsync(call, fault));
        var forwarder = new WriteForwarder(Host, ServicesWithTimeout(TimeSpan.Zero));
        var id = routed.Follower.Store.NewRequestId();

        var reply = await forwarder.WriteAsync(CommandCodec.Encode(new Command(id, Increment)), id, CancellationToken.None);

        Assert.Equal(expected, reply.Error);
    }

    [Fact]
    public async Task Renewal_NeverReachesTheLeader_IsNotAcknowledged()
    {
        using var failing = routed.Intercept(
            typeof(IKeyStoreGrain), nameof(IKeyStoreGrain.Leases), call => FailAsync(call, Fault.RequestIsLost));
        var forwarder = new LeaseForwarder(Host, ServicesWithTimeout(TimeSpan.FromMilliseconds(50)));

        var reply = await forwarder.SendAsync(token: null, new([new(1)], Prolong: true));

        Assert.Equal(DoozerErrorCode.Unavailable, reply.Status.Error);
    }

    [Fact]
    public async Task Quota_FollowerHasNotAppliedAnAcknowledgedWrite_AdmitsNoFurtherOne()
    {
        var time = new FakeTimeProvider();
        var node = (StoreRequests)routed.Follower.Store;
        var services = routed.Follower.Services.GetRequiredService<ReplicaServices>();
        var limiter = new TokenLimiter("shop", node, services.Memory, services.Metrics, time, TimeSpan.FromSeconds(1));
        var ahead = new CommandResult(CommandStatus.Applied, default, new(node.Current.Revision.Value + 100), default);
        using var interception = InterceptProposals(call =>
        {
            call.Response = Serialization.Invocation.Response.FromResult(new ProposeReply([ahead]));
            return Task.CompletedTask;
        });
        Assert.Equal(DoozerErrorCode.None, (await WriteAsync("a")).Error);

        var second = WriteAsync("b");
        time.Advance(TimeSpan.FromSeconds(1));

        Assert.Equal(DoozerErrorCode.Unavailable, (await second).Error);

        Task<WriteReply> WriteAsync(string name) => limiter.WriteAsync(
            new(node.NewRequestId(), WriteKind.Set, $"{_path}/{name}", new byte[600], Revision.Clobber), new(Quota: 1_000));
    }

    private static async Task FailAsync(IOutgoingGrainCallContext call, Fault fault)
    {
        if (fault == Fault.ReplyIsLost)
        {
            await call.Invoke();
        }

        var status = fault switch
        {
            Fault.LeaderDoesNotKnow => CommandStatus.Unknown,
            Fault.LeaderDoesNotPropose => CommandStatus.NotProposed,
            _ => throw new IOException("the test has broken the connection"),
        };
        call.Response = Serialization.Invocation.Response.FromResult(new ProposeReply([new(status, default, default, default)]));
    }

    private IDisposable InterceptProposals(Func<IOutgoingGrainCallContext, Task> handle) =>
        routed.Intercept(typeof(IKeyStoreGrain), nameof(IKeyStoreGrain.Propose), handle);

    private ReplicaServices ServicesWithTimeout(TimeSpan timeout) =>
        routed.Follower.Services.GetRequiredService<ReplicaServices>() with { Options = new() { RequestTimeout = timeout } };
}
