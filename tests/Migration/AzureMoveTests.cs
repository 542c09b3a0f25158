using Microsoft.Extensions.DependencyInjection;
using Orleans.Configuration;
using Orleans.Storage;

namespace Orleans.Doozer.Migration.Tests;

[Trait(Tier.Name, Tier.Scheduled)]
public sealed class AzureMoveTests(AzuriteFixture servers) : IClassFixture<AzuriteFixture>
{
    private readonly string _serviceId = Deployment.NewId();

    private Deployment Doozer => Deployment.InDoozer(servers.Doozer, _serviceId);

    [Fact]
    public Task Application_MovedFromBlobsAndBack_KeepsEveryStateReminderAndSubscription() =>
        RoundTrip.RunAsync(servers.DeployOnBlobs(_serviceId) with { HasAmbiguousIds = true }, servers.Doozer);

    [Fact]
    public Task Application_MovedFromTablesAndBack_KeepsEveryStateReminderAndSubscription() =>
        RoundTrip.RunAsync(servers.DeployOnTables(_serviceId) with { HasAmbiguousIds = true }, servers.Doozer);

    [Fact]
    public async Task Finish_OldSiloRunsOrClusterIdIsWrong_Fails()
    {
        var tables = servers.DeployOnTables(_serviceId);
        await using var shop = await tables.StartAsync();

        await tables.CopyTo(Doozer).FinishAsync().FailsAsync(CopyProblemKind.SiloRunning, "Stop it");
        await (tables with { ClusterId = "green" }).CopyTo(Doozer).FinishAsync().FailsAsync(CopyProblemKind.UnknownCluster);
    }

    [Fact]
    public async Task Pass_KeyWithAnUnderscoreInATable_FailsInsteadOfGuessingItsId()
    {
        var tables = servers.DeployOnTables(_serviceId);
        await tables.RunAsync(shop => shop.Cart("john_doe").SetAsync("tea"));

        await tables.CopyTo(Doozer).FinishAsync().FailsAsync(CopyProblemKind.ProviderFailed, "cart_john_doe");
    }

    [Fact]
    public async Task Pass_IdsCollideInATable_Fails()
    {
        await Doozer.RunAsync(shop => Task.WhenAll(shop.Cart("a/b").SetAsync("one"), shop.Cart("a#b").SetAsync("two")));

        await Doozer.CopyTo(servers.DeployOnTables(_serviceId)).FinishAsync()
            .FailsAsync(CopyProblemKind.VerificationFailed, "keeps the IDs apart");
    }

    [Fact]
    public Task SingleCall_Blobs_KeepsEveryAnswer() =>
        SingleCallTrip.RunAsync(servers.DeployOnBlobs(_serviceId), servers.Doozer, hasAmbiguousKeys: true);

    [Fact]
    public async Task SingleCall_BlobNamesDoNotShowTheKeys_MovesThemAfterTheirAnswers()
    {
        string[] carts = [@"CORP\bob", "eu/../ann"];
        var app = new MovingShop(servers.DeployOnBlobs(_serviceId), servers.Doozer.ConnectionString);
        await app.RunOnOldAsync(shop => Task.WhenAll(carts.Select(cart => shop.Cart(cart).SetAsync(cart))));

        await app.FailsAsync("in rehearse", CopyProblemKind.AmbiguousKey, "backslash", "'CORP/bob'");
        app.Configure = move => move.Identify = record => record.WithSeparator("cart", '\\');
        app.Configure += move => move.ExtraGrains.Add(GrainId.Create("cart", carts[1]));
        await app.SucceedsAsync("in finish", "2 removed");

        await app.RunOnDoozerAsync(async shop => Assert.Equal(carts, await Task.WhenAll(carts.Select(cart => shop.Cart(cart).GetAsync()))));
    }

    [Fact]
    public Task SingleCall_Tables_KeepsEveryAnswer() =>
        SingleCallTrip.RunAsync(servers.DeployOnTables(_serviceId), servers.Doozer, hasAmbiguousKeys: true);

    [Fact]
    public Task SingleCall_RandomIdsInATable_RecoversOrReportsEach() =>
        RandomIds.RunAsync(servers.DeployOnTables(_serviceId), servers.Doozer);

    [Fact]
    public async Task SingleCall_TableFromSettingsAndStreamWithUnderscores_MovesAfterItsAnswer()
    {
        var app = new MovingShop(servers.Deploy(_serviceId, (_, _) => { }), servers.Doozer.ConnectionString);
        app.Settings["ConnectionStrings:tables"] = servers.Connection;
        app.Settings["EmptyStorages"] = "Default, named";
        foreach (var storage in Shop.Storages)
        {
            app.Settings[$"Orleans:GrainStorage:{storage}:ProviderType"] = "AzureTableStorage";
            app.Settings[$"Orleans:GrainStorage:{storage}:ConnectionName"] = "tables";
        }

        const string Stream = "pubsubrendezvous/events/chat_room/a_b";
        await app.RunOnOldAsync(shop => shop.Services.GetRequiredKeyedService<IGrainStorage>("PubSubStore")
            .WriteStateAsync("PubSubRendezvousGrain", GrainId.Parse(Stream), new GrainState<Text>(new())));

        await app.FailsAsync("in finish", CopyProblemKind.AmbiguousKey, "AsStream");
        app.Configure = move => move.Identify =
            record => record.AsStream("events", "news") ?? record.AsStream("events", "chat_room");
        await app.SucceedsAsync("in finish");

        var path = $"/grain/{_serviceId}/PubSubStore/{DoozerPath.Escape(Stream)}/PubSubRendezvousGrain";
        Assert.NotNull(await servers.Doozer.Client.GetAsync(path));
    }

    [Fact]
    public Task SingleCall_OwnContainerFactory_Fails()
    {
        var usual = new AzureBlobStorageOptions().BuildContainerFactory;
        var blobs = servers.DeployOnBlobs(_serviceId).With(silo => silo.Services.Configure<AzureBlobStorageOptions>(
            "named", options => options.BuildContainerFactory = (services, own) => usual(services, own)));

        return new MovingShop(blobs, servers.Doozer.ConnectionString)
            .FailsAsync("in rehearse", CopyProblemKind.Configuration, "BuildContainerFactory");
    }
}
