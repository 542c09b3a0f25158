using Microsoft.Extensions.Diagnostics.HealthChecks;
using Orleans.Doozer.Integration.Tests;
using Orleans.Doozer.Operations.Streams;
using Orleans.Streams;
using static Orleans.Doozer.Streaming.Tests.StreamApplication;

namespace Orleans.Doozer.Streaming.Tests;

/// <summary>
/// The routes by which a handler gets its reserved room, and by which a refusal reaches the reader.
/// <see cref="ChainSimulationTests"/> checks the rules themselves.
/// </summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class RoomTests
{
    private const int StoreBytes = 1_000_000;
    private const string Key = "key";

    [Theory]
    [InlineData("commit with a mark")]
    [InlineData("commit")]
    [InlineData("OnNextAsync")]
    [InlineData("another grain")]
    public async Task Handler_PublishersAreRefused_StillPublishes(string route)
    {
        await using var application = await StartAsync();
        var gate = new TaskCompletionSource();
        application.Scripts.Handler = async (grain, number, token) =>
        {
            await gate.Task;
            await RelayAsync(application, route, grain, number, token);
        };
        var stream = application.Streams.StreamOf(Key, OnceGrain.First);
        await stream.OnNextAsync(new(1) { Body = new byte[StoreBytes / 4] });
        Assert.True((await Assert.ThrowsAsync<DoozerException>(() => stream.OnNextAsync(new(2)))).IsFull);
        var start = await application.Store.RevisionAsync();

        gate.SetResult();

        await application.Streams.Inbox.ExpectAsync(Key, 1);
        var relayed =
            await application.Store.WatchAsync($"{Root}/*/*", start.Next).FirstAsync(each => each.Kind == DoozerEventKind.Set);
        Assert.DoesNotContain(StreamFiles.HandledBatchKey, relayed.Text);
    }

    [Fact]
    public async Task Publication_InheritsTheContextOfADeliveredBatch_IsRefusedLikeAPublishers()
    {
        await using var application = await StartAsync();
        await application.Store.CreateAsync(
            DoozerWrite.AppendedPath(Batches.Files.FailedOf(0), new(1)), new byte[StoreBytes / 4]);
        RequestContext.Set(StreamFiles.HandledBatchKey, DoozerWrite.AppendedPath(Batches.Queue, new(1)));

        var plain = await Assert.ThrowsAsync<DoozerException>(() => application.Streams.PublishAsync([Key], [1]));
        var commit = await Assert.ThrowsAsync<OrleansException>(
            () => application.RunAsync<NamedStateGrain>(Key, grain => grain.StepAsync()));

        Assert.True(plain.IsFull && commit.InnerException is DoozerException { IsFull: true });
    }

    [Fact]
    public async Task Handler_StateHasTakenItsRoom_WaitsBeyondAllAttemptsWithThatCauseAndThenContinues()
    {
        string[] routes = ["commit with a mark", "commit", "OnNextAsync", "another grain"];
        await using var application = await StartAsync(attemptTime: TimeSpan.FromMilliseconds(1));
        var gate = new TaskCompletionSource();
        application.Scripts.Handler = async (grain, number, token) =>
        {
            await gate.Task;
            await RelayAsync(application, routes[number], grain, number, token);
        };
        foreach (var (number, route) in routes.Index())
        {
            await application.Streams.StreamOf(route, OnceGrain.First).OnNextAsync(new(number));
        }

        await application.Store.CreateAsync("/data", new byte[StoreBytes * 91 / 100]);
        gate.SetResult();

        await Wait.UntilAsync(
            async () => (await application.Streams.SurveyAsync()).Exists(stream => stream.Stuck is { LacksRoom: true }),
            "a record names room as the cause");
        var health = await new BacklogHealthCheck([StoreOf(application.Silo)]).CheckHealthAsync(new());
        Assert.Equal(HealthStatus.Degraded, health.Status);
        Assert.Contains(FailureHints.RoomRemedy, health.Description);
        Assert.Empty(new StreamSelector(Stream: $"{OnceGrain.First}/commit")
            .FindToDiscard(await application.Streams.SurveyAsync(), includesQueued: false));
        await application.Streams.UntilFilesAsync(queued: routes.Length);
        await application.Store.DeleteAsync("/data", Revision.Clobber);
        await Task.WhenAll(routes.Select((route, number) => application.Streams.Inbox.ExpectAsync(route, number)));
        await application.Streams.UntilFilesAsync(queued: 0);
    }

    [Fact]
    public async Task Move_StateHasTakenItsRoom_NamesThatCauseAndThenContinues()
    {
        await using var application = await StartAsync();
        var inbox = application.Streams.Inbox;
        inbox.Work = async (_, number) =>
        {
            await inbox.Gate.Task;
            if (number == 1)
            {
                throw new EventRejectedException("The order is invalid.");
            }
        };
        await application.Streams.PublishAsync([Key], [1, 2]);
        await application.Store.CreateAsync("/data", new byte[StoreBytes * 96 / 100]);

        inbox.Gate.SetResult();

        await Wait.UntilAsync(
            async () => (await application.Streams.SurveyAsync()).Exists(stream => stream.Stuck is { LacksRoom: true }),
            "a record names room as the cause");
        await application.Store.DeleteAsync("/data", Revision.Clobber);
        await application.Streams.UntilFilesAsync(queued: 0, failed: 1);
        await Wait.UntilAsync(
            async () => !await application.Store.WalkAsync(Batches.Files.RoomRecords).AnyAsync(), "the record is deleted");
    }

    // Otherwise, a backlog that has filled the memory would refuse the relay that moves it into another store.
    [Fact]
    public async Task Backlog_OfAnotherStore_ReservesNoMemoryOrDisk()
    {
        await using var cluster = await TestCluster.StartAsync(
            nodes: 1, options => options.ConfigureNode = (_, node) => node.Stores.Add("other"));
        var queued = DoozerWrite.AppendedPath(Batches.Queue, new(1));
        await cluster.Client.CreateAsync(queued, new byte[1000]);
        var reserved = cluster.Nodes[0].Store.Status.StreamMemoryBytes;

        await cluster.ClusterClient.GetDoozer("other").CreateAsync(queued, new byte[100_000]);

        Assert.InRange(reserved, 1000, 2000);
        Assert.Equal(reserved, cluster.Nodes[0].Store.Status.StreamMemoryBytes);
    }

    [Theory]
    [InlineData("Orleans", 1_001_000)]
    [InlineData("TCP", 1_001_000)]
    [InlineData("token", 810_000)]
    [InlineData("quota", 0)]
    public async Task Refusal_OnEachRoute_TellsALackOfRoomFromAValueThatIsTooLarge(string route, int usedBytes)
    {
        await using var cluster = await TestCluster.StartAsync(
            nodes: 1, options => options.ConfigureNode = (_, node) => node.MaxStoreBytes = StoreBytes);
        await using var store = await cluster.CreateStoreAsync();
        var token = await store.CreateTokenAsync("shop", write: ["/**"]);
        if (route == "quota")
        {
            await store.Client.CreateAsync(TokenLimits.PathOf("shop"), new TokenLimits(Quota: 10).Encode());
        }

        await using var remote = DoozerClient.Connect(store.Connect(token: route == "TCP" ? null : token).ConnectionString);
        var client = route == "Orleans" ? cluster.Client : remote;
        var large = await Assert.ThrowsAsync<DoozerException>(() => client.CreateAsync("/large", new byte[2 << 20]));
        await (route == "Orleans" ? cluster.Client : store.Client).CreateAsync("/data", new byte[usedBytes]);

        var full = await Assert.ThrowsAsync<DoozerException>(() => client.CreateAsync("/more", "value"));

        Assert.Equal((DoozerErrorCode.LimitExceeded, false), (large.Code, large.IsFull));
        Assert.Equal((DoozerErrorCode.LimitExceeded, true), (full.Code, full.IsFull));
    }

    private static Task<CommitApplication> StartAsync(TimeSpan? attemptTime = null) => CommitApplication.StartAsync(
        configure: options => options.ConfigureNode = (_, node) => node.MaxStoreBytes = StoreBytes, attemptTime: attemptTime);

    private static Task RelayAsync(
        CommitApplication application, string route, ICommitter grain, int number, StreamSequenceToken? token)
    {
        var item = new Numbered(number);
        return route switch
        {
            "commit with a mark" => grain.CommitOnceAsync(token, commit => commit.Publish(grain.Stream(), item)),
            "commit" => grain.StepAsync(item: item),
            "OnNextAsync" => grain.Stream().OnNextAsync(item),
            _ => application.RunAsync<NamedStateGrain>(
                ((Grain)grain).GetPrimaryKeyString(), other => other.StepAsync(item: item)),
        };
    }
}
