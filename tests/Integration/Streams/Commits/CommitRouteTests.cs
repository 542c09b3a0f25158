using Microsoft.Extensions.DependencyInjection;
using Orleans.Doozer.Grains;
using Orleans.Doozer.Integration.Tests;
using Orleans.Runtime.Placement;
using static Orleans.Doozer.Streaming.Tests.CommitApplication;
using static Orleans.Doozer.Streaming.Tests.StreamApplication;

namespace Orleans.Doozer.Streaming.Tests;

/// <summary>Commits that need an application of their own: with access tokens, a routing silo or changing encryption.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class CommitRouteTests : IsolatedStoreTest
{
    private const string Key = "key";

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Commit_StorageHasAnAccessToken_NeedsItToCoverTheStreams(bool coversStreams)
    {
        string[] paths = coversStreams ? ["/grain/**", "/orleans-stream/**"] : ["/grain/**"];
        var limited = Store.Connect(token: await Store.CreateTokenAsync("shop", write: paths)).ConnectionString;
        await using var application = await CommitApplication.StartAsync(
            silo => silo.AddDoozerGrainStorage("far", limited).AddDoozerStreams("far", Store.ConnectionString));

        var commit = application.RunAsync<FarStateGrain>(Key, grain => grain.StepAsync("far"));

        await (coversStreams ? commit : ThrowsAsync(() => commit, "/orleans-stream"));
        await application.RunAsync<FarStateGrain>(Key, grain => grain.WriteAsync());
        int[] events = coversStreams ? [1] : [];
        await application.ExpectAsync(typeof(FarStateGrain), Key, events.Length, events, "far", "far");
    }

    [Fact]
    public async Task Commit_ProviderBeginsToEncryptWhileItIsSent_IsRepeatedWithEncryptedEvents()
    {
        await using var application =
            await CommitApplication.StartAsync(streams: streams => streams.EncryptionKeys = Batches.Keys);
        var marker = Batches.Files.EncryptionMarker;
        application.Scripts.BeforeNextCommit(
            () => application.Store.CreateAsync(marker, ValueCodec.Create(Batches.Keys).Encrypt(marker, new byte[1])));
        var start = await application.Store.RevisionAsync();

        await application.RunAsync<NamedStateGrain>(Key, grain => grain.StepAsync());

        var batch = await application.Store.WaitAsync($"{Root}/*/*", start.Next);
        Assert.True(ValueCodec.IsEncrypted(batch.Value.Span));
        await application.ExpectAsync<NamedStateGrain>(Key, 1, 1);
    }

    [Fact]
    public async Task Commit_SiloHasLostItsSettings_KeepsTheStateAndTheEventsEncrypted()
    {
        bool? encrypts = true;
        await using var application = await CommitApplication.StartAsync(
            silo => silo.Services.ConfigureAll<DoozerGrainStorageOptions>(
                storage => (storage.Encrypt, storage.EncryptionKeys) = (encrypts, Batches.Keys)),
            configure: options => options.OnDisk = true);
        await application.RunAsync<NamedStateGrain>(Key, grain => grain.StepAsync());
        encrypts = null;
        await application.Streams.Cluster.RestartNodeAsync(0);
        var roles = application.Silo.GetRequiredKeyedService<SiloSurvey>(Provider).GetRoles();
        await application.Silo.GetRequiredKeyedService<StreamEncryption>(Provider).UpdateMarkerAsync(roles, default);

        await application.RunAsync<NamedStateGrain>(Key, grain => grain.StepAsync());

        var commit = application.Scripts.Sent.Last(sent => sent.Then[0].Kind == WriteKind.Append);
        Assert.Equal([true, true], commit.Then.Select(write => ValueCodec.IsEncrypted(write.Value.Span)));
        await application.Streams.Inbox.ExpectAsync(Key, 1, 2);
        await ThrowsAsync(() => application.RunAsync<NamedStateGrain>(Key, CommitLargeStateAsync), "CompressState");

        static Task CommitLargeStateAsync(ICommitter grain) => grain.CommitAsync(_ => grain.Box.Text = new('x', 2 << 20));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task FirstCommitOfASilo_AReadOrClearIsInFlight_WritesNeither(bool clears)
    {
        var gate = Task.CompletedTask;
        await using var application = await CommitApplication.StartAsync(silo => silo.AddOutgoingGrainCallFilter(async call =>
        {
            await (call.InterfaceMethod.DeclaringType == typeof(IStoreGrain) ? gate : Task.CompletedTask);
            await call.Invoke();
        }));

        var run = application.RunAsync<TwoStatesGrain>(Key, async grain =>
        {
            var release = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            gate = release.Task;
            var state = ((StateGrain)grain).State;
            var other = clears ? state.ClearStateAsync() : state.ReadStateAsync();
            await Task.Yield();
            var commit = grain.StepAsync();
            release.SetResult();
            await Task.WhenAll(other, commit);
        });

        await ThrowsAsync(() => run, "discarded the change");
        await application.ExpectAsync<TwoStatesGrain>(Key, 0);
    }

    [Theory]
    [InlineData(typeof(NamedStateGrain))]
    [InlineData(typeof(DerivedStateGrain))]
    public async Task Migration_AfterACommit_CarriesNoChangeOfAFailedOne(Type type)
    {
        await using var application = await CommitApplication.StartAsync();
        var storage = application.Silo.GetRequiredService<ILocalSiloDetails>().SiloAddress;
        var routing = (await application.Streams.Cluster.AddRoutingSiloAsync()).SiloAddress;

        // A silo places grains on a new one only after it has learned its grain classes.
        await Wait.UntilAsync(async () => routing.Equals(await LocateAsync(NewKey(), routing)), "the new silo gets grains");
        await LocateAsync(Key, storage);

        await MigrateAsync(routing, grain => grain.StepAsync());
        await application.RunAsync(type, Key, grain => grain.StepAsync());
        await MigrateAsync(
            storage,
            grain => ThrowsAsync(() => grain.StepAsync(item: new EventWithoutSerializer()), nameof(EventWithoutSerializer)));
        await application.RunAsync(type, Key, grain => grain.StepAsync());

        Assert.Equal(3, (await application.ReadAsync(type, Key)).Value);
        await application.Streams.Inbox.ExpectAsync(Key, 1, 2, 3);

        async Task<SiloAddress?> LocateAsync(string key, SiloAddress hint)
        {
            SiloAddress? silo = null;
            RequestContext.Set(IPlacementDirector.PlacementHintKey, hint);
            await application.RunAsync(type, key, grain => Task.FromResult(silo = grain.GrainContext.Address.SiloAddress));
            return silo;
        }

        async Task MigrateAsync(SiloAddress target, Func<ICommitter, Task> script)
        {
            var deactivated = Task.CompletedTask;
            await application.RunAsync(type, Key, grain =>
            {
                deactivated = grain.GrainContext.Deactivated;
                RequestContext.Set(IPlacementDirector.PlacementHintKey, target);
                grain.MigrateOnIdle();
                RequestContext.Clear();
                return script(grain);
            });
            await deactivated.WaitAsync(TestTimes.Hang);

            // Only the migration can have put the grain there, because the hint names the other silo.
            Assert.Equal(target, await LocateAsync(Key, target.Equals(storage) ? routing : storage));
        }
    }
}
