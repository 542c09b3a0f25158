using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;
using Orleans.Serialization.Serializers;
using Orleans.Storage;

namespace Orleans.Doozer.Providers.Tests;

/// <summary>Tests the parts of the grain storage contract that <see cref="EtagTests"/> does not repeat on each route.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class GrainStorageTests(SingleNode shared) : IClassFixture<SingleNode>, IDisposable
{
    private const string Name = "cart";
    private static readonly GrainId Grain = GrainId.Parse("cart/1");
    private readonly string _service = shared.NewName();
    private readonly FakeTimeProvider _time = new();
    private readonly LogLines _log = new();

    public void Dispose() => _log.Dispose();

    [Fact]
    public async Task State_WhoseClearedFileHasExpired_CanBeWrittenByItsActivation()
    {
        var storage = Storage();
        var states = Enumerable.Range(0, 3).Select(_ => New(1)).ToList();
        foreach (var (i, state) in states.Index())
        {
            await storage.ClearStateAsync(Name, GrainId.Parse($"cart/{i}"), state);
        }

        var files = new StateFiles(_service, "carts");
        await shared.ExpireFilesAsync(files.Root);

        Assert.False((await shared.Client.StatAsync(files.Root)).Exists);
        await storage.WriteStateAsync(Name, GrainId.Parse("cart/0"), states[0]);
        await storage.ClearStateAsync(Name, GrainId.Parse("cart/1"), states[1]);
        await Assert.ThrowsAsync<InconsistentStateException>(
            () => storage.WriteStateAsync(Name, GrainId.Parse("cart/0"), New(2, states[1].ETag)));
    }

    [Fact]
    public async Task Read_SerializerReturnsNull_GivesANewStateThatExists()
    {
        var revision = await shared.Client.CreateAsync(Storage().Files.Of(Grain, Name), "null");

        var state = await ReadAsync(Storage());

        Assert.Equal((revision.ToString(), true, 0), (state.ETag, state.RecordExists, state.State!.Items));
    }

    [Fact]
    public async Task Etag_OfAClearedState_HasTheTextThatReleasedSilosParse()
    {
        var state = New(1);

        await Storage().ClearStateAsync(Name, Grain, state);

        Assert.Equal($"{(await shared.Client.StatAsync(Storage().Files.Of(Grain, Name))).Revision}-cleared", state.ETag);
    }

    [Fact]
    public async Task State_OfTwoMegabytes_IsRefusedWithAnAlternative()
    {
        var storage = Storage();
        var state = New(1);
        state.State!.Note = new string('n', 2 << 20);

        var refused = await Assert.ThrowsAsync<OrleansException>(() => storage.WriteStateAsync(Name, Grain, state));

        Assert.Contains("at most 1048576 are allowed", refused.Message, StringComparison.Ordinal);
        Assert.Contains("blob storage", refused.Message, StringComparison.Ordinal);
        Assert.False(state.RecordExists);
        Assert.False((await ReadAsync(storage)).RecordExists);
    }

    [Fact]
    public async Task State_SerializerFails_ReportsTheGrainAndTheCause()
    {
        var grain = GrainId.Parse($"cart/{new string('k', 300)}");
        var path = new StateFiles(_service, "carts").Of(grain, Name);
        await shared.Client.CreateAsync(path, "one item");

        var read = await Assert.ThrowsAsync<OrleansException>(() => ReadAsync(Storage(), Name, grain));
        var write = await Assert.ThrowsAsync<OrleansException>(
            () => Storage().WriteStateAsync(Name, grain, new GrainState<string>("text")));

        Assert.Contains($"{grain} cannot be read from {path}", read.Message, StringComparison.Ordinal);
        Assert.Contains("FormatException: ", read.Message, StringComparison.Ordinal);
        Assert.Contains("String is not a cart", write.Message, StringComparison.Ordinal);
        Assert.IsType<FormatException>(read.InnerException);
        Assert.IsType<NotSupportedException>(write.InnerException);
        Assert.Equal(2, _log.All.Count(line => line.Contains(grain.ToString(), StringComparison.Ordinal)));
    }

    [Fact]
    public async Task State_OrleansCannotSendTheSerializersException_ReportsItAsText()
    {
        var unsendable = new FormatException("outer", new Xunit.Sdk.XunitException("foreign"));

        var write = await Assert.ThrowsAsync<OrleansException>(
            () => Storage().WriteStateAsync(Name, Grain, new GrainState<Exception>(unsendable)));

        Assert.Contains("XunitException: foreign", write.Message, StringComparison.Ordinal);
        Assert.Null(write.InnerException);
    }

    [Fact]
    public async Task States_OfAnyNames_AreIndependent()
    {
        var storage = Storage();
        var length = new string('n', 2_000);
        var names = new[] { "cart", "Привет, мир", "a/b", "", $"{length}1", $"{length}2" };
        var states = (from grain in names from name in names select (Grain: GrainId.Parse($"cart/{grain}"), Name: name)).ToList();

        await Task.WhenAll(states.Select((state, i) => storage.WriteStateAsync(state.Name, state.Grain, New(i + 1))));

        for (var i = 0; i < states.Count; i++)
        {
            Assert.Equal(i + 1, (await ReadAsync(storage, states[i].Name, states[i].Grain)).State!.Items);
        }
    }

    private DoozerGrainStorage Storage() => new(
        shared.Client, new(_service, "carts"), new CartSerializer(),
        shared.Cluster.Nodes[0].Services.GetRequiredService<IActivatorProvider>(), _time)
    {
        Messages = shared.Cluster.GetService<Orleans.Serialization.Serializer>(0),
        Rejections = new("carts", _log.CreateLogger("carts"), _time),
    };

    private static GrainState<Cart> New(int items, string? etag = null) => new() { State = new() { Items = items }, ETag = etag };

    private static async Task<GrainState<Cart>> ReadAsync(DoozerGrainStorage storage, string name = Name, GrainId? grain = null)
    {
        var state = New(-1, "old");
        await storage.ReadStateAsync(name, grain ?? Grain, state);
        return state;
    }
}

public sealed class Cart
{
    public int Items { get; set; }

    public string Note { get; set; } = "";
}

/// <summary>Serializes an empty cart as zero bytes, as some serializers do.</summary>
internal sealed class CartSerializer : IGrainStorageSerializer
{
    public BinaryData Serialize<T>(T? input) =>
        input is Cart cart
            ? new(cart is { Items: 0, Note: "" } ? "" : $"{cart.Items} {cart.Note}")
            : throw new NotSupportedException($"{typeof(T).Name} is not a cart", input as Exception);

    public T? Deserialize<T>(BinaryData input)
    {
        if (input.ToString() == "null")
        {
            return default;
        }

        var text = Encoding.UTF8.GetString(input).Split(' ', 2);
        return (T)(object)(text is [var items, var note]
            ? new Cart { Items = int.Parse(items, System.Globalization.CultureInfo.InvariantCulture), Note = note } : new());
    }
}
