using System.Collections.Concurrent;
using System.Reflection;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;
using Orleans.Doozer.Grains;
using Orleans.Doozer.Integration.Tests;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Providers.Tests;
using Orleans.Doozer.Runtime.Paxos;
using Orleans.Doozer.Runtime.Requests;
using Orleans.Doozer.Security;
using static Orleans.Doozer.Streaming.Tests.StreamApplication;

namespace Orleans.Doozer.Streaming.Tests;

/// <summary>The limits of a backlog, of a batch, and of a producer's pending writes.</summary>
public sealed class StreamBoundTests
{
    private const int MiB = 1 << 20;
    private static readonly byte[] Event = [1];
    private static readonly DoozerCompare Plain = new("/encrypted", CompareKind.At, Revision.Missing);

    [Fact]
    [Trait(Tier.Name, Tier.Ci)]
    public async Task Backlog_FloodedFromThreeSilos_LeavesRoomForStateAndIsDeliveredLater()
    {
        const int Limit = 24 * MiB;
        await using var application = new StreamApplication
        {
            AddToSilo = silo => silo.AddDoozerStreams(Provider).Configure<DoozerClientOptions>(TestCluster.UseLongTimeouts),
            Configure = options => options.ConfigureNode = (_, node) => node.MaxStoreBytes = Limit,
        };
        await application.StartAsync(nodes: 3);
        application.Inbox.Work = (_, _) => application.Inbox.Gate.Task;
        var acknowledged = new ConcurrentDictionary<string, int>();
        int[] sizes = [900_000, 20_000, 200, 200];

        await Task.WhenAll(Enumerable.Range(0, 191).Select(FloodAsync));

        const double Budget = 0.9 * Limit / 4;
        Assert.InRange(application.Cluster.Nodes.Max(node => node.Store.Current.SizeBytes), Budget, Budget + (3 * MiB));
        await Task.WhenAll(Enumerable.Range(0, 100).Select(number => application.Grain($"state{number}").SaveAsync(10_000)));
        application.Inbox.Gate.SetResult();
        await Task.WhenAll(acknowledged.Select(each => application.Inbox.ExpectAsync(each.Key, Enumerable.Range(0, each.Value))));
        await application.UntilFilesAsync(queued: 0);
        await Wait.UntilAsync(
            async () => await Record.ExceptionAsync(() => application.PublishAsync(["after"], [0])) is null,
            "events are accepted");
        await application.Inbox.ExpectAsync("after", 0);

        async Task FloodAsync(int caller)
        {
            var key = $"flood{caller}";
            var stream = application.StreamOf(key, Implicit, application.Cluster.Node(caller % 3).Services);
            for (var number = 0; ; number++)
            {
                try
                {
                    await stream.OnNextAsync(new(number) { Body = new byte[sizes[caller % sizes.Length]] });
                    acknowledged[key] = number + 1;
                }
                catch (DoozerException exception) when (exception.Code == DoozerErrorCode.LimitExceeded)
                {
                    Assert.Contains("/orleans-stream", exception.Message);
                    return;
                }
                catch (DoozerUnavailableException)
                {
                    // On a busy machine, a caller can wait too long behind the others. Nothing was changed.
                    number--;
                }
            }
        }
    }

    [Theory]
    [InlineData(100_000, 1_000_000, true)]
    [InlineData(1_000_000, 100_000, false)]
    [Trait(Tier.Name, Tier.Ci)]
    public async Task Append_NodesHaveDifferentLimits_IsJudgedByTheLeaders(int leader, int follower, bool isRejected)
    {
        await using var cluster = await TestCluster.StartAsync(
            nodes: 2, options => options.ConfigureNode = (index, node) => node.MaxStoreBytes = index == 0 ? leader : follower);
        Assert.Equal(0, (await cluster.LeaderAsync()).Index);
        var revision = await cluster.Client.SetAsync("/state", new byte[91_000], Revision.Clobber);

        // The follower can apply a write before the leader does.
        await cluster.UntilAsync(
            () => cluster.Nodes.All(node => node.Store.Current.Revision >= revision), "a node has not applied the write");
        DoozerWrite[] append = [new(WriteKind.Append, $"{Root}/0", Event)];
        var expected = isRejected ? DoozerErrorCode.LimitExceeded : DoozerErrorCode.None;

        foreach (var node in cluster.Nodes)
        {
            Assert.Equal(expected, await WriteAsync(node.Store, new([], append, [])));
        }

        static async Task<DoozerErrorCode> WriteAsync(IStoreNode node, DoozerTransaction transaction) =>
            (await node.WriteAsync(new(node.NewRequestId(), transaction), default)).Error;
    }

