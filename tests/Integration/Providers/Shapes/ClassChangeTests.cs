using Newtonsoft.Json;

namespace Orleans.Doozer.Providers.Tests.Shapes;

/// <summary>Reads what an earlier build of an application has written.</summary>
public sealed class ClassChangeTests
{
    private static readonly Serializers Json = Serializers.Default;

    [Fact]
    public void NewParameters_MarkedFile_GetTheirDefaultsButAStoredZeroDoesNot()
    {
        var read = Json.ReadAs<First, Second>(Json.Corrected, new(0, null));

        Assert.Equal(new(0, null, "free", 5, DayOfWeek.Monday), read);
    }

    [Fact]
    public void NewParameters_FileOfOrleans_GetZeroBecauseItOmitsZeros()
    {
        var read = Json.ReadAs<First, Second>(Json.Orleans, new(0, null));

        Assert.Equal(new(0, null, null, 0, null), read);
    }

    [Fact]
    public void NewParameters_InAListAsTheRoot_GetTheirDefaults()
    {
        var json = $"{Json.Corrected.Serialize<List<First>>([new(0, null)])}"
            .Replace("+First", "+Second", StringComparison.Ordinal);

        Assert.Equal(5, Json.Corrected.Deserialize<List<Second>>(new(json))![0].Seats);
    }

    [Fact]
    public void NewParameter_OfARecordStruct_GetsItsDefault() =>
        Assert.Equal(new(0, 5), Json.ReadAs<Narrow, Wide>(Json.Corrected, new(0)));

    [Fact]
    public void Parameter_ThatTheApplicationOmitsWhenZero_NeverGetsItsDefault() =>
        Assert.Equal(0, Json.Copy(new Omitting(0)).Count);

    [Fact]
    public void Members_NoLongerNullable_KeepTheirInitialValues()
    {
        var read = Json.ReadAs<Optional, Mandatory>(Json.Corrected, new());

        Assert.Equal((7, "none", 9), (read.Count, read.Name, read.Added));
        Assert.Empty(read.Tags);
    }

    [Fact]
    public void Parameters_NoLongerNullable_AreRead() =>
        Assert.Equal(new(0), Json.ReadAs<Optional, Narrow>(Json.Corrected, new()));

    [Fact]
    public void Parameter_ForARemovedMember_ReceivesItsValue() =>
        Assert.Equal(6, Json.ReadAs<First, Migrating>(Json.Corrected, new(3, null)).Doubled);

    [Fact]
    public void UnreadableMember_ThatOrleansSkipsInItsFile_KeepsItsInitialValue()
    {
        var json = Json.Orleans.Serialize(new Guarded { Count = 7 }.Hold(new EnumerationOptions()));

        var read = Json.Corrected.Deserialize<Guarded>(json)!;

        Assert.Equal((null, 7), (read.Extra, read.Count));
        for (var length = 1; length < json.Length; length++)
        {
            Assert.ThrowsAny<JsonException>(() => Json.Corrected.Deserialize<Guarded>(new(json.ToMemory()[..length])));
        }
    }

    private readonly record struct Narrow(int Count);

    private readonly record struct Wide(int Count = 1, int Seats = 5);

    private sealed record First(int Count, string? Note);

    private sealed record Second(
        int Count = 1, string? Note = "none", string? Tier = "free", int Seats = 5, DayOfWeek? Day = DayOfWeek.Monday);

    private sealed record Omitting([property: JsonProperty(DefaultValueHandling = DefaultValueHandling.Ignore)] int Count = 5);

    private sealed class Optional
    {
        public int? Count { get; set; }
        public string? Name { get; set; }
        public List<string>? Tags { get; set; }
    }

    private sealed class Mandatory
    {
        public int Count { get; set; } = 7;
        public string Name { get; set; } = "none";
        public List<string> Tags { get; set; } = [];
        public int Added { get; set; } = 9;
    }

    private sealed class Migrating(int count)
    {
        public int Doubled { get; set; } = count * 2;
    }

    private sealed class Guarded
    {
        public object? Extra { get; private set; }
        public int Count { get; set; }

        public Guarded Hold(object extra)
        {
            Extra = extra;
            return this;
        }
    }
}
