using Microsoft.Extensions.Time.Testing;
using Orleans.Serialization.Serializers;
using Orleans.Storage;

namespace Orleans.Doozer.Providers.Tests;

public sealed class EtagTestsWithRoom(StoreWithRoom store) : EtagTests(store), IClassFixture<StoreWithRoom>;

public sealed class EtagTestsNearlyFull(NearlyFullStore store) : EtagTests(store), IClassFixture<NearlyFullStore>;

public sealed class EtagTestsWithAToken(StoreWithANarrowToken store) : EtagTests(store), IClassFixture<StoreWithANarrowToken>;

/// <summary>Tests the ETag rules of grain storage for each encoding, length of name and kind of store.</summary>
[Trait(Tier.Name, Tier.Ci)]
public abstract class EtagTests(StateStore store)
{
    private const string Name = "cart";
    private static readonly ValueCodec Codec = ValueCodec.Create(EncryptionKeys.Parse(EncryptionKeys.Generate()));
    private readonly StateFiles _files = new(StateStore.NewService(), "carts");
    private DoozerGrainStorage _storage = null!;
    private GrainId _grain;

    [Flags]
    public enum Route
    {
        Plain = 0,
        Compressed = 1,
        Encrypted = 2,
        LongName = 4,
    }

    /// <summary>Gets every combination of the flags.</summary>
    public static TheoryData<Route> Routes => [.. Enumerable.Range(0, 8).Select(flags => (Route)flags)];

    private string Path => _files.Of(_grain, Name);

    [Theory]
    [MemberData(nameof(Routes))]
    public async Task Write_WithTheCurrentEtag_IsReadWithANewOne(Route route)
    {
        Use(route);
        var state = await ReadAsync();
        Assert.Equal((null, false, 0), Describe(state));
        HashSet<string?> etags = [state.ETag];

        foreach (var items in new[] { 1, 1, 2 })
        {
            state.State = CartOf(items);
            await WriteAsync(state);

            Assert.True(etags.Add(state.ETag), "The ETag was issued before.");
            Assert.Equal((state.ETag, true, items), Describe(state));
            Assert.Equal(Describe(state), Describe(await ReadAsync()));
        }

        var files = await ReadFilesAsync();
        Assert.Equal(route.HasFlag(Route.LongName) && store.HasNameRecords ? 2 : 1, files.Count);
        foreach (var file in files)
        {
            Codec.Decode(file.Path, file.Value, out var encoding);
            Assert.Equal(route.HasFlag(Route.Encrypted), ValueCodec.IsEncrypted(file.Value.Span));
            Assert.Equal(route.HasFlag(Route.Compressed) && file.Path == Path, encoding.IsCompressed);
        }
    }

    [Theory]
    [MemberData(nameof(Routes))]
    public async Task WriteAndClear_WithAForeignEtag_ChangeNothing(Route route)
    {
        Use(route);
        string[] foreign = ["0", "1", "-1", "0-cleared", "999999999", "\"0x8DD21F5B0C2A1E0\"", "99999999999999999999999"];
        await AssertRejectedAsync([.. foreign.Select(etag => New(6, etag))]);

        await WriteAsync(New(5, etag: ""));

        await AssertRejectedAsync(New(6), New(6, ""), New(6, "1-cleared"), New(6, "-1"), New(6, "999999999"));
    }

    [Theory]
    [MemberData(nameof(Routes))]
    public async Task WriteAndClear_AfterAnotherActivationWrote_ChangeNothing(Route route)
    {
        Use(route);
        var cleared = New(0);
        await ClearAsync(cleared);
        var writer = New(5, cleared.ETag);
        await WriteAsync(writer);
        var reader = await ReadAsync();
        var current = await ReadAsync();

        // Writing the same bytes fences the other activations too.
        await WriteAsync(current);
        await AssertRejectedAsync(cleared, writer, reader);

        current.State = CartOf(6);
        await WriteAsync(current);
        await AssertRejectedAsync(writer, reader);
    }

