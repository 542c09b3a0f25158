using System.Collections.Concurrent;
using Orleans.Providers.Streams.Common;
using Orleans.Streams;
using static Orleans.Doozer.Streaming.Tests.CommitApplication;
using static Orleans.Doozer.Streaming.Tests.StreamApplication;

namespace Orleans.Doozer.Streaming.Tests;

/// <summary>A subscriber's state applies each event once, and skips none.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class ExactlyOnceTests : IAsyncLifetime
{
    private const string Key = "key";
    private const string Marks = $"{Root}/applied/**";
    private const string Queued = $"{Root}/*/*";
    private const string Failed = $"{Root}/failed/*/*";

    private CommitApplication _application = null!;

    private Scripts Scripts => _application.Scripts;

    private IDoozer Store => _application.Store;

    private IAsyncStream<Numbered> Stream => _application.Streams.StreamOf(Key, OnceGrain.First);

    public async Task InitializeAsync() =>
        _application = await StartAsync(streams: streams => streams.EncryptionKeys = Batches.Keys);

    public async Task DisposeAsync() => await _application.DisposeAsync();

    [Fact]
    public async Task Event_GoesToStatesOfOneNameInTwoStorages_IsAppliedToBoth()
    {
        var applied = new TaskCompletionSource<(bool, bool)>();
        Scripts.Handler = async (grain, _, token) =>
        {
            var first = await grain.CommitOnceAsync(token, _ => { });
            applied.TrySetResult((first, await ((OnceGrain)grain).Archive.WriteStateOnceAsync(token, _ => { })));
        };

        await Stream.OnNextAsync(new(1));

        Assert.Equal((true, true), await applied.Task.WaitAsync(TestTimes.Hang));
    }

    [Fact]
    public async Task Batch_FailsInItsMiddle_AppliesAndPublishesEachEventOnce()
    {
        var failures = 0;
        Scripts.Handler = (grain, number, token) => grain.CommitOnceAsync(token, commit =>
        {
            grain.Box.Applied.Add(number);
            commit.Publish(grain.Stream(), new Numbered(number));
            if (number == 10 && Interlocked.Increment(ref failures) == 1)
            {
                throw new InvalidOperationException("The first attempt fails.");
            }
        });
        var numbers = Enumerable.Range(1, 12).ToList();

        await Stream.OnNextBatchAsync(numbers.Select(number => new Numbered(number)));

        await ExpectAppliedAsync(numbers);
        await _application.ExpectAsync<OnceGrain>(Key, 0, numbers);
    }

    [Fact]
    public async Task Event_OvertakenByAnotherStream_IsStillApplied()
    {
        Scripts.Handler = (grain, number, token) => number == 1 && grain.Box.Applied.Count == 0
            ? throw new InvalidOperationException("The second event must come first.")
            : Scripts.ApplyAsync(grain, number, token);

        await Stream.OnNextAsync(new(1));
        await _application.Streams.StreamOf(Key, OnceGrain.Second).OnNextAsync(new(2));

        await ExpectAppliedAsync(2, 1);
    }

    [Theory]
    [InlineData("old name", new[] { 1, 2, 3 })]
    [InlineData("suffix", new[] { 1, 2, 3 })]
    [InlineData("append", new[] { 2, 3, 1 })]
    public async Task Batch_ReturnsToItsQueueBesideABacklog_NothingIsSkipped(string way, int[] expected)
    {
        await CommandAsync(PersistentStreamProviderCommand.StopAgents);
        await _application.Streams.PublishAsync([Key], [1, 2, 3], OnceGrain.First);
        var file = await Store.WalkAsync(Queued).FirstAsync();

        var move = Store.Transaction().Delete(file.Path);
        _ = way switch
        {
            "old name" => move.Set(file.Path, file.Value),
            "suffix" => move.Set($"{file.Path}.again", file.Value),
            _ => move.Append(DoozerPath.Parent(file.Path), file.Value),
        };
        await move.CommitAsync();
        await CommandAsync(PersistentStreamProviderCommand.StartAgents);

        await ExpectAppliedAsync(expected);
    }

    [Theory]
    [InlineData("restart")]
    [InlineData("new revisions")]
    [InlineData("encryption")]
    public async Task Backlog_BehindAStuckSubscriberIsDeliveredAgain_IsAppliedOnceAndItsMarksAreDeleted(string change)
    {
        var inbox = _application.Streams.Inbox;
        inbox.Work = (_, _) => throw new InvalidOperationException("This subscriber is stuck.");
        await Stream.SubscribeAsync(inbox.ObserverOf("stuck"));
        var numbers = Enumerable.Range(1, 70).ToList();
        await _application.Streams.PublishAsync([Key], numbers, OnceGrain.First);
        await Wait.UntilAsync(async () => (await ReadAppliedAsync()).Count == numbers.Count, "the grain has the backlog");
        await CommandAsync(PersistentStreamProviderCommand.StopAgents);
        await CleanAsync();
        Assert.Equal(numbers.Count, await Store.WalkAsync(Marks).CountAsync());

        // A restore gives each file a new revision, and so does 'doozer encrypt'. The batches come last, as the worse case.
        if (change != "restart")
        {
            foreach (var file in await Store.WalkAsync(Marks).Concat(Store.WalkAsync(Queued)).ToListAsync())
            {
                var value = ValueCodec.Create(Batches.Keys).Encode(file.Path, file.Value, false, change == "encryption");
                await Store.SetAsync(file.Path, value, file.Revision);
            }
        }

        inbox.Work = (_, _) => Task.CompletedTask;
        await CommandAsync(PersistentStreamProviderCommand.StartAgents);

        await ExpectAppliedAsync(numbers);
        Assert.Equal(numbers, Scripts.Repeated);
        await CleanAsync();
        Assert.False(await Store.WalkAsync(Marks).AnyAsync());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task LateCall_ItsBatchHasFailed_ThrowsAndTheRetryAppliesItOnce(bool failsDuringTheCommit)
    {
        var errors = new ConcurrentQueue<Exception>();
        if (failsDuringTheCommit)
        {
            Scripts.BeforeNextCommit(FailBatchAsync);
        }

        Scripts.Handler = async (grain, number, token) =>
        {
            await (failsDuringTheCommit ? Task.CompletedTask : FailBatchAsync());
            errors.Enqueue(await Assert.ThrowsAnyAsync<Exception>(() => Scripts.ApplyAsync(grain, number, token)));
        };

        await Stream.OnNextAsync(new(1));

        await Wait.UntilAsync(() => !errors.IsEmpty, "the late call has failed");
        Assert.Contains("has left the queue", Assert.Single(errors).Message);
        Assert.Empty(await ReadAppliedAsync());
        Scripts.Handler = Scripts.ApplyAsync;
        var failed = await Store.WalkAsync(Failed).SingleAsync();
        await Store.Transaction().Delete(failed.Path).Append($"{Root}/{failed.Path.Split('/')[^2]}", failed.Value).CommitAsync();
        await ExpectAppliedAsync(1);

        async Task FailBatchAsync() => await Store.CommitAsync(
            FailedFiles.CreateMove(Batches.Files, await Store.WalkAsync(Queued).SingleAsync(), record: null));
    }

    [Fact]
    public async Task Batch_RewrittenDuringItsDelivery_IsAppliedOnce()
    {
        Scripts.BeforeNextCommit(async () =>
        {
            var file = await Store.WalkAsync(Queued).SingleAsync();
            await Store.SetAsync(file.Path, ValueCodec.Create(Batches.Keys).Encrypt(file.Path, file.Value), file.Revision);
        });

        await Stream.OnNextBatchAsync([new(1), new(2)]);

        await ExpectAppliedAsync(1, 2);
    }

    [Fact]
    public async Task Event_ReaderStopsBeforeItsBatchHasMovedToFailed_IsAppliedByTheNextReader()
    {
        var attempts = 0;
        Scripts.Handler = (_, _, _) =>
            throw new InvalidOperationException($"Attempt {Interlocked.Increment(ref attempts)} fails.");
        await _application.Streams.PublishAsync([Key], [1, 2], OnceGrain.First);
        await Wait.UntilAsync(() => attempts > 0, "the first event has been tried");
        await CommandAsync(PersistentStreamProviderCommand.StopAgents);

        // The subscriber has passed the first batch, which returns afterward.
        var first = await Store.WalkAsync(Queued).FirstAsync();
        await Store.DeleteAsync(first.Path, first.Revision);
        Scripts.Handler = Scripts.ApplyAsync;
        await CommandAsync(PersistentStreamProviderCommand.StartAgents);
        await ExpectAppliedAsync(2);
        await Store.CreateAsync(first.Path, first.Value);

        await ExpectAppliedAsync(2, 1);
    }

    [Fact]
    public async Task State_CopiedToANewStoreWithItsMarks_SkipsNoEventThatGetsAnOldName()
    {
        await CommandAsync(PersistentStreamProviderCommand.StopAgents);
        await Stream.OnNextAsync(new(1));
        var batch = await Store.WalkAsync(Queued).SingleAsync();
        await Store.DeleteAsync(batch.Path, batch.Revision);
        var grain = default(GrainId);
        await _application.RunAsync<OnceGrain>(Key, each => Task.FromResult(grain = each.GrainContext.GrainId));

        // In the old store, batches with the names of the next revisions were applied. Each of their marks takes one revision.
        const int Names = 100;
        var queue = DoozerPath.Parent(batch.Path);
        var first = (await Store.RevisionAsync()).Value + Names + 1;
        var copy = Store.Transaction();
        for (var name = first; name < first + Names; name++)
        {
            var state = new StateFiles("shop", "Default").Of(grain, "state");
            copy.Set(AppliedMarks.PathOf(Batches.Files, DoozerWrite.AppendedPath(queue, new(name)), state), "01");
        }

        Assert.InRange((await copy.Append(queue, batch.Value).CommitAsync()).Revision.Value, first, first + Names - 1);
        await CommandAsync(PersistentStreamProviderCommand.StartAgents);

        await ExpectAppliedAsync(1);
    }

    [Fact]
    public async Task Deliveries_OfOneEventInterleave_OnlyOneAppliesIt()
    {
        Scripts.Handler = (grain, number, token) =>
            Task.WhenAll(Scripts.ApplyAsync(grain, number, token), Scripts.ApplyAsync(grain, number, token));

        await Stream.OnNextAsync(new(1));

        await ExpectAppliedAsync(1);
        Assert.Equal([1], Scripts.Repeated);
    }

    [Fact]
    public async Task Marks_OfADeliveredBatch_AreDeletedByTheSilo()
    {
        var start = await Store.RevisionAsync();

        await Stream.OnNextAsync(new(1));

        var changes = await Store.WatchAsync(Marks, start.Next).Take(2).ToListAsync().AsTask().WaitAsync(TestTimes.Hang);
        Assert.Equal([DoozerEventKind.Set, DoozerEventKind.Delete], changes.Select(change => change.Kind));
    }

    [Theory]
    [InlineData(typeof(NamedStateGrain))]
    [InlineData(typeof(DerivedStateGrain))]
    public async Task CommitOnce_OutsideAHandler_Throws(Type type)
    {
        foreach (var token in (StreamSequenceToken?[])[null, new EventSequenceTokenV2(1)])
        {
            await ThrowsAsync(
                () => _application.RunAsync(type, Key, grain => Scripts.ApplyAsync(grain, 1, token)), "in the event's handler");
        }
    }

    private Task<bool> CleanAsync() => new MarkCleanup(Store, Batches.Files).RunAsync(CancellationToken.None);

    private Task<object?[]> CommandAsync(PersistentStreamProviderCommand command) => _application.Streams.Cluster.ClusterClient
        .GetGrain<IManagementGrain>(0).SendControlCommandToProvider<PersistentStreamProvider>(Provider, (int)command);

    private async Task<List<int>> ReadAppliedAsync() => (await _application.ReadAsync(typeof(OnceGrain), Key)).Applied;

    private async Task ExpectAppliedAsync(params IEnumerable<int> numbers)
    {
        await _application.Streams.UntilFilesAsync(queued: 0);
        Assert.Equal(numbers, await ReadAppliedAsync());
    }
}
