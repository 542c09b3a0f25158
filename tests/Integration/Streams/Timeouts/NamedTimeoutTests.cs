using Orleans.Doozer.Integration.Tests;
using Orleans.Streams;
using static Orleans.Doozer.Streaming.Tests.CommitApplication;

namespace Orleans.Doozer.Streaming.Tests;

/// <summary>Named timeouts and instants in grains. <see cref="TimeoutSimulationTests"/> checks them under faults.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class NamedTimeoutTests : IsolatedStoreTest
{
    private const string Key = "key";

    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    [Theory]
    [InlineData(typeof(NamedStateGrain))]
    [InlineData(typeof(DerivedStateGrain))]
    public async Task Schedule_NameIsRepeatedOrCanceled_DeliversOnlyTheLastOfEachStateAndName(Type type)
    {
        await using var application = await CommitApplication.StartAsync(silo => silo.AddDoozerStreams("other"));
        await CommitAsync(application, type, (grain, commit) =>
        {
            commit.Schedule("moved", grain.Stream("other"), new Numbered(-1), Hour);
            commit.Schedule("canceled", grain.Stream(), new Numbered(-2), Hour);
            commit.Schedule("kept", grain.Stream(), new Numbered(-3), Hour);
            commit.Schedule("kept", grain.Stream(), new Numbered(1), Hour);
            commit.Schedule("never", grain.Stream(), new Numbered(-4), Hour);
            commit.Cancel("never");
        });

        await CommitAsync(application, type, (grain, commit) =>
        {
            commit.Cancel("moved");
            commit.Schedule("moved", grain.Stream(), new Numbered(2), 2 * Hour);
            commit.Cancel("canceled");
            commit.Cancel("unknown");
        });
        await CommitAsync(application, typeof(TwoStatesGrain), (_, commit) => commit.Cancel("kept"));

        Assert.Equal([1], await DrainAsync(application, Hour));
        Assert.Equal([1, 2], await DrainAsync(application, Hour));
    }

    [Fact]
    public async Task Publish_ForOneInstant_KeepsTheOrderOfCommitsAndCalls()
    {
        await using var application = await CommitApplication.StartAsync();
        var due = DateTimeOffset.UtcNow + Hour;

        await CommitAsync(application, typeof(NamedStateGrain), (grain, commit) =>
        {
            for (var number = 0; number < 150; number++)
            {
                commit.Publish(grain.Stream(), new Numbered(number), due);
            }

            commit.Schedule("between", grain.Stream(), new Numbered(150), due);
            commit.Publish(grain.Stream(), new Numbered(151), due.ToOffset(Hour));
            commit.Publish(grain.Stream(), new Numbered(-1), DateTimeOffset.MinValue);
        });
        foreach (var number in Enumerable.Range(152, 20))
        {
            await CommitAsync(
                application, typeof(NamedStateGrain), (grain, commit) => commit.Publish(grain.Stream(), new Numbered(number), due));
        }

        Assert.Equal([-1], await DrainAsync(application, Hour / 2));
        Assert.Equal(Enumerable.Range(-1, 173), await DrainAsync(application, Hour));
    }

    [Fact]
    public async Task Clear_InAFullStoreWithoutTheStreamsKey_CancelsOnlyTheNamedTimeouts()
    {
        const int StoreBytes = 1_000_000;
        await using var application = await CommitApplication.StartAsync(
            streams: streams => (streams.Encrypt, streams.EncryptionKeys) = (true, Batches.Keys),
            configure: options => options.ConfigureNode = (_, node) => node.MaxStoreBytes = StoreBytes);
        await CommitAsync(application, typeof(NamedStateGrain), (grain, commit) =>
        {
            commit.Publish(grain.Stream(), new Numbered(1), Hour);
            commit.Schedule("expiry", grain.Stream(), new Numbered(-1), Hour);
        });
        var pointer = await application.Store.WalkAsync(TimeoutPointer.GlobOf(Batches.Files)).SingleAsync();
        await application.Store.CreateAsync("/data", new byte[StoreBytes]);

        // No activation has to know the timeouts.
        await Views.Tests.ViewApplication.WriteAsync(application.Silo, Key, box: null);

        Assert.True(ValueCodec.IsEncrypted(pointer.Value.Span));
        Assert.Null(await application.Store.GetAsync(pointer.Path));
        Assert.Equal([1], await DrainAsync(application, Hour));
    }

    [Fact]
    public async Task Schedule_DelayedEventsHaveTheirRoom_CanMoveATimeoutAndAddOneAfterAClear()
    {
        await using var application = await CommitApplication.StartAsync(
            configure: options => options.ConfigureNode = (_, node) => node.MaxStoreBytes = 1_000_000);
        await ScheduleAsync("first");
        await ThrowsAsync(() => ScheduleAsync("second"), "no room");

        await ScheduleAsync("first");
        await application.RunAsync<NamedStateGrain>("first", grain => ((StateGrain)grain).State.ClearStateAsync());

        await ScheduleAsync("second");

        Task ScheduleAsync(string key) => application.RunAsync<NamedStateGrain>(key, grain => grain.CommitAsync(
            commit => commit.Schedule("expiry", grain.Stream(), new Numbered(1) { Body = new byte[125_000] }, Hour)));
    }

    [Fact]
    public async Task Schedule_StateHasSixteenTimeouts_IsRefusedUntilOneIsDelivered()
    {
        await using var application = await CommitApplication.StartAsync();
        await ScheduleAsync([.. Enumerable.Range(1, TimeoutPointer.MaxPerState)]);

        await ThrowsAsync(() => ScheduleAsync(17), "limit is 16");
        await ScheduleAsync(16);
        Assert.Equal([1], await DrainAsync(application, Hour));
        await ScheduleAsync(17);

        Task ScheduleAsync(params int[] hours) => CommitAsync(application, typeof(NamedStateGrain), (grain, commit) =>
            Array.ForEach(hours, hour => commit.Schedule($"{hour}", grain.Stream(), new Numbered(hour), hour * Hour)));
    }

    [Fact]
    public async Task Clear_TokenCoversOnlyTheStates_Succeeds()
    {
        var limited = Store.Connect(token: await Store.CreateTokenAsync("shop", write: ["/grain/**"])).ConnectionString;
        await using var application = await CommitApplication.StartAsync(
            silo => silo.AddDoozerGrainStorage("far", limited).AddDoozerStreams("far", Store.ConnectionString));

        await application.RunAsync<FarStateGrain>(Key, async grain =>
        {
            grain.Box.Value++;
            await grain.WriteAsync();
            await ((StateGrain)grain).State.ClearStateAsync();
        });

        Assert.Equal(0, (await application.ReadAsync(typeof(FarStateGrain), Key, "far")).Value);
    }

    [Fact]
    public async Task Event_NewStateCannotBeSerializedBeforeItsChange_CreatesIt()
    {
        await using var application = await CommitApplication.StartAsync();
        application.Scripts.Handler = (grain, _, token) =>
        {
            grain.Box.Text = Box.Unserializable;
            return grain.CommitOnceAsync(token, _ => grain.Box.Text = "valid");
        };

        await application.Streams.StreamOf(Key, OnceGrain.First).OnNextAsync(new(0));

        await DrainAsync(application, TimeSpan.Zero);
        Assert.Equal("valid", (await application.ReadAsync(typeof(OnceGrain), Key)).Text);
    }

    [Fact]
    public async Task Event_NewStateCannotBeSerializedAndIsNotChanged_IsAppliedWithoutIt()
    {
        await using var application = await CommitApplication.StartAsync();
        var applied = new TaskCompletionSource<Task<bool>>();
        application.Scripts.Handler = (grain, _, token) =>
        {
            grain.Box.Text = Box.Unserializable;
            applied.TrySetResult(grain.CommitOnceAsync(token, _ => { }));
            return applied.Task.Unwrap();
        };

        await application.Streams.StreamOf(Key, OnceGrain.First).OnNextAsync(new(0));

        Assert.True(await applied.Task.Unwrap().WaitAsync(TestTimes.Hang));
        Assert.Empty(await application.Store.WalkAsync("/grain/shop/Default/*/*").ToListAsync());
    }

    [Theory]
    [InlineData("publishes", false, false)]
    [InlineData("publishes", true, false)]
    [InlineData("changes", true, true)]
    [InlineData("assigns", false, true)]
    [InlineData("schedules", true, true)]
    public async Task Event_StateDoesNotExist_CreatesItOnlyIfTheHandlerChangesIt(string handler, bool wasCleared, bool creates)
    {
        await using var application = await CommitApplication.StartAsync();
        application.Scripts.Handler = async (grain, _, token) =>
        {
            Assert.True(await grain.CommitOnceAsync(token, commit => Handle((StateGrain)grain, commit)));
            Assert.True(await RepeatAsync());
            Assert.False(await RepeatAsync());

            Task<bool> RepeatAsync() => grain.CommitOnceAsync(token, "again", _ => { });
        };
        if (wasCleared)
        {
            await application.RunAsync<OnceGrain>(Key, async grain =>
            {
                await grain.WriteAsync();
                await ((StateGrain)grain).State.ClearStateAsync();
            });
        }

        await application.Streams.StreamOf(Key, OnceGrain.First).OnNextAsync(new(0));

        Assert.Equal([1], await DrainAsync(application, TimeSpan.Zero));
        var states = application.Store.WalkAsync("/grain/shop/Default/*/*");
        Assert.Equal(creates, await states.AnyAsync(file => !OrleansFiles.IsCleared(file.Path, file.Value.Span)));

        void Handle(StateGrain grain, StateCommit commit)
        {
            IAsyncStream<object> stream = ((ICommitter)grain).Stream();
            commit.Publish(stream, new Numbered(1));
            switch (handler)
            {
                case "changes":
                    grain.Box.Applied.Add(1);
                    break;
                case "assigns":
                    grain.State.State = new();
                    break;
                case "schedules":
                    commit.Schedule("later", stream, new Numbered(2), Hour);
                    break;
            }
        }
    }

    [Fact]
    public async Task Event_StateIsCreatedElsewhereWhileItsHandlerCommits_IsAppliedToThatState()
    {
        await using var application = await CommitApplication.StartAsync();
        application.Scripts.Handler = (grain, number, token) => grain.CommitOnceAsync(token, _ =>
        {
            if (grain.Box.Value > 0)
            {
                grain.Box.Applied.Add(number);
            }
        });
        await application.RunAsync<OnceGrain>(Key, _ => Task.CompletedTask);
        var isCreated = false;
        application.Scripts.BeforeEachTransaction = async transaction =>
        {
            if (!isCreated && transaction.Then.Any(write => StreamFiles.FindMarkedBatch(write.Path) is not null))
            {
                isCreated = true;
                await application.Store.CreateAsync($"/grain/shop/Default/once%2F{Key}/state", """{"Value":1}""");
            }
        };

        await application.Streams.StreamOf(Key, OnceGrain.First).OnNextAsync(new(7));

        await DrainAsync(application, TimeSpan.Zero);
        Assert.Equal([7], (await application.ReadAsync(typeof(OnceGrain), Key)).Applied);
    }

    private static Task CommitAsync(CommitApplication application, Type type, Action<ICommitter, StateCommit> change) =>
        application.RunAsync(type, Key, grain => grain.CommitAsync(commit => change(grain, commit)));

    /// <summary>Advances the clock, waits for the events that are due, and returns all deliveries so far.</summary>
    private static async Task<List<int>> DrainAsync(CommitApplication application, TimeSpan time)
    {
        await application.Streams.Cluster.DefaultStore.AdvanceTimeAsync(time);
        await application.Streams.Cluster.DefaultStore.WaitForStreamsAsync();
        return [.. application.Streams.Inbox.Deliveries.Select(delivery => delivery.Number)];
    }
}
