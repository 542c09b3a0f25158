using System.Collections.Concurrent;
using System.Threading.RateLimiting;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Core;
using Orleans.Storage;
using Orleans.Streams;
using static Orleans.Doozer.Streaming.Tests.CommitApplication;

namespace Orleans.Doozer.Streaming.Tests;

/// <summary>A commit writes a state and its events, or neither.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class CommitTests(CommitFixture fixture) : IClassFixture<CommitFixture>
{
    private const string Events = StreamApplication.Provider;

    private readonly CommitApplication _application = fixture.Application;
    private readonly string _key = NewKey();

    private Scripts Scripts => _application.Scripts;

    [Theory]
    [InlineData(typeof(NamedStateGrain), "Default", Events)]
    [InlineData(typeof(UnnamedStateGrain), "Default", Events)]
    [InlineData(typeof(FactoryStateGrain), "Default", Events)]
    [InlineData(typeof(DerivedStateGrain), "Default", Events)]
    [InlineData(typeof(SecondStoreGrain), "second", "second")]
    [InlineData(typeof(FarStateGrain), "far", "far")]
    public async Task Commit_StateAndStreamShareAStore_WritesBoth(Type type, string storage, string provider)
    {
        await _application.RunAsync(type, _key, async grain =>
        {
            await grain.StepAsync(provider);
            await grain.WriteAsync();
            await grain.StepAsync(provider);
        });

        await _application.ExpectAsync(type, _key, 2, [1, 2], storage, provider);
    }

    [Theory]
    [InlineData(typeof(MemoryStateGrain), "memory", Events, "MemoryGrainStorage. Use a Doozer grain storage")]
    [InlineData(typeof(MemoryDerivedGrain), "memory", Events, "MemoryGrainStorage. Use a Doozer grain storage")]
    [InlineData(typeof(DecoratedStateGrain), "decorated", Events, "without a decorator")]
    [InlineData(typeof(UnknownStateGrain), "Default", Events, "[PersistentState]")]
    [InlineData(typeof(SecondStoreGrain), "second", Events, "the same cluster and Store")]
    [InlineData(typeof(FarStateGrain), "far", Events, "the same cluster and Store")]
    [InlineData(typeof(NamedStateGrain), "Default", "memory", "AddDoozerStreams")]
    [InlineData(typeof(SkippingDerivedGrain), "Default", Events, "await the base method")]
    public Task Commit_AnotherStorageStoreOrProvider_WritesNeitherAndNamesTheRemedy(
        Type type, string storage, string provider, string remedy) =>
        RequireRejectionAsync(type, grain => grain.StepAsync(provider), remedy, storage);

    [Fact]
    public Task Commit_StreamOfAnotherClusterWithTheSameProviderName_WritesNeither()
    {
        var foreign = fixture.Far.ClusterClient.GetStreamProvider(Events).GetStream<object>(StreamApplication.Implicit, _key);
        return RequireRejectionAsync(
            typeof(NamedStateGrain),
            grain => grain.CommitAsync(commit => commit.Publish(foreign, new Numbered(++grain.Box.Value))),
            "another cluster");
    }

    [Theory]
    [InlineData("event without a serializer", nameof(EventWithoutSerializer))]
    [InlineData("state without JSON", "cannot be serialized")]
    [InlineData("large batch", "limit is 1 MiB")]
    [InlineData("large state and batch", "and its events were not written")]
    [InlineData("too many streams", "limit is 120")]
    [InlineData("concurrent read", "discarded the change")]
    [InlineData("null event", "null")]
    [InlineData("plain publication", "commit.Publish")]
    [InlineData("callback throws", "no stock")]
    public Task Commit_CannotBeWritten_WritesNeither(string fault, string error) => RequireRejectionAsync(
        typeof(TwoStatesGrain),
        grain => fault switch
        {
            "event without a serializer" => grain.StepAsync(item: new EventWithoutSerializer()),
            "state without JSON" => StepWithTextAsync(grain, Box.Unserializable),
            "large batch" => grain.StepAsync(item: EventOf(1 << 20)),
            "large state and batch" => StepWithTextAsync(grain, Random.Shared.GetHexString(900_000), EventOf(700_000)),
            "too many streams" => PublishToStreamsAsync(grain, EventsPart.MaxBatches + 1),
            "concurrent read" => Task.WhenAll(((StateGrain)grain).State.ReadStateAsync(), grain.StepAsync()),
            "null event" => grain.CommitAsync(commit => commit.Publish(grain.Stream(), null!)),
            "plain publication" => grain.CommitAsync(commit =>
            {
                grain.Stream().OnNextAsync(new Numbered(++grain.Box.Value)).Ignore();
            }),
            _ => grain.CommitAsync(_ => throw new InvalidOperationException($"no stock for {++grain.Box.Value}")),
        },
        error);

    [Fact]
    public async Task Commit_MostStreamsAndANameRecord_FitsIntoOneTransaction()
    {
        var key = _key + new string('k', 400);

        await _application.RunAsync<NamedStateGrain>(key, grain => PublishToStreamsAsync(grain, EventsPart.MaxBatches));

        Assert.Contains(Scripts.Sent, sent => sent.Then.Length == EventsPart.MaxBatches + 2);
        await _application.ExpectAsync<NamedStateGrain>(key, 1, 0);
    }

    [Fact]
    public async Task Commit_EtagConflict_PublishesNothingAndTheNextActivationContinues()
    {
        await _application.RunAsync<NamedStateGrain>(_key, grain => grain.StepAsync());
        var file = await FindStateAsync();
        await _application.Store.SetAsync(file.Path, file.Value, Revision.Clobber);

        await Assert.ThrowsAsync<InconsistentStateException>(
            () => _application.RunAsync<NamedStateGrain>(_key, grain => grain.StepAsync()));
        await _application.RunAsync<NamedStateGrain>(_key, grain => grain.StepAsync());

        await _application.ExpectAsync<NamedStateGrain>(_key, 2, 1, 2);
    }

    [Fact]
    public async Task Commit_AfterAClear_WritesBoth()
    {
        await _application.RunAsync<NamedStateGrain>(_key, async grain =>
        {
            await grain.StepAsync();
            await ((StateGrain)grain).State.ClearStateAsync();
            await grain.StepAsync();
        });

        await _application.ExpectAsync<NamedStateGrain>(_key, 1, 1, 1);
    }

    [Fact]
    public async Task PlainWrite_AfterAFailedCommit_IsRejected()
    {
        await _application.RunAsync<NamedStateGrain>(_key, async grain =>
        {
            await FailAsync(grain);
            await ThrowsAsync(grain.WriteAsync, "failed commit");
        });
        await _application.RunAsync<NamedStateGrain>(_key, grain => grain.StepAsync());

        await _application.ExpectAsync<NamedStateGrain>(_key, 1, 1);
    }

    [Fact]
    public async Task WaitingCall_CommitBeforeItFails_SeesTheStoredState()
    {
        var waiting = Task.CompletedTask;

        await _application.RunAsync<DerivedStateGrain>(_key, async grain =>
        {
            waiting = Task.Run(() => _application.RunAsync<DerivedStateGrain>(_key, next => next.StepAsync()));
            await Wait.UntilAsync(() => CountWaitingCalls(grain.GrainContext) > 0, "the second call waits");
            await FailAsync(grain);
        });
        await waiting;

        await _application.ExpectAsync<DerivedStateGrain>(_key, 1, 1);
    }

    [Fact]
    public async Task Commit_ReplyIsLost_AppliesBothOnce()
    {
        Scripts.AfterNextCommit(() => throw new TimeoutException("The reply was lost."));

        await _application.RunAsync<NamedStateGrain>(_key, grain => grain.StepAsync());

        Assert.Equal(2, ListOwnTransactions().Count);
        await _application.ExpectAsync<NamedStateGrain>(_key, 1, 1);
    }

    [Fact]
    public async Task Commit_BehindQueuedWrites_TravelsWithTheFirstWriteOfItsOwnState()
    {
        using var cancellation = new CancellationTokenSource();

        // Orleans does not merge a write that can be canceled.
        await _application.RunAsync<TwoStatesGrain>(_key, grain => Task.WhenAll(
            ((TwoStatesGrain)grain).Other.WriteStateAsync(),
            ((IStorage)((TwoStatesGrain)grain).State).WriteStateAsync(cancellation.Token),
            grain.StepAsync()));

        var changes = ListOwnTransactions().ToLookup(sent => sent.Then[^1].Path.Split('/')[^1], sent => sent.Then.Length);
        Assert.Equal([1], changes["other"]);
        Assert.Equal([2, 1], changes["state"]);
        await _application.ExpectAsync<TwoStatesGrain>(_key, 1, 1);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Commits_MoreAtOnceThanATransactionHolds_AllSucceedInOrder(bool isOneTurn)
    {
        var numbers = Enumerable.Range(1, 2 * EventsPart.MaxBatches).ToList();

        if (isOneTurn)
        {
            await _application.RunAsync<TwoStatesGrain>(_key, grain => Task.WhenAll(numbers.Select(_ => grain.StepAsync())));
        }
        else
        {
            await Task.WhenAll(numbers.Select(_ => _application.RunAsync<TwoStatesGrain>(_key, grain => grain.StepAsync())));
        }

        await _application.ExpectAsync<TwoStatesGrain>(_key, numbers.Count, numbers);
    }

    [Fact]
    public async Task Commits_BetweenPlainPublications_KeepTheOrderAndEachRequestContext()
    {
        await _application.RunAsync<TwoStatesGrain>(_key, async grain =>
        {
            await grain.Stream().OnNextAsync(new Numbered(1));
            RequestContext.Set(Inbox.ContextKey, "x");
            var first = grain.CommitAsync(commit =>
            {
                commit.Publish(grain.Stream(), new Numbered(2));
                commit.Publish(grain.Stream(), new Numbered(3));
            });
            RequestContext.Set(Inbox.ContextKey, "y");
            await Task.WhenAll(first, grain.StepAsync(item: new Numbered(4)));
            await grain.Stream().OnNextAsync(new Numbered(5));
        });

        await _application.ExpectAsync<TwoStatesGrain>(_key, 1, 1, 2, 3, 4, 5);
        var deliveries = _application.Streams.Inbox.Deliveries.Where(each => each.Subscriber == _key);
        Assert.Equal([null, "x", "x", "y", "y", null], deliveries.Select(each => each.Context));
    }

    [Fact]
    public async Task Publish_EventChangesAfterward_DeliversItAsItWas()
    {
        var received = new ConcurrentQueue<int[]>();
        await _application.Streams.Cluster.ClusterClient.GetStreamProvider(Events).GetStream<Basket>("baskets", _key)
            .SubscribeAsync((item, _) => Task.Run(() => received.Enqueue([.. item.Lines])));

        await _application.RunAsync<NamedStateGrain>(_key, grain => grain.CommitAsync(commit =>
        {
            var stream = ((Grain)grain).GetStreamProvider(Events).GetStream<Basket>("baskets", _key);
            var basket = new Basket([1]);
            commit.Publish(stream, basket);
            basket.Lines.Add(2);
            commit.Publish(stream, basket);
            basket.Lines.Clear();
        }));

        await Wait.UntilAsync(() => received.Count >= 2, "both events have arrived");
        Assert.Equal([[1], [1, 2]], received.Take(2));
    }

    [Fact]
    public async Task Commit_CarriedByAWriteThatIsCanceled_Succeeds()
    {
        using var cancellation = new CancellationTokenSource();
        Scripts.AfterNextCommit(cancellation.CancelAsync);

        await _application.RunAsync<TwoStatesGrain>(_key, grain => CommitBehindAWriteAsync(grain, Events, cancellation.Token));

        await _application.ExpectAsync<TwoStatesGrain>(_key, 1, 1);
    }

    [Fact]
    public async Task Commit_CarriedByAWriteWithAnUnknownOutcome_ReportsThat()
    {
        using var cancellation = new CancellationTokenSource();
        fixture.Far.DefaultStore.MakeOutcomeUnknown($"/grain/**{_key}/*");
        Exception? error = null;

        await _application.RunAsync<FarStateGrain>(_key, async grain =>
            error = await Record.ExceptionAsync(() => CommitBehindAWriteAsync(grain, "far", cancellation.Token)));

        Assert.IsType<DoozerOutcomeUnknownException>(error?.InnerException);
        await _application.ExpectAsync(typeof(FarStateGrain), _key, 1, [1], "far", "far");
    }

    [Fact]
    public Task Publish_AfterTheCallback_Throws() => _application.RunAsync<NamedStateGrain>(_key, async grain =>
    {
        StateCommit? kept = null;
        await grain.CommitAsync(commit => kept = commit);

        Assert.Throws<InvalidOperationException>(() => kept!.Publish(grain.Stream(), new Numbered(1)));
    });

    [Fact]
    public async Task Commit_OneOfTwoProvidersEncrypts_EncodesTheStateAndEachBatchByItsOwnRule()
    {
        await _application.RunAsync<EncodedStateGrain>(_key, grain => grain.CommitAsync(commit =>
        {
            grain.Box.Value++;
            grain.Box.Text = new('x', 3_000_000);
            commit.Publish(grain.Stream("encoded"), new Numbered(1));
            commit.Publish(grain.Stream(suffix: "-plain"), new Numbered(1));
        }));

        var writes = ListOwnTransactions()[^1].Then;
        Assert.Equal([true, false, true], writes.Select(write => ValueCodec.IsEncrypted(write.Value.Span)));
        await _application.ExpectAsync(typeof(EncodedStateGrain), _key, 1, [1], "encoded", "encoded");
    }

    [Fact]
    public async Task Commit_InFlight_OccupiesThePublishersWindow()
    {
        var publisher = ((StreamAdapter)_application.Silo.GetRequiredKeyedService<IQueueAdapterFactory>(Events)).Publisher;
        Task<RateLimitLease>? room = null;
        var hadToWait = false;
        Scripts.AfterNextCommit(() =>
        {
            room = publisher.ReserveAsync(BatchFile.MaxBytes / 2).AsTask();
            hadToWait = !room.IsCompleted;
            return Task.CompletedTask;
        });

        await _application.RunAsync<NamedStateGrain>(_key, grain => grain.StepAsync(item: EventOf(700_000)));

        using var released = await room!;
        Assert.True(hadToWait);
    }

    [Fact]
    public async Task Commit_StoreIsTooFullForEvents_WritesNeitherButAPlainWriteSucceeds()
    {
        var filler = new byte[(CommitFixture.FarStoreBytes * 91 / 100) / 4];
        string[] paths = ["/fill/0", "/fill/1", "/fill/2", "/fill/3"];
        await Task.WhenAll(paths.Select(path => fixture.Far.Client.CreateAsync(path, filler)));

        await ThrowsAsync(
            () => _application.RunAsync<FarStateGrain>(_key, grain => grain.StepAsync("far")), "too full for stream events");
        await _application.RunAsync<FarStateGrain>(_key, grain => grain.WriteAsync());

        await Task.WhenAll(paths.Select(path => fixture.Far.Client.DeleteAsync(path, Revision.Clobber)));
        await _application.ExpectAsync(typeof(FarStateGrain), _key, 0, [], "far", "far");
    }

    private static Numbered EventOf(int bytes) => new(1) { Body = new byte[bytes] };

    private static Task FailAsync(ICommitter grain) =>
        ThrowsAsync(() => grain.StepAsync(item: new EventWithoutSerializer()), nameof(EventWithoutSerializer));

    // Orleans does not merge a write that can be canceled, so that write carries the commit.
    private static Task CommitBehindAWriteAsync(ICommitter grain, string provider, CancellationToken cancellationToken)
    {
        ((IStorage)((StateGrain)grain).State).WriteStateAsync(cancellationToken).Ignore();
        return grain.StepAsync(provider);
    }

    private static Task StepWithTextAsync(ICommitter grain, string text, object? item = null)
    {
        grain.Box.Text = text;
        return grain.StepAsync(item: item);
    }

    private static Task PublishToStreamsAsync(ICommitter grain, int count) => grain.CommitAsync(commit =>
    {
        grain.Box.Value++;
        commit.Publish(grain.Stream(), new Numbered(0));
        for (var index = 1; index < count; index++)
        {
            commit.Publish(grain.Stream(suffix: $"/{index}"), new Numbered(index));
        }
    });

    // A state that does not exist yet has no ETag, so both cases are tried.
    private async Task RequireRejectionAsync(Type type, Func<ICommitter, Task> script, string error, string storage = "Default")
    {
        await ThrowsAsync(() => _application.RunAsync(type, _key, script), error);
        await _application.ExpectAsync(type, _key, 0, [], storage);

        await _application.RunAsync(type, _key, grain =>
        {
            grain.Box.Value += 5;
            return grain.WriteAsync();
        });
        await Wait.UntilAsync(async () => (await _application.ReadAsync(type, _key, storage)).Value == 5, "the state is stored");
        await ThrowsAsync(() => _application.RunAsync(type, _key, script), error);
        await _application.ExpectAsync(type, _key, 5, [], storage);
    }

    private bool IsOwn(string path) => DoozerPath.IsAtOrBelow(path, OrleansFiles.States) && path.Contains(_key);

    private List<DoozerTransaction> ListOwnTransactions() => [.. Scripts.Sent.Where(sent => IsOwn(sent.Then[^1].Path))];

    private ValueTask<DoozerEntry> FindStateAsync() =>
        _application.Store.WalkAsync("/grain/**").SingleAsync(file => IsOwn(file.Path));
}
