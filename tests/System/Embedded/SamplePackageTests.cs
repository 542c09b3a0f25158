namespace Orleans.Doozer.SystemTests.Embedded;

/// <summary>Builds samples as new applications that reference only the packages which their projects name.</summary>
[Collection(NodeTests.Name)]
[Trait(Tier.Name, Tier.Scheduled)]
public sealed class SamplePackageTests(PackageFolder folder) : IClassFixture<PackageFolder>
{
    private static readonly string[] Sources =
        ["EmbeddedSilo/ShopGrain.cs", "EmbeddedSilo/ReviewGrain.cs", "EmbeddedSilo.Contracts/IShopGrain.cs"];

    [Fact]
    public async Task DevelopmentSilo_KilledAndRestarted_KeepsItsOrders()
    {
        var samples = Path.Combine(Programs.Root, "client/Samples");
        var items = Sources.Select(file => $"""<Compile Include="{samples}/{file}" />""")
            .Append(folder.ReferenceTo("Orleans.Doozer.Embedded")).Append(folder.ReferenceTo("Orleans.Doozer.Streaming"));
        var code = await File.ReadAllTextAsync($"{samples}/EmbeddedSilo/Program.cs");
        folder.WriteProject("orders", items, code, "Microsoft.NET.Sdk.Web");
        var program = await folder.BuildAsync("orders");
        var silo = new DevelopmentSilo(program);

        Assert.Equal("1", await StartOrderAndKillAsync(silo, "/orders/north"));
        Assert.Equal("2", await StartOrderAndKillAsync(silo, "/orders/north"));
    }

    [Fact]
    public async Task MigrationSample_SwitchedWhileRedisIsOff_Serves()
    {
        var sample = Path.Combine(Programs.Root, "client/Samples/Migration");
        string[] items =
        [
            $"""<Compile Include="{sample}/CartGrain.cs" />""",
            folder.ReferenceTo("Orleans.Doozer.Migration"),
            folder.ReferenceTo("Microsoft.Orleans.Server"),
            folder.ReferenceTo("Microsoft.Orleans.Clustering.Redis"),
            folder.ReferenceTo("Microsoft.Orleans.Reminders.Redis"),
        ];
        folder.WriteProject("carts", items, await File.ReadAllTextAsync($"{sample}/Program.cs"), "Microsoft.NET.Sdk.Web");
        var program = await folder.BuildAsync("carts");
        var silo = new DevelopmentSilo(program, "--UseDoozer=true", $"--ConnectionStrings:redis=127.0.0.1:{TestPorts.Take()}");

        Assert.Empty(await StartOrderAndKillAsync(silo, "/carts/ann/tea"));
    }

    private static async Task<string> StartOrderAndKillAsync(DevelopmentSilo silo, string path)
    {
        using var process = await silo.StartAsync();
        return await silo.PostAsync(path);
    }
}
