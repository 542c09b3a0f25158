namespace Orleans.Doozer.Migration.Tests;

[Trait(Tier.Name, Tier.Scheduled)]
public sealed class AzureMoveTests(AzuriteFixture servers) : IClassFixture<AzuriteFixture>
{
    private readonly string _serviceId = Deployment.NewId();

    private Deployment Doozer => Deployment.InDoozer(servers.Doozer, _serviceId);

    [Fact]
    public Task Application_MovedFromBlobsAndBack_KeepsEveryStateReminderAndSubscription() =>
        RoundTrip.RunAsync(servers.DeployOnBlobs(_serviceId), servers.Doozer);

    [Fact]
    public Task Application_MovedFromTablesAndBack_KeepsEveryStateReminderAndSubscription() =>
        RoundTrip.RunAsync(servers.DeployOnTables(_serviceId), servers.Doozer);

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
}