    [Theory]
    [MemberData(nameof(Routes))]
    public async Task Clear_WithTheCurrentEtag_FencesOnlyTheOtherActivations(Route route)
    {
        Use(route);
        var early = await ReadAsync();
        var state = New(5);
        await WriteAsync(state);
        var stale = await ReadAsync();

        await ClearAsync(state);

        Assert.Equal((state.ETag, false, 0), Describe(state));
        Assert.Empty(await _files.ListAsync(store.Operator, Codec, default).ToListAsync());
        await AssertRejectedAsync(stale);
        if (store.HasTombstones)
        {
            Assert.Equal(Describe(state), Describe(await ReadAsync()));
            await AssertRejectedAsync(early);
        }
        else
        {
            Assert.Empty(await ReadFilesAsync());
        }

        await ClearAsync(state);
        await WriteAsync(state);
        Assert.Equal((state.ETag, true, 0), Describe(await ReadAsync()));
    }

    [Theory]
    [MemberData(nameof(Routes))]
    public async Task WriteAndClear_AfterAnOperatorsChange_SucceedOnlyIfItWasAReencoding(Route route)
    {
        Use(route);
        var state = New(5);
        await WriteAsync(state);

        await ReencodeAsync(items: 5);
        state.State = CartOf(6);
        await WriteAsync(state);
        await ReencodeAsync(items: 6);
        await ClearAsync(state);

        await WriteAsync(state);
        await ReencodeAsync(items: 7);
        await AssertRejectedAsync(state);
        await store.Operator.DeleteAsync(Path, Revision.Clobber);
        await AssertRejectedAsync(state);

        Task ReencodeAsync(int items)
        {
            var plain = new CartSerializer().Serialize(CartOf(items)).ToMemory();
            var value = Codec.Encode(Path, plain, compress: false, encrypt: !route.HasFlag(Route.Encrypted));
            return store.Operator.SetAsync(Path, value, Revision.Clobber);
        }
    }

    [Theory]
    [MemberData(nameof(Routes))]
    public async Task Write_ByConcurrentActivations_SucceedsForOne(Route route)
    {
        Use(route);
        string? etag = null;
        for (var round = 0; round < 2; round++)
        {
            var states = Enumerable.Range(5 * round, 5).Select(items => New(items, etag)).ToList();

            var failures = await Task.WhenAll(states.Select(state => Record.ExceptionAsync(() => WriteAsync(state))));

            Assert.Equal(4, failures.OfType<InconsistentStateException>().Count());
            var winner = Assert.Single(states, state => state.RecordExists);
            Assert.Equal(Describe(winner), Describe(await ReadAsync()));
            etag = winner.ETag;
        }
    }

    // The note makes the state large enough to be compressed.
    private static Cart CartOf(int items) => new() { Items = items, Note = new('n', 300) };

    private static GrainState<Cart> New(int items, string? etag = null) => new(CartOf(items), etag);

    private static (string? Etag, bool Exists, int Items) Describe(GrainState<Cart> state) =>
        (state.ETag, state.RecordExists, state.State!.Items);

    private void Use(Route route)
    {
        _grain = GrainId.Create("cart", route.HasFlag(Route.LongName) ? new string('k', 300) : "1");
        var activators = store.Cluster.GetService<IActivatorProvider>(0);
        _storage = new(store.Client, _files, new CartSerializer(), activators, new FakeTimeProvider())
        {
            Codec = Codec,
            Compress = route.HasFlag(Route.Compressed),
            Encrypt = route.HasFlag(Route.Encrypted),
        };
    }

    private async Task AssertRejectedAsync(params GrainState<Cart>[] activations)
    {
        var files = await ReadFilesAsync();
        foreach (var state in activations)
        {
            var before = Describe(state);

            var conflict = await Assert.ThrowsAsync<InconsistentStateException>(() => WriteAsync(state));
            await Assert.ThrowsAsync<InconsistentStateException>(() => ClearAsync(state));

            Assert.Contains(_grain.ToString(), conflict.Message, StringComparison.Ordinal);
            Assert.Equal(before, Describe(state));
        }

        Assert.Equal(files.Select(file => file.Revision), (await ReadFilesAsync()).Select(file => file.Revision));
    }

    private async Task<List<DoozerEntry>> ReadFilesAsync() => await store.Operator.WalkAsync($"{_files.Root}/**").ToListAsync();

    private Task WriteAsync(GrainState<Cart> state) => _storage.WriteStateAsync(Name, _grain, state);

    private Task ClearAsync(GrainState<Cart> state) => _storage.ClearStateAsync(Name, _grain, state);

    private async Task<GrainState<Cart>> ReadAsync()
    {
        var state = New(-1, "old");
        await _storage.ReadStateAsync(Name, _grain, state);
        return state;
    }
}
