using Microsoft.Extensions.Time.Testing;
using Orleans.Serialization.Serializers;

namespace Orleans.Doozer.Providers.Tests;

/// <summary>Tests that a storage can list the names of its states, also those that a path shortens.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class LongNameTests(SingleNode shared) : IClassFixture<SingleNode>
{
    private static readonly GrainId LongGrain = GrainId.Create("cart", new string('я', 36) + "/\"+");
    private readonly StateFiles _files = new(shared.NewName(), "carts");

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task List_LongShortAndEmptyNames_ReturnsThemInFull(bool encrypt)
    {
        var storage = Storage(encrypt);
        (GrainId?, string?)[] states =
        [
            (LongGrain, "cart"), (LongGrain, "cart%2"), (LongGrain, ""),
            (GrainId.Parse("cart/a%b"), new string('n', 300)), (GrainId.Parse("cart/a%b"), ""),
        ];
        foreach (var (grain, name) in states)
        {
            var state = new GrainState<Cart>(new());
            await storage.WriteStateAsync(name!, grain!.Value, state);
            await storage.WriteStateAsync(name!, grain.Value, state);
        }

        var listed = await storage.ListAsync(default).Select(state => (state.Grain, state.Name)).ToListAsync();

        Assert.Equal(states.ToHashSet(), listed.ToHashSet());
        Assert.Equal(states.Length, listed.Count);
    }

    [Fact]
    public async Task Write_ShortId_UsesTheDocumentedPathsWithoutARecord()
    {
        var grain = GrainId.Parse("cart/k7");
        var service = shared.NewName();
        await using var reminders = shared.Reminders(service);

        await Storage().WriteStateAsync("state", grain, new GrainState<Cart>(new()));
        await reminders.UpsertRow(
            new() { GrainId = grain, ReminderName = "expire", StartAt = DateTime.UnixEpoch, Period = TimeSpan.FromDays(1) });

        var state = await shared.Client.WalkAsync($"{_files.Root}/**").SingleAsync();
        Assert.Matches("^/grain/[^/]+/carts/cart%2Fk7/state$", state.Path);
        Assert.Single(await shared.Client.WalkAsync($"/reminder/{service}/*-cart%2Fk7/expire").ToListAsync());
    }

    [Fact]
    public async Task Clear_LongId_RemovesTheRecordWithTheTombstone()
    {
        var storage = Storage();
        var state = new GrainState<Cart>(new());
        await storage.WriteStateAsync("cart", LongGrain, state);
        await storage.ClearStateAsync("cart", LongGrain, state);
        Assert.Empty(await storage.ListAsync(default).ToListAsync());
        Assert.NotNull(await ReadRecordAsync());

        await shared.ExpireFilesAsync(_files.Root);

        Assert.Empty(await shared.Client.WalkAsync($"{_files.Root}/**").ToListAsync());
    }

    [Fact]
    public async Task Write_AfterAClear_KeepsTheRecordBeyondTheTombstone()
    {
        var storage = Storage();
        var state = new GrainState<Cart>(new());
        await storage.ClearStateAsync("cart", LongGrain, state);
        await storage.WriteStateAsync("cart", LongGrain, state);

        await shared.ExpireFilesAsync(_files.Root);

        Assert.Equal(LongGrain, (await storage.ListAsync(default).SingleAsync()).Grain);
    }

    [Fact]
    public async Task Write_StateThatFitsOnlyAlone_SucceedsAndIsListedWithoutNames()
    {
        var storage = Storage();

        await storage.WriteStateAsync("cart", LongGrain, new GrainState<Cart>(new() { Note = new('x', (1 << 20) - 10) }));

        Assert.Equal(new(_files.Of(LongGrain, "cart"), null, null), await storage.ListAsync(default).SingleAsync());
    }

    [Fact]
    public async Task Write_LongId_LeavesItsLettersSearchableInTheRecord()
    {
        await Storage().WriteStateAsync("cart", LongGrain, new GrainState<Cart>(new()));

        Assert.Equal($$"""{"grain":"cart/{{new string('я', 36)}}/\"+","state":"cart"}""", (await ReadRecordAsync())!.Text);
    }

    [Theory]
    [InlineData("{")]
    [InlineData("[]")]
    [InlineData("{}")]
    [InlineData("doozer:jwe:damaged")]
    [InlineData("""{"grain":"no ID","state":"cart"}""")]
    [InlineData("""{"grain":"cart/another","state":"cart"}""")]
    public async Task List_RecordIsDamagedOrOfAnotherGrain_ReturnsTheStateWithoutNames(string record)
    {
        var storage = Storage();
        await storage.WriteStateAsync("cart", LongGrain, new GrainState<Cart>(new()));

        await shared.Client.SetAsync((await ReadRecordAsync())!.Path, record, Revision.Clobber);

        Assert.Equal(new(_files.Of(LongGrain, "cart"), null, null), await storage.ListAsync(default).SingleAsync());
    }

    private Task<DoozerEntry?> ReadRecordAsync() =>
        shared.Client.GetAsync(OrleansFiles.FindNameRecord(_files.Of(LongGrain, "cart"))!);

    private DoozerGrainStorage Storage(bool encrypt = false) => new(
        shared.Client, _files, new CartSerializer(), shared.Cluster.GetService<IActivatorProvider>(0), new FakeTimeProvider())
    {
        Codec = ValueCodec.Create(EncryptionKeys.Parse(EncryptionKeys.Generate())),
        Encrypt = encrypt,
    };
}
