using Microsoft.Extensions.DependencyInjection;
using Orleans.Doozer.Integration.Tests;
using Orleans.Doozer.Streaming.Tests;
using Orleans.Runtime.Placement;
using static Orleans.Doozer.Streaming.Tests.CommitApplication;

namespace Orleans.Doozer.Views.Tests;

/// <summary>An application in which each grain class has a unique text, and one grain of each has <see cref="Taken"/>.</summary>
public sealed class RefusalFixture : IAsyncLifetime
{
    public const string Taken = "taken";
    public const string Unexpected = "unexpected";

    internal CommitApplication Application { get; private set; } = null!;

    public async Task InitializeAsync()
    {
        Application = await StartAsync(silo => silo
            .AddUniqueKey<NamedStateGrain, Box>("text", TextOf)
            .AddUniqueKey<InheritedBoxGrain, Box>("text", TextOf)
            .AddUniqueKey<ReentrantBoxGrain, Box>("text", TextOf)
            .AddUniqueKey<CachingBoxGrain, Box>("text", TextOf)
            .AddUniqueKey<PreparedGrain, Box>("text", TextOf)
            .AddUniqueKey<HandleGrain, Box>("text", TextOf));
        Type[] types =
        [
            typeof(NamedStateGrain), typeof(InheritedBoxGrain), typeof(ReentrantBoxGrain), typeof(CachingBoxGrain),
            typeof(HandleGrain),
        ];
        await Task.WhenAll(types.Select(type => Application.RunAsync(type, Taken, grain =>
        {
            grain.Box.Text = Taken;
            return grain.WriteAsync();
        })));
    }

    public async Task DisposeAsync() => await Application.DisposeAsync();

    private static string? TextOf(Box box) => box.Text == Unexpected ? throw new FormatException(Unexpected) : box.Text;
}

