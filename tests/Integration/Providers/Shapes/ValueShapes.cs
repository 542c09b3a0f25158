using System.Net;
using System.Numerics;
using Newtonsoft.Json.Linq;
using Orleans.Providers.Streams.Common;
using Orleans.Streams;
using static Orleans.Doozer.Providers.Tests.Shapes.Shape;

namespace Orleans.Doozer.Providers.Tests.Shapes;

/// <summary>States with the values that .NET and Orleans define.</summary>
internal static class ValueShapes
{
    private const string DateKey = "2027-01-01T09:00:00+02:00";

    public static Shape[] All =>
    [
        Kept("kinds of time", v => (v.Time(), v.Time(DateTimeKind.Local), v.Time(DateTimeKind.Unspecified), DateTime.MaxValue)),
        Kept("offsets and durations", v => (
            new DateTimeOffset(v.Time(DateTimeKind.Unspecified), TimeSpan.FromMinutes(v.Pick(-90, 0, 120))),
            v.OrZero(DateOnly.FromDateTime(v.Time())), v.OrZero(TimeOnly.FromDateTime(v.Time())), v.OrZero(v.Time().TimeOfDay))),
        Kept("texts", v => (v.Text(), DateKey, new List<string> { DateKey, v.Text() }, v.Pick('\0', 'a', '"'))),
        Kept("identifiers", v => (v.OrZero(v.Guid()), new Uri($"../{v.Int()}?a=%20", UriKind.Relative), new Version(1, v.Int()))),
        Kept("integers", v => (ulong.MaxValue, long.MinValue, (byte)v.Int(), BigInteger.Pow(v.Int(), 9))),
        Kept("wide and narrow numbers", v => new Numbers
        {
            Wide = Int128.MaxValue - v.Int(), Narrow = (Half)(v.Int() % 99 / 8.0),
        }),
        Kept("fractions", v => (
            v.Pick(double.NaN, double.PositiveInfinity, double.Epsilon, v.Int() / 7.0),
            v.Pick(float.NegativeInfinity, v.Int() / 7f),
            v.Int() / 7m, decimal.MaxValue)),
        Kept("nullable values", v => (v.OrZero<int?>(0), v.OrZero<DateTime?>(v.Time()), new List<int?> { null, v.Int() })),
        Kept("bytes", v => (v.OrZero(v.Bytes(v.Int() % 9)), new Holder<object> { Value = v.Bytes(3) })),
        Kept("a JSON document", v => new Document { Value = new() { ["a"] = v.Int(), ["b"] = null } }),
        Lost("a complex number", v => new Signal { Value = new(v.Int(), v.Int()) }),
        Lost("a constant address", _ => new Holder<IPAddress> { Value = IPAddress.Loopback }),
        Kept("grain references and addresses", v => new Addresses
        {
            Grain = v.OrZero(v.Grain($"{v.Int()}")), Id = v.OrZero(GrainId.Create("cart", $"{v.Int()}")),
            Stream = v.OrZero(StreamId.Create("orders", v.Guid())), Endpoint = v.OrZero(IPEndPoint.Parse("192.0.2.1:80")),
        }),
        Kept("a record with a null grain reference", v => new Linked(v.OrZero(v.Grain("a")), v.OrZero(GrainId.Parse("a/b")))),
        Lost("null grain references in a list", v => new Holder<List<IShapeGrain?>> { Value = [null, v.Grain("a")] }),
        Lost("a grain key that looks like a date", v => new Linked(v.Grain(DateKey), GrainId.Create("day", DateKey))),
        Kept("a subscription", v => new Holder<PubSubSubscriptionState>
        {
            Value = new(GuidId.GetGuidId(v.Guid()), new("events", StreamId.Create("a", v.Guid())), GrainId.Parse("a/b")),
        }),
        Kept("a sequence token", v => new Holder<StreamSequenceToken> { Value = new EventSequenceTokenV2(v.Int(), v.Int()) }),
        Kept("a text as the root", v => v.TextOrNull()),
        Kept("a number as the root", v => (long)v.Int()),
        Kept("bytes as the root", v => v.Bytes(v.Int() % 9)),
    ];

    internal sealed class Numbers
    {
        public Int128 Wide { get; set; }
        public Half Narrow { get; set; }
    }

    internal sealed class Document
    {
        public JObject? Value { get; set; }
    }

    internal sealed class Signal
    {
        public Complex Value { get; set; }
    }

    internal sealed class Addresses
    {
        public IShapeGrain? Grain { get; set; }
        public GrainId Id { get; set; }
        public StreamId Stream { get; set; }
        public IPEndPoint? Endpoint { get; set; }
    }

    internal sealed record Linked(IShapeGrain? Grain, GrainId Id);
}
