using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Newtonsoft.Json;
using Newtonsoft.Json.Converters;
using Newtonsoft.Json.Serialization;
using Orleans.Serialization;
using Orleans.Storage;

namespace Orleans.Doozer.Providers.Tests.Shapes;

/// <summary>The corrected serializer's format, and what it keeps of an application's settings.</summary>
[Collection(nameof(ShapeCatalog))]
public sealed class StateJsonTests
{
    private static readonly Serializers Json = Serializers.Default;

    private static readonly Dictionary<string, Action<JsonSerializerSettings>> Settings = new()
    {
        ["naming strategy"] = json =>
            json.ContractResolver = new DefaultContractResolver { NamingStrategy = new SnakeCaseNamingStrategy() },
        ["converter"] = json => json.Converters.Add(new StringEnumConverter()),
        ["indented"] = json => json.Formatting = Formatting.Indented,
        ["few type names"] = json => json.TypeNameHandling = TypeNameHandling.Auto,
        ["metadata anywhere"] = json => json.MetadataPropertyHandling = MetadataPropertyHandling.ReadAhead,
        ["no unknown members"] = json => json.MissingMemberHandling = MissingMemberHandling.Error,
        ["included zeros"] = json => json.DefaultValueHandling = DefaultValueHandling.Include,
        ["replaced values"] = json => json.ObjectCreationHandling = ObjectCreationHandling.Replace,
    };

    public static TheoryData<string> SettingNames => [.. Settings.Keys];

    [Theory]
    [MemberData(nameof(SettingNames))]
    public void Settings_ChangedByTheApplication_KeepWhatOrleansKeepsWithThem(string name)
    {
        var json = new Serializers(Settings[name]);
        var shapes = ShapeCatalog.All.Where(each => each.OrleansKeepsIt);
        if (name == "no unknown members")
        {
            // Orleans' serializer does not know its private field.
            shapes = shapes.Where(each => each.Name != "lazy collections");
        }

        foreach (var (shape, number) in shapes.SelectMany(_ => Enumerable.Range(0, 2), ValueTuple.Create))
        {
            var state = shape.Create(json.Values(number));
            if (FindFailure(json.Orleans, json.Orleans) is null)
            {
                Assert.Null(FindFailure(json.Corrected, json.Corrected));
                Assert.Null(FindFailure(json.Orleans, json.Corrected));
                Assert.Null(FindFailure(json.Corrected, json.Orleans));
            }

            string? FindFailure(IGrainStorageSerializer writer, IGrainStorageSerializer reader)
            {
                var error = Record.Exception(
                    () => Assert.Equal(Description.Of(state), Description.Of(shape.Read(reader, shape.Write(writer, state)))));
                return error is null ? null : $"{shape.Name}, from {writer} to {reader}: {error.Message}";
            }
        }
    }

    [Fact]
    public void Resolver_OfTheApplication_IsCorrectedButKeepsItsNamesAndExclusions()
    {
        var json = new Serializers(settings => settings.ContractResolver = new Discreet());
        var before = $"{json.Orleans.Serialize(new Account())}";

        var stored = $"{json.Corrected.Serialize(new Account { IsActive = false, Password = "secret" })}";

        Assert.EndsWith("\"is_active\":false}", stored, StringComparison.Ordinal);
        Assert.False(json.Corrected.Deserialize<Account>(new(stored))!.IsActive);
        Assert.Equal(before, $"{json.Orleans.Serialize(new Account())}");
    }

    [Fact]
    public void Correct_AnotherSerializerOrOtherSettings_ReturnsThatSerializer()
    {
        var own = new OrleansJsonSerializerOptions
        {
            JsonSerializerSettings = OrleansJsonSerializerSettings.GetDefaultSerializerSettings(Json.Services),
        };
        IGrainStorageSerializer[] others =
        [
            new OrleansGrainStorageSerializer(Json.Services.GetRequiredService<Serializer>()),
            new JsonGrainStorageSerializer(new(Options.Create(own))),
        ];

        Assert.All(others, other => Assert.Same(other, StateJson.Correct(other, Json.Services)));
    }

    [Fact]
    public void Serialize_OrdinaryState_HasTheStoredFormat()
    {
        var state = new Holder<List<Item>> { Value = [new()] };

        var json = $"{Json.Corrected.Serialize(state)}";

        Assert.Matches("""^\{"\$id":"1","\$type":"[^"]+","\$ref":null,"Value":\[\{"\$id":"2","Name":null,"Count":0}]}$""", json);
    }

    [Theory]
    [InlineData("")]
    [InlineData(" \r\n\t")]
    [InlineData("{} {}")]
    public void Deserialize_NotOneJsonValue_Throws(string json) =>
        Assert.ThrowsAny<JsonException>(() => Json.Corrected.Deserialize<Item>(new(json)));

    [Fact]
    public void Deserialize_JsonNull_ReturnsNull() => Assert.Null(Json.Corrected.Deserialize<Item>(new("null")));

    [Fact]
    public void Text_IsLong_KeepsPairsThatSpanTwoBuffers()
    {
        foreach (var padding in Enumerable.Range(0, 3))
        {
            var text = new string('a', padding) + string.Concat(Enumerable.Repeat("\U0001F600", 5_000));

            Assert.Equal(text, Json.Copy(text));
        }
    }

    [Fact]
    public void Text_HasLoneSurrogatesAmongEscapes_ComesBackAndIsValidJson()
    {
        var random = new Random(1);
        string[] pieces = ["\uD83D", "\uDE00", "\\", "\"", "ud83d", "\\ud83d", "é", new('a', 100)];
        for (var count = 0; count < 500; count++)
        {
            var text = string.Concat(random.GetItems(pieces, random.Next(1, 12)));
            var state = new Dictionary<string, string> { [text] = text };

            var stored = Json.Corrected.Serialize(state).ToArray();

            Assert.Equal(state, Json.Copy(state));
            Assert.True(System.Text.Unicode.Utf8.IsValid(stored) && StateRepair.IsJson(stored));
            Assert.Single(Json.Orleans.Deserialize<Dictionary<string, string>>(new(stored))!);
        }
    }

    [Fact]
    public void OnClass_EachWriteAndRead_ReceivesTheDeclaredAndTheNamedClasses()
    {
        var serializer = (StateJson)StateJson.Correct(Json.Orleans, Json.Services);
        HashSet<Type> classes = [];
        serializer.OnClass = type => classes.Add(type);
        for (var count = 0; count < 2; count++)
        {
            var json = serializer.Serialize<object>(new Holder<Item> { Value = new SpecialItem() });
            RequireAll();
            serializer.Deserialize<object>(json);
            RequireAll();
        }

        void RequireAll()
        {
            Assert.Equal([typeof(object), typeof(Holder<Item>), typeof(SpecialItem)], classes);
            classes.Clear();
        }
    }

    private sealed class Account
    {
        [Id(0)] public bool IsActive { get; set; } = true;
        [Id(1)] public string? Password { get; set; }
    }

    private sealed class Discreet : DefaultContractResolver
    {
        public Discreet() => NamingStrategy = new SnakeCaseNamingStrategy();

        protected override IList<JsonProperty> CreateProperties(Type type, MemberSerialization memberSerialization) =>
            [.. base.CreateProperties(type, memberSerialization).Where(each => each.UnderlyingName != nameof(Account.Password))];
    }
}
