using System.Text.Json.Nodes;
using CsCheck;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Doozer.TestingHost;
using Orleans.Storage;

namespace Orleans.Doozer.Migration.Tests;

/// <summary>Writes random IDs through a provider. The copy must recover each one exactly, or report it.</summary>
internal static class RandomIds
{
    private const int Count = 400;

    private static readonly Gen<string> Words = Gen.String[Gen.Char["0017aAfFzZ+-_/#?\\я"], 1, 5];
    private static readonly Gen<string?> Extensions = Gen.Select(Gen.Bool, Words, (isUsed, word) => isUsed ? word : null);

    private static readonly Gen<string> Integers = Gen.Select(
        Gen.OneOf(Gen.Long, Gen.Long[-1, 2]), Extensions, (key, more) => $"{GrainIdKeyExtensions.CreateIntegerKey(key, more)}");

    private static readonly Gen<string> Guids = Gen.Select(
        Gen.OneOf(Gen.Guid, Gen.Byte[0, 2].Select(low => new Guid(0, 0, 0, low, 0, 0, 0, 0, 0, 0, 0))),
        Extensions,
        (key, more) => $"{GrainIdKeyExtensions.CreateGuidKey(key, more)}");

    private static readonly Gen<string> Strings = Gen.OneOf(
        Words, Words, Gen.String[Gen.Char["007aF"], 1, 18], Integers, Guids, Guids.Select(key => key.ToUpperInvariant()));

    private static readonly Gen<State> States = Gen.OneOf(
        Of("cart", "cart", Strings), Of("cart", "cart", Strings), Of("user", "user", Guids), Of("wallet", "credit", Integers),
        Of("voucher", "credit", Integers), Of("gift", "credit", Guids), Of("box`1[[int]]", "the-box", Words),
        Of("order", "order", Integers, "named"), Of("note", "state", Strings, "named"),
        Of("pubsubrendezvous", "PubSubRendezvousGrain", Gen.Select(Words, Words, (ns, key) => $"s/{ns}/{key}"), "PubSubStore"));

    public static async Task RunAsync(Deployment old, DoozerTestCluster cluster)
    {
        var written = new List<State>();
        await old.RunAsync(shop => WriteAsync(shop, written));
        var reported = new HashSet<GrainId>();
        var app = new MovingShop(old, cluster.ConnectionString) { Configure = move => move.Identify = Decline };

        await app.FailsAsync("in finish", CopyProblemKind.AmbiguousKey);
        Assert.InRange(reported.Count, written.Count / 10, written.Count * 9 / 10);
        await RequireExactlyAsync(written.Where(state => !reported.Contains(state.Grain)));

        app.Configure = move => move.Identify = record => ReadId(record.Bytes);
        await app.SucceedsAsync("in finish");
        await RequireExactlyAsync(written);

        GrainId? Decline(AmbiguousRecord record)
        {
            reported.Add(ReadId(record.Bytes));
            return null;
        }

        async Task RequireExactlyAsync(IEnumerable<State> expected)
        {
            var files = await cluster.Client.WalkAsync($"/grain/{old.ServiceId}/*/*/*")
                .Where(file => file.Text.Contains("\"Value\"", StringComparison.Ordinal))
                .ToDictionaryAsync(file => file.Path, file => ReadId(file.Value));
            Assert.Equal(expected.ToDictionary(PathOf, state => state.Grain), files);
        }

        string PathOf(State state) =>
            $"/grain/{old.ServiceId}/{state.Storage}/{DoozerPath.Escape($"{state.Grain}")}/{state.Name}";
    }

    private static async Task WriteAsync(Shop shop, List<State> written)
    {
        foreach (var state in States.Array[Count].Seeded().Single())
        {
            var storage = shop.Services.GetRequiredKeyedService<IGrainStorage>(state.Storage);
            var record = new GrainState<Text>(new());
            await storage.ReadStateAsync(state.Name, state.Grain, record);

            // The provider itself confuses some IDs.
            if (!record.RecordExists)
            {
                record.State = new() { Value = $"{state.Grain}" };
                await storage.WriteStateAsync(state.Name, state.Grain, record);
                written.Add(state);
            }
        }
    }

    private static GrainId ReadId(ReadOnlyMemory<byte> state) => GrainId.Parse((string)JsonNode.Parse(state.Span)!["Value"]!);

    private static Gen<State> Of(string type, string name, Gen<string> keys, string storage = "Default") =>
        keys.Select(key => new State(storage, GrainId.Create(type, key), name));

    private sealed record State(string Storage, GrainId Grain, string Name);
}
