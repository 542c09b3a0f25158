using System.Collections.Immutable;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using CsCheck;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Doozer.Operations.Streams;
using Orleans.Serialization;

namespace Orleans.Doozer.Operations.Tests;

/// <summary>Decodes what Orleans' own serializer writes, so that a change of its format fails here.</summary>
public sealed class WireJsonTests
{
    private static readonly Serializer Serializer = new ServiceCollection()
        .AddSerializer(builder => builder.AddJsonSerializer(type => type == typeof(PlainNote)))
        .BuildServiceProvider().GetRequiredService<Serializer>();

    private static readonly JsonSerializerOptions Readable = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };
    private static readonly Guid Id = new("6f9619ff-8b86-d011-b42d-00c04fc964ff");
    private static readonly DateTime Noon = new(2026, 6, 1, 12, 0, 0, 500, DateTimeKind.Utc);

    /// <summary>Gets a value that is stored with its type, and its JSON.</summary>
    public static TheoryData<object?, string> Typed => new()
    {
        { null, "null" },
        { "größer", "\"größer\"" },
        { true, "true" },
        { 'x', "\"x\"" },
        { -3, "-3" },
        { (byte)200, "200" },
        { uint.MaxValue, "4294967295" },
        { long.MinValue, "-9223372036854775808" },
        { ulong.MaxValue, "18446744073709551615" },
        { (Int128)(-3), "-3" },
        { Int128.MinValue, "-170141183460469231731687303715884105728" },
        { (UInt128)4, "4" },
        { UInt128.MaxValue, "340282366920938463463374607431768211455" },
        { (Half)(-1.5f), "-1.5" },
        { 1.5f, "1.5" },
        { double.NaN, "\"NaN\"" },
        { 1m / 3, "0.3333333333333333333333333333" },
        { Guid.Empty, $"\"{Guid.Empty}\"" },
        { DateTime.MinValue, "\"0001-01-01T00:00:00\"" },
        { TimeSpan.FromDays(400), "\"400.00:00:00\"" },
        { new DateOnly(2026, 6, 1), "\"2026-06-01\"" },
        { "AB"u8.ToArray(), "\"0x4142\"" },
        { new List<string> { "one" }, """["one"]""" },
        { new Dictionary<string, object?> { ["a"] = 1, ["b"] = null }, """{"a":1,"b":null}""" },
    };

    [Theory]
    [MemberData(nameof(Typed), DisableDiscoveryEnumeration = true)]
    public void Value_IsStoredWithItsType_IsExact(object? value, string json) => Assert.Equal(json, Decode(value).Json);

    [Fact]
    public void Type_IsWellKnownToOrleans_HasAName()
    {
        Assert.Equal("Int128", Decode(Int128.MinValue).Type);
        Assert.Equal("UInt128", Decode(UInt128.MaxValue).Type);
        Assert.Equal("Half", Decode(Half.One).Type);
    }

    [Fact]
    public void Scalar_IsStoredWithoutItsType_IsInferred()
    {
        Assert.Equal("17", InField(17));
        Assert.Equal("0", InField(false));
        Assert.Equal("\"true or -1\"", InField(true));
        Assert.Equal("\"-3 or 5\"", InField(-3));
        Assert.Equal("1700000000", InField(1_700_000_000));
        Assert.Equal("1700000000000", InField(1_700_000_000_000));
        Assert.Equal("9223372036854775807", InField(long.MaxValue));
        Assert.Equal("2", InField(DayOfWeek.Tuesday));
        Assert.Equal("\"1.5 or 1069547520\"", InField(1.5f));
        Assert.Equal("\"-19.99 or -4597052134388200899 or 13849691939321350717\"", InField(-19.99));
        Assert.Equal("\"-1294967296 or 3000000000\"", InField(3_000_000_000));
        Assert.Equal("19.90", InField(19.90m));
        Assert.Equal("-5", InField(-5m));
        Assert.Equal($"\"{Id}\"", InField(Id));
        Assert.Equal("\"00000000-0000-0000-0000-000000000001\"", InField(new Guid("00000000-0000-0000-0000-000000000001")));
        Assert.Equal("\"sixteen letters.\"", InField("sixteen letters."));
        Assert.Equal("\"\"", InField(""));
        Assert.Equal("\"0x00ff\"", InField(new byte[] { 0, 255 }));
        Assert.Equal("null", InField<int?>(null));
        Assert.Equal($"\"2026-06-01T12:00:00.5Z or {Noon.ToBinary()}\"", InField(Noon));
        Assert.StartsWith("\"2026-06-01T12:00:00.5Z or ", InField(Noon.ToLocalTime()), StringComparison.Ordinal);
        Assert.Equal("\"2026-06-01T10:00:00.5-02:00\"", InField(new DateTimeOffset(Noon).ToOffset(TimeSpan.FromHours(-2))));
        Assert.Equal("\"2026-06-01\"", InField(DateOnly.FromDateTime(Noon)));
        Assert.Equal("\"00:01:30\"", InField(TimeSpan.FromSeconds(90)));
    }

    [Fact]
    public void Integer_OfAnyLength_IsExact() =>
        Gen.Select(Gen.Long, Gen.Int[0, 63], static (bits, shift) => bits >> shift).Seeded()
            .Sample(number => Decode(number).Json == $"{number}" && Decode((ulong)number).Json == $"{(ulong)number}", iter: 2000);

    [Fact]
    public void Integer_IsStoredWithoutItsType_IsAmongTheReadings()
    {
        static bool IsShown<T>(T number) => InField(number).Trim('"').Split(" or ").Contains($"{number}");

        Assert.True(IsShown(650_000_000_000_000_000));
        Assert.True(IsShown(4_600_000_000_000_000_000));

        // A small unsigned integer is shown only if it is odd, and 1 is shown as true.
        Gen.Select(Gen.Long, Gen.Int[0, 63], static (bits, shift) => bits >> shift).Seeded().Sample(
            number => IsShown(number) && IsShown((int)number) && IsShown((ulong)number | 3) && IsShown((uint)number | 3),
            iter: 2000);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(300)]
    public void List_OfAnyLength_HasThatLength(int length) =>
        Assert.Equal(length, WireReader.ReadListLength(Serialize([.. Enumerable.Repeat("event", length)])));

    [Fact]
    public void Collection_IsStoredWithoutItsType_IsAnArrayOrAnObject()
    {
        Assert.Equal("[1,2,3]", InField(new List<int> { 1, 2, 3 }));
        Assert.Equal("""["a"]""", InField<string[]>(["a"]));
        Assert.Equal("""["a","b"]""", InField(new HashSet<string>(StringComparer.OrdinalIgnoreCase) { "a", "b" }));
        Assert.Equal("""{"a":1}""", InField(new Dictionary<string, int> { ["a"] = 1 }));
        Assert.Equal("""[{"key":7,"value":"a"}]""", InField(new Dictionary<int, string> { [7] = "a" }));
        Assert.Equal("""{"0":[1,2]}""", InField(ImmutableList.Create(1, 2)));
        Assert.Equal("{}", InField(new List<int>()));
    }

    [Fact]
    public void Record_WithAnAliasAndNestedObjects_HasItsFieldsById() => Assert.Equal(
        ("order-placed", $$"""{"0":"{{Id}}","1":[{"0":"tea","1":2},{"0":"cup","1":1}],"20":19.99}"""), Decode(CreateOrder()));

    [Fact]
    public void Class_Inherits_HasAGroupForEachLevel()
    {
        var payment = new CardPayment { Payer = "ann", Card = "visa" };

        Assert.Equal((typeof(CardPayment).FullName, """{"1.0":"ann","2.0":"visa"}"""), Decode(payment));
        Assert.Equal($$"""{"$type":"{{typeof(CardPayment).FullName}}","1.0":"ann","2.0":"visa"}""", InField<Payment>(payment));
    }

    [Fact]
    public void Class_StartsWithTrue_IsNoList() =>
        Assert.Equal("""{"0":"true or -1","1":"on"}""", Decode(new Switch { IsOn = true, Name = "on" }).Json);

    [Fact]
    public void Class_WasRenamed_KeepsItsStoredName()
    {
        var stored = Encoding.Latin1.GetString(Serialize(new Line("tea", 2))).Replace("+Line", "+Gone", StringComparison.Ordinal);

        var (events, problem) = WireJson.ReadEvents(Encoding.Latin1.GetBytes(stored));

        Assert.Equal(($"{typeof(WireJsonTests).FullName}+Gone", null), (Assert.Single(events).Type, problem));
        Assert.Equal("""{"0":"tea","1":2}""", events[0].Value.GetRawText());
    }

    [Fact]
    public void GenericType_Name_HasNoAssemblies() =>
        Assert.Equal($"{typeof(Box<>).FullName}[[{typeof(Line).FullName}]]", Decode(new Box<Line>(new("tea", 2))).Type);

    [Fact]
    public void Type_UsesTheJsonSerializer_HasItsNames() =>
        Assert.Equal((typeof(PlainNote).FullName, """{"Text":"hello"}"""), Decode(new PlainNote("hello")));

    [Fact]
    public void References_ToEarlierValuesAndTypes_AreResolved()
    {
        var line = new Line("tea", 2);

        var (events, _) = WireJson.ReadEvents(Serialize(Noon, new PlainNote("x"), null, line, new Line(line.Article, 3), line));

        Assert.Equal(
            ["""{"0":"tea","1":2}""", """{"0":"tea","1":3}""", """{"0":"tea","1":2}"""],
            events.Skip(3).Select(item => item.Value.GetRawText()));
        Assert.All(events.Skip(3), item => Assert.Equal(typeof(Line).FullName, item.Type));
    }

    [Fact]
    public void Reference_FormsACycle_IsMarked()
    {
        var node = new Node();
        node.Left = node;

        Assert.Equal("""{"0":"(cycle)","1":null}""", Decode(node).Json);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Graph_IsDeepOrDoublesAtEachLevel_IsCutOff(bool doubles)
    {
        var node = new Node();
        for (var level = 0; level < (doubles ? 35 : 100); level++)
        {
            node = new() { Left = node, Right = doubles ? node : null };
        }

        var (events, problem) = WireJson.ReadEvents(Serialize(node));

        Assert.NotNull(problem);
        Assert.InRange(Assert.Single(events).Value.GetRawText().Length, 100, 5 << 20);
    }

    [Fact]
    public void Input_OnlyOpensObjects_DoesNotOverflowTheStack() =>
        Assert.NotNull(WireJson.ReadEvents(Enumerable.Repeat((byte)0x21, 1 << 20).ToArray()).Problem);

    [Fact]
    public void Input_IsTruncated_KeepsTheEarlierEvents()
    {
        var stored = Serialize("first", CreateOrder());

        for (var length = 12; length < stored.Length; length++)
        {
            var (events, problem) = WireJson.ReadEvents(stored.AsMemory(0, length));

            Assert.NotNull(problem);
            Assert.Equal("first", events[0].Value.GetString());
        }
    }

    [Fact]
    public void Input_IsMutated_AlwaysGivesWritableJson()
    {
        var order = CreateOrder();
        var stored = Serialize(
            [order, new PlainNote("é\ud83d\ude00"), new Box<DateTimeOffset>(Noon), order, .. Typed.Select(row => row[0])]);
        var edits = Gen.Select(Gen.Int[0, stored.Length - 1], Gen.Byte).Array[1, 4];

        edits.Seeded().Sample(
            changes =>
            {
                byte[] damaged = [.. stored];
                foreach (var (index, value) in changes)
                {
                    damaged[index] = value;
                }

                return WireJson.ReadEvents(damaged).Events.All(item => WireJson.IsWritable(item.Value));
            },
            iter: 20_000);
    }

    private static OrderPlaced CreateOrder() => new(Id, [new("tea", 2), new("cup", 1)], 19.99m);

    private static byte[] Serialize(params object?[] events) => Serializer.SerializeToArray<List<object?>>([.. events]);

    private static (string? Type, string Json) Decode(object? value)
    {
        var (events, problem) = WireJson.ReadEvents(Serialize([value]));
        Assert.Null(problem);
        return (Assert.Single(events).Type, JsonSerializer.Serialize(events[0].Value, Readable));
    }

    private static string InField<T>(T value) => Decode(new Box<T>(value)).Json["{\"0\":".Length..^1];

    [GenerateSerializer, Alias("order-placed")]
    public sealed record OrderPlaced(
        [property: Id(0)] Guid Id, [property: Id(1)] List<Line> Lines, [property: Id(20)] decimal Total);

    [GenerateSerializer]
    public sealed record Line(string Article, int Count);

    [GenerateSerializer]
    public sealed record Box<T>([property: Id(0)] T Value);

    public sealed record PlainNote(string Text);

    [GenerateSerializer]
    public class Payment
    {
        [Id(0)]
        public string? Payer { get; init; }
    }

    [GenerateSerializer]
    public sealed class CardPayment : Payment
    {
        [Id(0)]
        public string? Card { get; init; }
    }

    [GenerateSerializer]
    public sealed class Switch
    {
        [Id(0)]
        public bool IsOn { get; init; }

        [Id(1)]
        public string? Name { get; init; }
    }

    [GenerateSerializer]
    public sealed class Node
    {
        [Id(0)]
        public Node? Left { get; set; }

        [Id(1)]
        public Node? Right { get; init; }
    }
}
