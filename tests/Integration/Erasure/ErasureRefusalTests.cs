using Orleans.Doozer.Integration.Tests;
using static Orleans.Doozer.Streaming.Tests.ErasureApplication;

namespace Orleans.Doozer.Streaming.Tests;

/// <summary>An erasure that cannot be complete is refused before it changes anything.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class ErasureRefusalTests : IsolatedStoreTest
{
    private const string Ann = "ann-4711";
    private const string Bob = "bob-4712";

    [Theory]
    [InlineData("scheduled")]
    [InlineData("queued")]
    [InlineData("failed")]
    [InlineData("subscription")]
    [InlineData("failure record")]
    public async Task Erasure_WithoutTheFlag_IsRefusedUntilItIsSet(string obstacle)
    {
        await using var application = await ErasureApplication.StartAsync();
        await application.RegisterAsync(Ann);
        await (obstacle switch
        {
            "scheduled" => application.RunAsync(Ann, Schedule),
            "queued" => BlockAsync(),
            "failed" => application.FailAsync(Own, Ann),
            "subscription" => application.RunAsync(Ann, grain => SubscribeAsync(grain, StreamOf(grain, "news", "all"))),
            _ => LeaveRecordAsync(),
        });

        var earlier =
            await RequireRefusalAsync(application, grain => grain.EraseGrainAsync(), nameof(GrainErasureOptions.DiscardEvents));
        await application.EraseAsync(Ann, Discard());

        await RequireErasedAsync(application.Store, Ann, earlier);

        async Task BlockAsync()
        {
            var started = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            application.Commits.Scripts.Handler = (_, _, _) =>
            {
                started.TrySetResult();
                return application.Commits.Streams.Inbox.Gate.Task;
            };
            await application.Commits.Streams.StreamOf(Ann, Own).OnNextAsync(new(1));
            await started.Task.WaitAsync(TestTimes.Hang);
        }

        async Task LeaveRecordAsync()
        {
            await application.RunAsync(Ann, grain => SubscribeAsync(grain, StreamOf(grain, "news", "all")));
            await application.FailAsync("news", "all");
            await application.RunAsync(
                Ann,
                async grain => await (await StreamOf(grain, "news", "all").GetAllSubscriptionHandles())[0].UnsubscribeAsync());
        }
    }

    [Fact]
    public async Task Erasure_AnotherGrainSharesItsImplicitStream_IsRefusedUntilThatIsListed()
    {
        await using var application = await ErasureApplication.StartAsync();

        // Orleans records no subscription of a grain whose class subscribes to the namespace, so this one has another class.
        await application.Commits.RunAsync<NamedStateGrain>(Bob, grain => SubscribeAsync(grain, StreamOf(grain, Own, Ann)));
        await application.RunAsync(Ann, Schedule);

        var earlier = await RequireRefusalAsync(application, grain => grain.EraseGrainAsync(Discard()), "AddStream");
        await application.RunAsync(Ann, grain => grain.EraseGrainAsync(Discard().AddStream(StreamOf(grain, Own))));

        await RequireErasedAsync(application.Store, Ann, earlier);
    }

    [Fact]
    public async Task Erasure_ListedStreamIsNotDoozers_IsRefused()
    {
        await using var application = await ErasureApplication.StartAsync(silo => silo.AddMemoryStreams("memory"));
        await application.RegisterAsync(Ann);

        await RequireRefusalAsync(
            application, grain => grain.EraseGrainAsync(Discard().AddStream(StreamOf(grain, Orders, provider: "memory"))),
            "memory");
    }

    [Fact]
    public async Task Erasure_SiloLacksTheKeyOfABatch_IsRefusedButIgnoresADamagedOne()
    {
        await using var application = await ErasureApplication.StartAsync();
        await application.RegisterAsync(Ann);
        var directory = DelayedBatches.DirectoryOf(StreamApplication.Root, 0, DateTimeOffset.UtcNow + Later);
        var secret = $"{directory}/0000000000000001";
        await application.Store.CreateAsync(secret, ValueCodec.Create(Batches.Keys).Encrypt(secret, new byte[1]));
        await application.Store.CreateAsync($"{directory}/0000000000000002", "damaged");

        var earlier = await RequireRefusalAsync(application, grain => grain.EraseGrainAsync(Discard()), secret);
        await application.Store.DeleteAsync(secret, Revision.Clobber);
        await application.EraseAsync(Ann);

        await RequireErasedAsync(application.Store, Ann, earlier);
    }

    [Fact]
    public async Task Erasure_TokenOfOneStorageMayNotPurge_IsRefused()
    {
        var limited = Store.Connect(token: await Store.CreateTokenAsync("shop", write: ["/grain/**"])).ConnectionString;
        await using var application = await ErasureApplication.StartAsync(
            silo => silo.AddDoozerGrainStorage("far", limited));
        await application.RegisterAsync(Ann);

        await RequireRefusalAsync(application, grain => grain.EraseGrainAsync(), ControlPaths.PurgedVersions);
    }

    private static Task Schedule(ICommitter grain) =>
        grain.CommitAsync(commit => commit.Publish(StreamOf(grain, Own), new(1), Later));

    /// <summary>Requires that the files, their history and the activation are as before, and returns those files.</summary>
    private static async Task<List<DoozerEntry>> RequireRefusalAsync(
        ErasureApplication application, Func<ICommitter, Task> erase, string text)
    {
        var earlier = await FindAsync(application.Store, Ann);
        await application.RunAsync(Ann, async grain =>
        {
            await CommitApplication.ThrowsAsync(() => erase(grain), text);
            var later = await FindAsync(application.Store, Ann);
            Assert.Empty(earlier.Select(file => file.Revision).Except(later.Select(file => file.Revision)));
            await grain.WriteAsync();
        });
        foreach (var file in earlier)
        {
            Assert.NotNull(await application.Store.GetAsync(file.Path, DoozerRead.At(file.Revision)));
        }

        return earlier;
    }
}
