using System.Collections;
using System.Collections.Frozen;
using System.Collections.Immutable;
using System.Numerics;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Orleans.Doozer.Providers.Tests.Shapes;

/// <summary>States that a read could not restore.</summary>
public sealed class RefusalTests
{
    private const string Secret = "secret";

    private static readonly Serializers Json = Serializers.Default;

    // Each state has its problem in Holder.Value or below, and the message must contain the second element.
    private static readonly Dictionary<string, (Func<BinaryData> Write, string Named)> Cases = new()
    {
        ["priority queue"] = (() => Hold(new PriorityQueue<string, int>([(Secret, 1)])), ".Value holds a PriorityQueue<"),
        ["memory"] = (() => Hold<Memory<byte>>(new byte[3]), ".Value holds a Memory<"),
        ["JSON element"] = (() => Hold(JsonElement.Parse($"\"{Secret}\"")), ".Value holds a JsonElement"),
        ["JSON node"] = (() => Hold<JsonNode>(new JsonObject { ["a"] = Secret }), ".Value holds a JsonObject"),
        ["delegate"] = (() => Hold(() => Secret), ".Value holds a Func<"),
        ["frozen set"] = (() => Hold(new[] { Secret }.ToFrozenSet()), ".Value"),
        ["default array as an item"] = (() => Hold(new ImmutableArray<int>[1]), ".Value holds a default ImmutableArray<"),
        ["grain ID as a key"] = (() => HoldKey(GrainId.Create("a", Secret)), "keys of type GrainId"),
        ["record as a key"] = (() => HoldKey(new ConstructorShapes.Positional(Secret)), "keys of type Positional"),
        ["tuple as a key"] = (() => HoldKey((Secret, 1)), "keys of type ValueTuple<"),
        ["record as an untyped key"] = (() => HoldKey<object>(new ConstructorShapes.Circle(1)), "keys of type Circle"),
        ["reserved key"] = (() => HoldKey("$id"), ".Value has a dictionary"),
        ["assigned comparer"] =
            (() => Hold(new HashSet<string>([Secret], StringComparer.OrdinalIgnoreCase)), ".Value holds a HashSet<"),
        ["merged items"] =
            (() => Hold(new CollectionShapes.Compared { Map = new() { [Secret] = 1, ["SECRET"] = 2 } }), "Compared.Map"),
        ["grain in an object"] = (() => Hold<object>(Json.Values(0).Grain(Secret)), ".Value"),
        ["grain ID among objects"] = (() => Hold<List<object>>([GrainId.Create("a", Secret)]), ".Value holds a GrainId"),
        ["class that the binder rejects"] = (() => Hold<object>(new EnumerationOptions()), ".Value holds a EnumerationOptions"),
        ["list behind a view"] = (() => Hold(new Viewed().Add(Secret)), "Viewed._lines"),
        ["list behind a stored view"] = (() => Hold(new Wrapped().Add(Secret)), "Wrapped._lines"),
        ["argument in a private field"] = (() => Hold(new Token(Secret)), "Token._text"),
        ["opaque struct"] = (() => Hold(Amount.Of(5)), "Amount._cents"),
        ["constructor that needs an argument"] = (() => Hold(new Demanding(Secret)), ".Value holds a Demanding"),
        ["member of a collection"] = (() => Hold(new Page { Total = 5 }), "Page.Total"),
        ["enumerable class"] = (() => Hold(new Basket()), ".Value holds a Basket"),
        ["default struct beside extension data"] = (() => Hold(new Extended { Owner = default }), "Extended.Owner"),
        ["long integer"] = (() => Hold(BigInteger.Pow(10, 400)), ".Value"),
        ["long chain"] = (() => Hold(Chain(100)), "Node.Next"),
    };

    public static TheoryData<string> Names => [.. Cases.Keys];

    [Theory]
    [MemberData(nameof(Names))]
    public void Write_StateCannotSurvive_IsRefusedEachTimeByNameWithoutItsValue(string name)
    {
        var (write, named) = Cases[name];
        for (var count = 0; count < 2; count++)
        {
            var error = Assert.Throws<UnstorableStateException>(write);

            Assert.Contains(named, error.Message, StringComparison.Ordinal);
            Assert.DoesNotContain(Secret, error.Message, StringComparison.OrdinalIgnoreCase);
        }
    }

    [Fact]
    public void Write_DoubtfulClassLosesNothingYet_IsRefusedOnlyOnceItWould()
    {
        Hold(new Viewed());
        Hold(new Page());
        Hold(new Dictionary<GrainId, int>());

        Assert.Throws<UnstorableStateException>(() => Hold(new Viewed().Add("a")));
    }

    [Fact]
    public void Write_ChainsUpToAndBeyondTheDepthLimit_AreReadableOrRefused()
    {
        Assert.Equal(Description.Of(Chain(64)), Description.Of(Json.Copy(Chain(64))));
        Assert.Throws<UnstorableStateException>(() => Json.Corrected.Serialize(Chain(65)));
    }

    private static BinaryData Hold<T>(T value) => Json.Corrected.Serialize(new Holder<T> { Value = value });

    private static BinaryData HoldKey<T>(T key)
        where T : notnull => Hold(new Dictionary<T, int> { [key] = 1 });

    private static ConstructorShapes.Node? Chain(int length) => length == 0 ? null : new() { Next = Chain(length - 1) };

    private struct Amount
    {
        private long _cents;

        public static Amount Of(long cents) => new() { _cents = cents };

        public override readonly string ToString() => $"{_cents}";
    }

    private sealed class Viewed
    {
        private readonly List<string> _lines = [];

        public IReadOnlyList<string> Lines => _lines.AsReadOnly();

        public Viewed Add(string line)
        {
            _lines.Add(line);
            return this;
        }
    }

    private sealed class Wrapped
    {
        private readonly List<string> _lines = [];

        public Wrapped() => Lines = _lines.AsReadOnly();

        public IReadOnlyList<string> Lines { get; }

        public Wrapped Add(string line)
        {
            _lines.Add(line);
            return this;
        }
    }

    private sealed class Token(string text)
    {
        private readonly string _text = text;

        public override string ToString() => _text;
    }

    private sealed class Demanding(string text)
    {
        public int Length { get; } = text.Length;
    }

    private sealed class Page : List<int>
    {
        public int Total { get; set; }
    }

    private sealed class Basket : IEnumerable<int>
    {
        [Id(0)] private readonly List<int> _items = [1];

        public IEnumerator<int> GetEnumerator() => _items.GetEnumerator();

        IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
    }

    private sealed class Extended
    {
        public GrainId Owner { get; set; } = GrainId.Create("a", Secret);

        [Newtonsoft.Json.JsonExtensionData]
        public Dictionary<string, Newtonsoft.Json.Linq.JToken> Rest { get; } = [];
    }
}
