using Microsoft.Extensions.DependencyInjection;
using Orleans.Doozer.TestingHost;
using static Orleans.Doozer.CopyProblemKind;

namespace Orleans.Doozer.Migration.Tests.Passes;

/// <summary>Tests a pass between a database in memory and a small Doozer store.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class DoozerSideTests : PassTest, IAsyncLifetime
{
    private const int MaxValueBytes = 1 << 20;
    private const string MarkerPath = "/grain/shop/Default/doozer-copy%2Fmarker/doozer-copy";

    // A mutation run creates new fixtures for each test, so the cluster is static. It runs until the process exits.
    private static readonly Lazy<Task<DoozerTestCluster>> Cluster = new(() => Task.Run(() => DoozerTestCluster.StartAsync(
        nodes: 1, options => options.ConfigureNode = (_, node) => node.MaxStoreBytes = 2 << 20)));

    private readonly EncryptionKeys _keys = EncryptionKeys.Parse(EncryptionKeys.Generate());
    private readonly MemoryMembership _membership = new();
    private DoozerTestStore _store = null!;
    private bool _compresses;
    private bool _encrypts;
    private int _fillers;

    public async Task InitializeAsync()
    {
        _store = await (await Cluster.Value).CreateStoreAsync();
        _membership.Add(SiloStatus.Dead);
    }

    public Task DisposeAsync() => _store.DisposeAsync().AsTask();

    [Fact]
    public async Task Application_MovedInAndOut_KeepsItsStatesAndDropsTheClearedOnes()
    {
        Array.ForEach(["cart/cleared", "cart/back", "order/1", $"cart/{Shop.LongKey}"], grain => Source.Put(grain));
        await In().RehearseAsync().SucceedsAsync();
        Source.Clear("cart/cleared");
        Source.Clear("cart/back");
        await In().RehearseAsync().SucceedsAsync();
        Source.Put("cart/back");

        var last = await In().FinishAsync().SucceedsAsync();
        await Out().FinishAsync().SucceedsAsync();

        Assert.Equal(Source.States, Target.States);
        Assert.Equal(["tick"], Target.Reminders.Rows.Keys);
        Assert.Equal(new CopyCounts(Written: 1, Unchanged: 2, Removed: 0), last.States["Default"]);
        Assert.Matches("compression is off, encryption is off", $"{last}");
        Assert.Matches(@"size 0\.0 of 2\.0 MiB \(0%\).*disk 0\.0 MiB\s*The last pass", $"{last}");
    }

    [Theory]
    [InlineData(true, false, 1)]
    [InlineData(false, true, 2)]
    public async Task Finish_EncodingTurnedOnAfterTheRehearsal_RewritesTheStatesThatItChangesOnce(
        bool compresses, bool encrypts, int written)
    {
        Source.Put("cart/long", new('x', 1_000));
        await In().RehearseAsync().SucceedsAsync();
        _compresses = compresses;
        _encrypts = encrypts;

        var rehearsal = await In().RehearseAsync().SucceedsAsync();
        var last = await In().FinishAsync().SucceedsAsync();

        Assert.Equal((written, 0), (rehearsal.States["Default"].Written, last.States["Default"].Written));
        var stored = await _store.Client.GetAsync("/grain/shop/Default/cart%2Flong/cart");
        Assert.DoesNotContain("xxxxxxxx", stored!.Text, StringComparison.Ordinal);
        Assert.Equal(CopyStage.Finished, await ReadStageAsync());
        Assert.Contains(compresses ? "compression is on" : "encryption is on", $"{last}", StringComparison.Ordinal);
    }

    [Fact]
    public async Task Finish_LargeStates_NamesEachAndSucceedsWithCompression()
    {
        Source.Put("cart/small", new('x', (MaxValueBytes * 3 / 4) - 1));
        Source.Put("cart/full", new('x', MaxValueBytes));
        Source.Put("cart/large", new('x', MaxValueBytes + 1));

        var plain = await In().FinishAsync().FailsAsync(StateTooLarge, "cart/large");
        _compresses = true;
        var compressed = await In().FinishAsync().SucceedsAsync();

        Assert.Equal((1, 3), (plain.ProblemCount, plain.States["Default"].Written));
        AssertWarns(plain, "cart/full");
        Assert.Empty(compressed.Warnings);
    }

    [Fact]
    public async Task Finish_StatesNearAndAboveTheLimitOfCompression_NamesEach()
    {
        Source.Put("cart/full", new('x', 16 << 20));
        Source.Put("cart/large", new('x', (16 << 20) + 1));
        _compresses = true;

        AssertWarns(await In().FinishAsync().FailsAsync(StateTooLarge, "cart/large"), "cart/full");
    }

    [Fact]
    public async Task Finish_StoreIsTooSmall_ReportsTheSizeThatItNeedsOnce()
    {
        for (var number = 0; number < 21; number++)
        {
            Source.Put($"cart/k{number}", new('x', 200_000));
        }

        Source.Reminders.Rows.Clear();

        var report = await In().FinishAsync().FailsAsync(StoreFull, "would be 4.0 of 2.0 MiB (20");

        var rejected = Source.States.Length - report.States["Default"].Written;
        Assert.Contains($"{rejected} records", Assert.Single(report.Problems).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Finish_StoreIsAlreadyFull_ReportsThatForTheMarkerAndForAReminder()
    {
        await FillStoreAsync();
        await In().FinishAsync().FailsAsync(StoreFull, "marker");
        await _store.Client.DeleteAsync("/filler/0", Revision.Clobber);
        await In().RehearseAsync().SucceedsAsync();
        Source.Reminders.Put("new");
        When("Copying reminders", () => Task.Run(FillStoreAsync).Wait());

        await In().FinishAsync().FailsAsync(StoreFull, " 1 records");
    }

    [Fact]
    public async Task WayBack_FilesOfNoDeclaredStateOrWithAShortenedName_FailUntilTheCallerNamesThem()
    {
        var grain = GrainId.Create("cart", Shop.LongKey);
        Source.Put($"{grain}");
        await In().FinishAsync().SucceedsAsync();
        await _store.Client.CreateAsync("/grain/shop/Default/gone%2Fa/old", "{}");

        // An earlier release stored only the state's own file.
        var files = _store.Client.WalkAsync("/grain/shop/Default/cart*/*");
        await foreach (var file in files.Where(file => !file.Path.EndsWith("/cart", StringComparison.Ordinal)))
        {
            await _store.Client.DeleteAsync(file.Path, Revision.Clobber);
        }

        await Out().FinishAsync().FailsAsync(UnknownKey, "'gone/old'");
        Configure = copy => copy.LeftBehind.Add("gone/old");
        await Out().FinishAsync().FailsAsync(UnknownKey, "ExtraGrains");
        Configure += copy => copy.ExtraGrains.Add(grain);
        await Out().FinishAsync().SucceedsAsync();

        Assert.Equal(Source.States, Target.States);
    }

    [Fact]
    public async Task Status_ThroughoutAMove_FollowsTheMarker()
    {
        Assert.Equal(CopyStage.NoMarker, await ReadStageAsync());
        await In().RehearseAsync().SucceedsAsync();
        Assert.Equal(CopyStage.Unfinished, await ReadStageAsync());
        await In().FinishAsync().SucceedsAsync();
        Assert.Equal(CopyStage.Finished, await ReadStageAsync());

        await _store.Client.SetAsync(MarkerPath, "{", Revision.Clobber);

        Assert.Equal(CopyStage.Unknown, await ReadStageAsync());
    }

    private async Task FillStoreAsync()
    {
        for (var bytes = MaxValueBytes; bytes > 0; bytes /= 2)
        {
            try
            {
                while (true)
                {
                    await _store.Client.CreateAsync($"/filler/{_fillers++}", new byte[bytes]);
                }
            }
            catch (DoozerException)
            {
                // A smaller value may still fit.
            }
        }
    }

    private async Task<CopyStage> ReadStageAsync()
    {
        using var silo = Shop.CreateBuilder(MemoryDatabase.Service, "green", AddDoozer).Build();
        return (await CopyStatus.ReadAsync(silo.Services)).Stage;
    }

    private ProviderCopy In() => CreateCopy(target: new("green", AddDoozer));

    private ProviderCopy Out() => CreateCopy(source: new("green", AddDoozer));

    private void AddDoozer(ISiloBuilder silo)
    {
        silo.UseDoozerReminderService(_store.ConnectionString).Services.AddSingleton<IMembershipTable>(_membership);
        silo.Configure<DoozerClientOptions>(client =>
        {
            client.RequestTimeout = TestTimes.Hang;
            client.SinglePort = true;
        });
        foreach (var name in Shop.Storages)
        {
            silo.AddDoozerGrainStorage(name, _store.ConnectionString, storage =>
            {
                storage.GrainStorageSerializer = MemoryDatabase.Serializer;
                storage.Compress = _compresses;
                storage.Encrypt = _encrypts;
                storage.EncryptionKeys = _keys;
            });
        }
    }
}
