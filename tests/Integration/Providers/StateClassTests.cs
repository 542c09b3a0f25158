using Microsoft.Extensions.DependencyInjection;
using Newtonsoft.Json;
using Orleans.Doozer.Integration.Tests;
using Orleans.Doozer.TestingHost;
using Orleans.Serialization.Serializers;
using Orleans.Storage;

// Orleans reads every class of an assembly with "Orleans" in its name, so this one stands for an application's class.
using Unmarked = System.IO.EnumerationOptions;

namespace Orleans.Doozer.Providers.Tests;

/// <summary>Tests state classes that Orleans' JSON serializer cannot read, and the manual's steps for changing one.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class StateClassTests(SingleNode shared) : IClassFixture<SingleNode>
{
    private const string Name = "state";

    // An earlier version has written this, when the class was Shop.Prefs in the assembly Shop.
    private const string EarlierState = """
        {"$type":"Shop.Prefs, Shop","Color":"red","Removed":7,
        "List":{"$type":"System.Collections.Generic.List`1[[Shop.Prefs, Shop]], System.Private.CoreLib",
        "$values":[{"$type":"Shop.Prefs, Shop","Color":"green"}]},
        "Array":{"$type":"Shop.Prefs[], Shop","$values":[{"$type":"Shop.Prefs, Shop","Color":"blue"}]}}
        """;

    private static readonly GrainId Grain = GrainId.Parse("profile/1");
    private readonly StateFiles _files = new(shared.NewName(), "profiles");

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Write_ClassCannotBeRead_IsRefusedEachTimeWithTheRemedy(bool encrypt)
    {
        var storage = CreateStorage(encrypt);
        await storage.WriteStateAsync("other", Grain, new GrainState<Preferences>(new()));

        for (var count = 0; count < 2; count++)
        {
            var error = await Assert.ThrowsAsync<OrleansException>(
                () => storage.WriteStateAsync(Name, Grain, new GrainState<Unmarked>(new())));
            Assert.Matches($"{typeof(Unmarked).Name} .*GenerateSerializer", error.Message);
        }

        Assert.Null(await shared.Client.GetAsync(_files.Of(Grain, Name)));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task LaterWrite_HasANestedClassThatCannotBeRead_IsCheckedOnlyInATestCluster(bool isTestCluster)
    {
        await using var cluster = isTestCluster ? await StartAsync(_ => { }) : null;
        var storage = cluster?.GetService<IGrainStorage>(0) ?? CreateStorage();
        var state = new GrainState<Preferences>(new());
        await storage.WriteStateAsync(Name, Grain, state);
        state.State!.Extra = new Unmarked();

        var error = await Record.ExceptionAsync(() => storage.WriteStateAsync(Name, Grain, state));

        Assert.Equal(isTestCluster, error is OrleansException);
    }

    [Fact]
    public async Task Read_ClassWasRenamed_NamesTheRemedy()
    {
        await shared.Client.CreateAsync(_files.Of(Grain, Name), EarlierState);

        var error = await Assert.ThrowsAsync<OrleansException>(
            () => CreateStorage().ReadStateAsync(Name, Grain, new GrainState<Preferences>()));

        Assert.Matches(@"(?s)Shop\.Prefs.*SerializationBinder", error.Message);
    }

    [Fact]
    public async Task Class_RenamedMovedAndReshapedAsTheManualShows_ReadsAndKeepsItsStoredNames()
    {
        await using var cluster = await StartAsync(Snippets.KeepStoredName);
        var storage = (DoozerGrainStorage)cluster.GetService<IGrainStorage>(0);
        var path = storage.PathOf(Grain, Name);
        await cluster.Client.CreateAsync(path, EarlierState);
        var state = new GrainState<Preferences>();

        await storage.ReadStateAsync(Name, Grain, state);
        await storage.WriteStateAsync(Name, Grain, state);

        var read = state.State!;
        Assert.Equal(("red", "green", "blue", 12), (read.Theme, read.List![0].Theme, read.Array![0].Theme, read.Added));
        var stored = (await cluster.Client.GetAsync(path))!.Text;
        Assert.Equal(["Shop.Prefs, Shop"], ListTypes(stored));
        Assert.Contains("\"Color\":\"red\"", stored, StringComparison.Ordinal);

        static IEnumerable<string> ListTypes(string json) => json.Split("\"$type\":\"")[1..].Select(rest => rest.Split('"')[0]);
    }

    private static Task<DoozerTestCluster> StartAsync(Action<ISiloBuilder> configure) => TestCluster.StartAsync(
        nodes: 1,
        options => options.ConfigureSilo = silo =>
            configure(silo.AddDoozerGrainStorageAsDefault(storage => storage.Compress = false)));

    private DoozerGrainStorage CreateStorage(bool encrypt = false)
    {
        var silo = shared.Cluster.Node(0).Services;
        var serializer = silo.GetRequiredService<IGrainStorageSerializer>();
        return new(shared.Client, _files, serializer, silo.GetRequiredService<IActivatorProvider>(), TimeProvider.System)
        {
            Codec = ValueCodec.Create(EncryptionKeys.Parse(EncryptionKeys.Generate())),
            Encrypt = encrypt,
        };
    }
}

[GenerateSerializer]
public sealed class Preferences
{
    [Id(0), JsonProperty("Color")]
    public string? Theme { get; set; }

    [Id(1)]
    public int Added { get; set; } = 12;

    [Id(2)]
    public List<Preferences>? List { get; set; }

    [Id(3)]
    public Preferences[]? Array { get; set; }

    [Id(4)]
    public object? Extra { get; set; }
}
