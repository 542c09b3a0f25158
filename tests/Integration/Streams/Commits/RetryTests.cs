using System.Collections.Concurrent;
using Orleans.Doozer.Operations.Streams;
using static Orleans.Doozer.Streaming.Tests.StreamApplication;

namespace Orleans.Doozer.Streaming.Tests;

/// <summary>A failed batch returns only to the subscribers that need it, and each state applies its events once.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class RetryTests
{
    private const string Key = "key";

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public async Task Retry_OneOfTwoSubscribersHasFailed_ReachesOnlyThatOneAndAppliesEachEventOnce(bool stateFails, bool encrypts)
    {
        await using var application = await CommitApplication.StartAsync(streams: streams =>
        {
            streams.EncryptionKeys = Batches.Keys;
            streams.Encrypt = encrypts;
        });
        var inbox = application.Streams.Inbox;
        var calls = new ConcurrentQueue<int>();
        var isBroken = true;
        inbox.Work = (_, number) => FailIf(!stateFails && number == 2);
        application.Scripts.Handler = async (grain, number, token) =>
        {
            calls.Enqueue(number);
            await FailIf(stateFails && number == 2);
            await application.Scripts.ApplyAsync(grain, number, token);
        };
        var stream = application.Streams.StreamOf(Key, OnceGrain.First);
        await stream.SubscribeAsync(inbox.ObserverOf("plain"));
        await stream.OnNextBatchAsync([new(1), new(2)]);
        await application.Streams.UntilFilesAsync(queued: 0, failed: 1);
        await stream.OnNextAsync(new(3));
        await application.Streams.UntilFilesAsync(queued: 0, failed: 1);
        await new MarkCleanup(application.Store, Batches.Files).RunAsync(default);

        isBroken = false;
        var failed = StreamSelector.All.FindToRetry(await application.Streams.SurveyAsync());
        await Batches.CreateRepair(application.Store).RetryAsync(failed, default);

        await application.Streams.UntilFilesAsync(queued: 0);
        Assert.Null(StreamRepair.WarnOfRetry(failed.Select(each => each.Batch)));
        Assert.Equal(stateFails ? [1, 3, 2] : [1, 2, 3], (await application.ReadAsync(typeof(OnceGrain), Key)).Applied);
        Assert.Equal(stateFails ? [1, 2, 3, 1, 2] : [1, 2, 3], calls);
        Assert.Equal(stateFails ? [1, 2, 3] : [1, 3, 1, 2], inbox.Deliveries.Select(each => each.Number));
        var byToken = inbox.Deliveries.DistinctBy(each => each.Token).OrderBy(each => each.Token);
        Assert.Equal([1, 2, 3], byToken.Select(each => each.Number));
        await new MarkCleanup(application.Store, Batches.Files).RunAsync(default);
        Assert.False(await application.Store.WalkAsync($"{Root}/applied/**").AnyAsync());

        Task FailIf(bool fails) =>
            fails && isBroken ? throw new EventRejectedException("The server is down.") : Task.CompletedTask;
    }

    [Fact]
    public async Task Retry_QueuedBatchOfAnotherStoreHasItsName_KeepsBoth()
    {
        await using var store = await (await Integration.Tests.TestCluster.WithElections.Value).CreateStoreAsync();
        var queued = DoozerWrite.AppendedPath(Batches.Queue, new(1));
        await store.Client.CreateAsync(Batches.Files.FailedPathOf(queued), "failed");
        var survey = new StreamSurvey(file => file.Value, default);
        survey.Add((await store.Client.GetAsync(Batches.Files.FailedPathOf(queued)))!);
        await store.Client.CreateAsync(queued, "queued");

        await Batches.CreateRepair(store.Client).RetryAsync(StreamSelector.All.FindToRetry(survey.Finish()), default);

        Assert.Equal(
            ["queued", "failed"], await store.Client.WalkAsync($"{Batches.Queue}/*").Select(file => file.Text).ToListAsync());
    }
}