/// <summary>A refused write fails alone, and its changes end with its call.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class RefusalTests(RefusalFixture fixture) : IClassFixture<RefusalFixture>
{
    private const string Taken = RefusalFixture.Taken;

    private readonly CommitApplication _application = fixture.Application;
    private readonly string _key = NewKey();

    public static IEnumerable<object[]> Refusals =>
        from type in new[] { typeof(NamedStateGrain), typeof(InheritedBoxGrain) }
        from refusal in new[] { "key", "function", "serializer", "commit", "callback" }
        from isCaught in new[] { false, true }
        select new object[] { type, refusal, isCaught };

    [Theory]
    [MemberData(nameof(Refusals))]
    public async Task WaitingCalls_FiveAreRefused_AreAllServedByOneActivationWithTheStoredState(
        Type type, string refusal, bool isCaught)
    {
        var calls = new List<Task<Exception?>>();
        var seen = new List<(ActivationId, string?, int)>();
        ActivationId first = default;
        await _application.RunAsync(type, _key, async grain =>
        {
            first = grain.GrainContext.ActivationId;
            await SaveAsync(grain, _key);
            calls.AddRange(Enumerable.Range(0, 5).Select(
                _ => Task.Run(() => Record.ExceptionAsync(() => _application.RunAsync(type, _key, RefuseAsync)))));
            await Wait.UntilAsync(() => CountWaitingCalls(grain.GrainContext) == 5, "the calls wait");
        });

        var errors = await Task.WhenAll(calls);
        await _application.RunAsync(type, _key, grain => grain.StepAsync());

        Assert.Equal(Enumerable.Repeat((first, (string?)_key, 0), 5), seen);
        Assert.All(errors, error => Assert.Equal(isCaught, error is null));
        Assert.Equal(_key, (await _application.ReadAsync(type, _key)).Text);
        await _application.ExpectAsync(type, _key, 1, [1]);

        async Task RefuseAsync(ICommitter grain)
        {
            seen.Add((grain.GrainContext.ActivationId, grain.Box.Text, grain.Box.Value));
            grain.Box.Text = refusal switch
            {
                "function" => RefusalFixture.Unexpected,
                "serializer" => Box.Unserializable,
                _ => Taken,
            };
            var write = refusal switch
            {
                "commit" => grain.StepAsync(),
                "callback" => grain.CommitAsync(_ => throw new ArgumentException($"{++grain.Box.Value} is not valid")),
                _ => grain.WriteAsync(),
            };
            await (isCaught ? Assert.ThrowsAnyAsync<Exception>(() => write) : write);
        }
    }

    [Fact]
    public async Task Write_IsCorrectedInTheSameCall_KeepsTheOtherChangesAndLaterOnes()
    {
        await _application.RunAsync<NamedStateGrain>(_key, async grain =>
        {
            grain.Box.Value = 7;
            await RequireRefusalAsync(grain);
            await SaveAsync(grain, _key);
            grain.Box.Value++;
        });

        Assert.Equal(7, (await _application.ReadAsync(typeof(NamedStateGrain), _key)).Value);
        Assert.Equal(8, await ObserveAsync<NamedStateGrain, int>(_key, grain => grain.Box.Value));
    }

    [Fact]
    public async Task Commit_IsRepeatedAfterARead_PublishesOnlyTheSecondEvent()
    {
        await _application.RunAsync<NamedStateGrain>(_key, async grain =>
        {
            grain.Box.Text = Taken;
            await Assert.ThrowsAsync<DuplicateKeyException>(() => grain.StepAsync(item: new Numbered(9)));
            await ((StateGrain)grain).State.ReadStateAsync();
            await grain.StepAsync();
        });

        await _application.ExpectAsync<NamedStateGrain>(_key, 1, 1);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Activation_IsRefusedThreeTimes_ServesItsCallsWithTheStoredState(bool findsAText)
    {
        var key = $"{Taken},{Taken},{Taken}" + (findsAText ? $",{_key}" : "");

        var texts = await Task.WhenAll(
            Enumerable.Range(0, 8).Select(_ => ObserveAsync<HandleGrain, string?>(key, grain => grain.Box.Text)));

        Assert.All(texts, text => Assert.Equal(findsAText ? _key : null, text));
    }

    [Fact]
    public async Task Activation_IsRefusedAndHasASecondState_ServesItsFirstCallWithBothStoredStates() => Assert.Equal(
        (null, 0),
        await ObserveAsync<RefusedPairGrain, (string?, int)>(_key, grain => (grain.Box.Text, ((RefusedPairGrain)grain).OtherValue)));

    [Fact]
    public async Task InterleavedCall_HasChangedTheState_KeepsItsChangeAndTheGrainIsDeactivated()
    {
        var hasChanged = new TaskCompletionSource<Task>();
        var mayWrite = new TaskCompletionSource();
        var other = _application.RunAsync<ReentrantBoxGrain>(_key, async grain =>
        {
            grain.Box.Value = 5;
            hasChanged.SetResult(grain.GrainContext.Deactivated);
            await mayWrite.Task;
            await SaveAsync(grain, _key);
        });
        var deactivated = await hasChanged.Task;

        await _application.RunAsync<ReentrantBoxGrain>(_key, RequireRefusalAsync);
        mayWrite.SetResult();

        await Task.WhenAll(other, deactivated).WaitAsync(TestTimes.Hang);
        Assert.Equal(5, (await _application.ReadAsync(typeof(ReentrantBoxGrain), _key)).Value);
    }

    [Fact]
    public async Task LaterWrite_ThroughAFieldThatRefersToTheState_IsStored()
    {
        await _application.RunAsync<CachingBoxGrain>(_key, RequireRefusalAsync);

        await _application.RunAsync<CachingBoxGrain>(_key, grain =>
        {
            ((CachingBoxGrain)grain).Applied.Add(1);
            return grain.WriteAsync();
        });

        var stored = await _application.ReadAsync(typeof(CachingBoxGrain), _key);
        Assert.Equal([1], stored.Applied);
        Assert.Null(stored.Text);
    }

    [Theory]
    [InlineData("nothing", 0, true)]
    [InlineData("fills,writes", 500, true)]
    [InlineData("fills", 500, false)]
    [InlineData("delegate", 0, false)]
    [InlineData("timer", 0, false)]
    public async Task Refusal_ActivationHasBuiltOnTheState_KeepsTheActivationOnlyIfNothingIsLost(string steps, int value, bool stays)
    {
        var key = $"{steps},{_key}";
        var first = await ObserveAsync<PreparedGrain, ActivationId>(key, grain => grain.GrainContext.ActivationId);

        await Assert.ThrowsAsync<OrleansException>(
            () => _application.RunAsync<PreparedGrain>(key, grain => SaveAsync(grain, RefusalFixture.Unexpected)));

        var after = await ObserveAsync<PreparedGrain, (bool, int, string?)>(
            key, grain => (grain.GrainContext.ActivationId == first, grain.Box.Value, grain.Box.Text));
        Assert.Equal((stays, value, null), after);
    }

    [Fact]
    public async Task Activation_IsRefusedAndRefersToItsState_ServesTheCallThatRepairsIt()
    {
        var key = $"is refused,delegate,{_key}";

        await _application.RunAsync<PreparedGrain>(key, grain => SaveAsync(grain, _key));

        Assert.Equal(_key, (await _application.ReadAsync(typeof(PreparedGrain), key)).Text);
    }

    [Theory]
    [InlineData(typeof(TwoStatesGrain))]
    [InlineData(typeof(DelegatingGrain))]
    public async Task RefusedCall_HasChangedASecondState_NoLaterCallSeesThatChange(Type type)
    {
        await Assert.ThrowsAsync<OrleansException>(() => _application.RunAsync(type, _key, grain =>
        {
            OtherOf(grain).Value = 1;
            return SaveAsync(grain, Box.Unserializable);
        }));

        var value = -1;
        await _application.RunAsync(type, _key, grain => Task.FromResult(value = OtherOf(grain).Value));
        Assert.Equal(0, value);

        static Box OtherOf(ICommitter grain) =>
            grain is TwoStatesGrain direct ? direct.Other.State : ((DelegatingGrain)grain).Others[0].State;
    }

    [Fact]
    public async Task Write_FollowsAnUnserializableOneOnASiloWithoutViewsOrStreams_Succeeds()
    {
        await using var cluster = await TestCluster.StartAsync(
            nodes: 1, options => options.ConfigureSilo = silo => silo.AddDoozerGrainStorageAsDefault());
        var grain = cluster.Node(0).Silo.ServiceProvider.GetRequiredService<IGrainFactory>().GetGrain<IUnguardedGrain>(_key);
        await Assert.ThrowsAsync<OrleansException>(() => grain.SaveAsync(Box.Unserializable));

        await grain.SaveAsync(text: null);
    }

    [Theory]
    [InlineData("the write is not awaited")]
    [InlineData("the stored state cannot be read")]
    public async Task Refusal_CannotBeUndoneInPlace_DeactivatesTheGrain(string cause)
    {
        var deactivated = Task.CompletedTask;
        var path = _application.Silo.PathOf(_key);

        await _application.RunAsync<NamedStateGrain>(_key, async grain =>
        {
            deactivated = grain.GrainContext.Deactivated;
            var refusal = RequireRefusalAsync(grain);
            if (cause == "the stored state cannot be read")
            {
                await refusal;
                await _application.Store.CreateAsync(path, "{ not JSON");
            }
        });

        await deactivated.WaitAsync(TestTimes.Hang);
        await _application.Store.Transaction().Delete(path).CommitAsync();
    }

    /// <summary>A stopping silo migrates its busy grains in the same way.</summary>
    [Theory]
    [InlineData(typeof(NamedStateGrain))]
    [InlineData(typeof(InheritedBoxGrain))]
    [InlineData(typeof(CachingBoxGrain))]
    public async Task Migration_FollowsARefusal_CarriesNoRefusedValue(Type type)
    {
        var other = new RefusalFixture();
        await other.InitializeAsync();
        await using var application = other.Application;
        var storage = application.Silo.GetRequiredService<ILocalSiloDetails>().SiloAddress;
        var routing = (await application.Streams.Cluster.AddRoutingSiloAsync()).SiloAddress;
        await Wait.UntilAsync(async () => routing.Equals((await LocateAsync(NewKey(), routing)).Silo), "the new silo gets grains");
        await LocateAsync(_key, storage);
        var deactivated = Task.CompletedTask;

        await application.RunAsync(type, _key, async grain =>
        {
            await SaveAsync(grain, _key);
            deactivated = grain.GrainContext.Deactivated;
            RequestContext.Set(IPlacementDirector.PlacementHintKey, routing);
            grain.MigrateOnIdle();
            RequestContext.Clear();
            await RequireRefusalAsync(grain);
        });
        await deactivated.WaitAsync(TestTimes.Hang);

        Assert.Equal((routing, _key), await LocateAsync(_key, storage));

        async Task<(SiloAddress? Silo, string? Text)> LocateAsync(string key, SiloAddress hint)
        {
            (SiloAddress?, string?) found = default;
            RequestContext.Set(IPlacementDirector.PlacementHintKey, hint);
            await application.RunAsync(
                type, key, grain => Task.FromResult(found = (grain.GrainContext.Address.SiloAddress, grain.Box.Text)));
            return found;
        }
    }

    private static Task SaveAsync(ICommitter grain, string text)
    {
        grain.Box.Text = text;
        return grain.WriteAsync();
    }

    private static Task RequireRefusalAsync(ICommitter grain) =>
        Assert.ThrowsAsync<DuplicateKeyException>(() => SaveAsync(grain, Taken));

    private async Task<T> ObserveAsync<TGrain, T>(string key, Func<ICommitter, T> read)
    {
        T result = default!;
        await _application.RunAsync<TGrain>(key, grain => Task.FromResult(result = read(grain)));
        return result;
    }
}