    [Fact]
    [Trait(Tier.Name, Tier.Ci)]
    public async Task Append_LaggingFollowerAdmitsIt_IsRejectedByTheLeaderUnlessItIsARetry()
    {
        await using var cluster = await TestCluster.StartAsync(
            nodes: 2, options => options.ConfigureNode = (_, node) => node.MaxStoreBytes = 1_000_000);
        var leader = await cluster.LeaderAsync();
        var follower = cluster.Nodes.Single(node => node != leader);

        // A follower that has not applied the first append admits every write, so this bypasses its own check.
        var forwarder = new WriteForwarder(
            follower.Stores.GetHost("default"), follower.Services.GetRequiredService<ReplicaServices>());
        var first = follower.Store.NewRequestId();
        var append = new DoozerWrite(WriteKind.Append, $"{Root}/0", new byte[300_000]);
        var accepted = await ForwardAsync(first, append);

        var replies = await Task.WhenAll(
            ForwardAsync(follower.Store.NewRequestId(), new(WriteKind.Set, "/state", Event)),
            ForwardAsync(follower.Store.NewRequestId(), append),
            ForwardAsync(first, append));

        Assert.Equal([default, DoozerErrorCode.LimitExceeded, default], replies.Select(reply => reply.Error));
        Assert.True(replies[1].IsFull);
        Assert.Contains("/orleans-stream", replies[1].Detail);
        Assert.Equal(accepted.Revision, replies[2].Revision);

        Task<WriteReply> ForwardAsync(RequestId id, DoozerWrite write) =>
            forwarder.WriteAsync(CommandCodec.Encode(new Command(id, new([], [write], []))), id, CancellationToken.None);
    }

    [Fact]
    public async Task Append_StoreHasAccessTokens_IsRejectedBeforeTheirLimit()
    {
        await using var store = await CountedStore.StartAsync(maxStoreBytes: 1_000_000);
        await store.Client.SetAsync("/state", new byte[740_000], Revision.Clobber);
        await AppendAsync();
        Assert.False((await store.Store.Inspect("default").GetStatusAsync(store.Store.Self, default)).HasTokens);

        await store.Client.CreateAsync(AccessEntry.PathOf("shop"), "key unused\n");

        Assert.Equal(DoozerErrorCode.LimitExceeded, (await Assert.ThrowsAnyAsync<DoozerException>(AppendAsync)).Code);
        Assert.True((await store.Store.Inspect("default").GetStatusAsync(store.Store.Self, default)).HasTokens);

        Task AppendAsync() => store.Client.Transaction().Append($"{Root}/0", Event).CommitAsync();
    }

    [Fact]
    public async Task Move_StoreIsTooFullForEvents_KeepsTheBatchAndOmitsItsRecord()
    {
        await using var store = await CountedStore.StartAsync(maxStoreBytes: 100_000);
        var queued = $"{Batches.Queue}/1";
        await store.Client.CreateAsync(queued, new byte[85_000]);
        var failed = new FailedFiles(store.Client, Batches.Files, new(Encrypts: false, ValueCodec.Create()), Batches.Decoder);

        await failed.MoveAsync(new(queued, Batch: null, [new(FailureCause.Unreadable, "junk")]), default);

        Assert.Equal(
            [$"{Root}/applied/0/1/handled", $"{Root}/failed/0/1"],
            await store.Client.WalkAsync($"{Root}/**").Select(file => file.Path).ToListAsync());
    }

    [Fact]
    public async Task Batch_AboveOneMiB_IsRejectedWithoutAWrite()
    {
        var store = ScriptedCommits.Create();
        using var publisher = new Publisher(store.Client, new FakeTimeProvider());

        await publisher.TryAppendAsync("/queue", new byte[MiB], Plain);
        var error = await Assert.ThrowsAsync<DoozerException>(
            () => publisher.TryAppendAsync("/queue", new byte[MiB + 1], Plain));

        Assert.Equal(DoozerErrorCode.LimitExceeded, error.Code);
        Assert.Single(store.Commits);
    }

    [Fact]
    public async Task Publisher_StoreDoesNotAnswer_SendsOneMiBAndFailsTheOtherCallers()
    {
        var time = new FakeTimeProvider();
        var client = DispatchProxy.Create<IDoozer, PendingCommits>();
        var store = (PendingCommits)client;
        using var publisher = new Publisher(client, time);
        var file = new byte[500_000];

        var calls = Enumerable.Range(0, 140).Select(_ => publisher.TryAppendAsync("/queue", file, Plain)).ToList();

        await store.SecondCommit.Task.WaitAsync(TestTimes.Hang);
        Assert.False(calls[2].IsCompleted);
        await Assert.ThrowsAsync<DoozerUnavailableException>(() => calls[^1].WaitAsync(TestTimes.Hang));
        time.Advance(TimeSpan.FromSeconds(15));
        await Assert.AllAsync(
            calls[2..], call => Assert.ThrowsAsync<DoozerUnavailableException>(() => call.WaitAsync(TestTimes.Hang)));
        Assert.Equal(2, store.Count);
        store.Reply.SetResult(new(true, new(1), []));
        await Task.WhenAll(calls[..2]);
        await publisher.TryAppendAsync("/queue", file, Plain);
        Assert.Equal(3, store.Count);
    }

    /// <summary>A client whose commits wait for one reply.</summary>
    public class PendingCommits : DispatchProxy
    {
        public TaskCompletionSource<TransactionResult> Reply { get; } = new();

        public TaskCompletionSource SecondCommit { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public int Count { get; private set; }

        protected override object Invoke(MethodInfo? targetMethod, object?[]? args)
        {
            Count++;
            if (Count == 2)
            {
                SecondCommit.SetResult();
            }

            return Reply.Task;
        }
    }
}
