using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Doozer.Integration.Tests;
using Orleans.Doozer.Streaming.Tests;
using Orleans.Doozer.Views.Tests;
using Orleans.Storage;

namespace Orleans.Doozer.Providers.Tests;

[GenerateSerializer]
public class Contact
{
    [Id(0)]
    public string? Email { get; set; }

    [Id(1)]
    public List<Street> Streets { get; set; } = [];

    [Id(2)]
    public object? Extra { get; set; }
}

[GenerateSerializer]
public sealed class DerivedContact : Contact;

[GenerateSerializer]
public sealed record Street([Id(0)] string Name);

[GenerateSerializer]
public sealed record Coupon<T>([property: Id(0)] T Code);

/// <summary>Tests the records that keep a later build, or a silo with other settings, from damaging a storage.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class StorageRecordTests : IsolatedStoreTest
{
    private const string Root = "/grain/shop/Default";
    private const string Name = "contact";

    private static readonly GrainId Grain = GrainId.Parse("contact/1");

    [Theory]
    [InlineData(typeof(Contact), "Email")]
    [InlineData(typeof(Street), "Name")]
    [InlineData(typeof(Coupon<>), "Code")]
    public async Task State_AMemberOfAnyOfItsClassesWasRenamed_IsNeitherReadNorWritten(Type type, string member)
    {
        var contact = new DerivedContact { Email = "ann", Extra = new Coupon<int>(7) };
        using (var earlier = await StartAsync())
        {
            await StorageOf(earlier).WriteStateAsync(Name, Grain, new GrainState<Contact>(contact));
        }

        await RenameInRecordAsync(type, member);
        var before = await Store.Client.RevisionAsync();
        using var host = await StartAsync();

        var read = await Assert.ThrowsAsync<OrleansException>(
            () => StorageOf(host).ReadStateAsync(Name, Grain, new GrainState<Contact>()));
        var write = await Assert.ThrowsAsync<OrleansException>(
            () => StorageOf(host).WriteStateAsync("other", Grain, new GrainState<Contact>(contact)));

        Assert.All([read, write], error => Assert.Matches($"'{member}'.*'Earlier'.*AcceptStateMemberName", error.Message));
        Assert.Equal(before, await Store.Client.RevisionAsync());
        await host.Services.WriteAsync("unrelated", "1");
    }

    [Fact]
    public async Task UniqueKey_ItsMemberWasRenamed_FreesNoValueUntilTheNameIsAccepted()
    {
        using (var earlier = await ViewApplication.StartAsync(Store.Client))
        {
            await earlier.Services.WriteAsync("ann", "taken");
        }

        var record = await RenameInRecordAsync(typeof(Box), nameof(Box.Text));
        using (var renamed = await ViewApplication.StartAsync(Store.Client))
        {
            Assert.Contains("'Earlier'", (await Assert.ThrowsAsync<OrleansException>(renamed.Services.IdsAsync)).Message);
            await Assert.ThrowsAsync<OrleansException>(() => renamed.Services.WriteAsync("bob", "free"));
        }

        using var accepted = await ViewApplication.StartAsync(Store.Client, silo => silo.AddDoozerGrainStorageAsDefault()
            .AddViews<NamedStateGrain>().AcceptStateMemberName<Box>(nameof(Box.Text)));
        Assert.Equal(["ann"], await accepted.Services.IdsAsync());
        Assert.Contains("""["Earlier","Text"]""", (await Store.Client.GetAsync(record))!.Text);
    }

    [Fact]
    public async Task Read_OfAStateFromTheRelease_RecordsOnlyTheApplicationsClassesAndNoState()
    {
        using var host = await StartAsync();
        var storage = (DoozerGrainStorage)StorageOf(host);
        await Store.Client.CreateAsync(storage.PathOf(Grain, Name), """{"Email":"ann"}""");

        await storage.ReadStateAsync(Name, Grain, new GrainState<Contact>());
        await storage.WriteStateAsync("id", Grain, new GrainState<GrainState<int>>(new(1)));

        var records = await Store.Client.WalkAsync($"{Root}/*/*/*").Select(file => file.Path).ToListAsync();
        Assert.Equal([RecordOf(typeof(Contact)), RecordOf(typeof(Street))], records);
        Assert.Equal(2, await storage.ListAsync(default).CountAsync());
    }

    [Theory]
    [InlineData("narrow token")]
    [InlineData("full store")]
    [InlineData("damaged record")]
    public async Task State_RecordsCannotBeUsed_IsStillReadAndWritten(string obstacle)
    {
        await using var cluster = await TestCluster.StartAsync(1, options => options.ConfigureNode = (_, node) =>
            node.MaxStoreBytes = 1_000_000);
        var store = obstacle == "full store" ? cluster.DefaultStore : Store;
        await store.Client.CreateAsync(new StateFiles("shop", "Default").Of(Grain, Name), new string(' ', 2000) + "{}");
        var client = store.Client;
        if (obstacle == "narrow token")
        {
            client = store.Connect(token: await store.CreateTokenAsync("shop", write: [$"{Root}/*/{Name}"])).Client;
        }
        else
        {
            await client.CreateAsync(obstacle == "full store" ? "/ballast" : RecordOf(typeof(Contact)), new byte[1_000_000]);
        }

        using var host = await StartAsync(encrypt: true, client);
        var state = new GrainState<Contact>();

        await StorageOf(host).ReadStateAsync(Name, Grain, state);
        await StorageOf(host).WriteStateAsync(Name, Grain, state);

        Assert.True(await IsEncryptedAsync(store.Client, Grain));
    }

    /// <summary>Each step starts a silo with that setting, which writes a new state. A plus marks those that are encrypted.</summary>
    [Theory]
    [InlineData("null true+ null+ null+ false null")]
    [InlineData("true+ undo null true+ null+")]
    public async Task NewState_AfterSilosWithOtherSettings_IsEncryptedUntilThatIsTurnedOff(string steps)
    {
        foreach (var (index, step) in steps.Split(' ').Index())
        {
            if (step == "undo")
            {
                var record = (await Store.Client.GetAsync(OrleansFiles.EncryptionRecord(Root)))!;
                await Store.Client.SetAsync(record.Path, record.DecodeValue(Batches.Keys), record.Revision);
                continue;
            }

            using var host = await StartAsync(bool.TryParse(step.TrimEnd('+'), out var encrypt) ? encrypt : null);
            var grain = GrainId.Parse($"contact/{index}");

            await StorageOf(host).WriteStateAsync(Name, grain, new GrainState<Contact>(new()));

            Assert.Equal(step.EndsWith('+'), await IsEncryptedAsync(Store.Client, grain));
        }
    }

    [Fact]
    public async Task NewState_SiloHasLostTheSettingAndTheKey_IsRefusedWithTheRecord()
    {
        using (var earlier = await StartAsync(encrypt: true))
        {
            await earlier.Services.WriteAsync("ann", "1");
        }

        using var host = await ViewApplication.StartAsync(Store.Client, silo => silo.AddDoozerGrainStorageAsDefault());

        var error = await Assert.ThrowsAsync<OrleansException>(
            () => StorageOf(host).WriteStateAsync(Name, Grain, new GrainState<Contact>(new())));

        Assert.Contains(OrleansFiles.EncryptionRecord(Root), error.Message);
        Assert.DoesNotContain(await Store.Client.WalkAsync($"{Root}/*/*").ToListAsync(), file => file.Path.EndsWith(Name, StringComparison.Ordinal));
    }

    private static IGrainStorage StorageOf(IHost host) => host.Services.GetRequiredService<IGrainStorage>();

    private static string RecordOf(Type type) => OrleansFiles.MemberRecord(Root, $"{type.FullName}, {type.Assembly.GetName().Name}");

    private static async Task<bool> IsEncryptedAsync(IDoozer client, GrainId grain) =>
        ValueCodec.IsEncrypted((await client.GetAsync(new StateFiles("shop", "Default").Of(grain, Name)))!.Value.Span);

    private Task<IHost> StartAsync(bool? encrypt = null, IDoozer? client = null) => ViewApplication.StartAsync(
        client ?? Store.Client,
        silo => silo.AddDoozerGrainStorageAsDefault(storage => (storage.Encrypt, storage.EncryptionKeys) = (encrypt, Batches.Keys)));

    /// <summary>Makes the record that of a build in which the member had another name.</summary>
    private async Task<string> RenameInRecordAsync(Type type, string member)
    {
        var record = (await Store.Client.GetAsync(RecordOf(type)))!;
        await Store.Client.SetAsync(record.Path, Encoding.UTF8.GetBytes(record.Text.Replace(member, "Earlier")), record.Revision);
        return record.Path;
    }
}
