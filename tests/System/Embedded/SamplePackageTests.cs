using System.Reflection;

namespace Orleans.Doozer.SystemTests.Embedded;

/// <summary>Builds samples as new applications that reference only one of Doozer's packages.</summary>
[Collection(NodeTests.Name)]
[Trait(Tier.Name, Tier.Scheduled)]
public sealed class SamplePackageTests(PackageFolder folder) : IClassFixture<PackageFolder>
{
    private static readonly string[] Sources = ["EmbeddedSilo/ShopGrain.cs", "EmbeddedSilo.Contracts/IShopGrain.cs"];

    [Fact]
    public async Task DevelopmentSilo_KilledAndRestarted_KeepsItsOrders()
    {
        var samples = Path.Combine(Programs.Root, "client/Samples");
        var items = Sources.Select(file => $"""<Compile Include="{samples}/{file}" />""")
            .Append($"""<PackageReference Include="Orleans.Doozer.Embedded" Version="{folder.Version}" />""");
        var code = await File.ReadAllTextAsync($"{samples}/EmbeddedSilo/Program.cs");
        folder.WriteProject("orders", items, code, "Microsoft.NET.Sdk.Web");
        var program = await folder.BuildAsync("orders");
        var ports = TestPorts.Take(2, 5_000, 10_000, 15_000, 20_000);

        Assert.Equal("1", await StartOrderAndKillAsync(program, ports[0], ports[1]));
        Assert.Equal("2", await StartOrderAndKillAsync(program, ports[0], ports[1]));
    }

    [Fact]
    public async Task MigrationSample_SwitchedWhileRedisIsOff_Serves()
    {
        var sample = Path.Combine(Programs.Root, "client/Samples/Migration");
        var orleans = typeof(Grain).Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()!
            .InformationalVersion.Split('+', ' ')[0].TrimEnd('.');
        string[] items =
        [
            $"""<Compile Include="{sample}/CartGrain.cs" />""",
            $"""<PackageReference Include="Orleans.Doozer.Migration" Version="{folder.Version}" />""",
            $"""<PackageReference Include="Microsoft.Orleans.Server" Version="{orleans}" />""",
            $"""<PackageReference Include="Microsoft.Orleans.Clustering.Redis" Version="{orleans}" />""",
            $"""<PackageReference Include="Microsoft.Orleans.Reminders.Redis" Version="{orleans}" />""",
        ];
        folder.WriteProject("carts", items, await File.ReadAllTextAsync($"{sample}/Program.cs"), "Microsoft.NET.Sdk.Web");
        var program = await folder.BuildAsync("carts");
        var ports = TestPorts.Take(3, 5_000, 10_000, 15_000, 20_000);

        Assert.Empty(await StartOrderAndKillAsync(
            program, ports[0], ports[1], "/carts/ann/tea",
            "--UseDoozer=true", $"--ConnectionStrings:redis=127.0.0.1:{ports[2]}"));
    }

    private static async Task<string> StartOrderAndKillAsync(
        string program, int doozerPort, int httpPort, string path = "/orders/north", params string[] settings)
    {
        var url = $"http://127.0.0.1:{httpPort}";
        using var silo = new ChildProcess(Programs.StartInfo(
            program, [$"--Orleans:Doozer:Address=127.0.0.1:{doozerPort}", $"--urls={url}", .. settings],
            Path.GetDirectoryName(program)!));
        var line = "";
        while (!line.Contains("Application started", StringComparison.Ordinal))
        {
            line = await silo.Process.StandardOutput.ReadLineAsync().WaitAsync(TestTimes.Hang)
                ?? throw new InvalidOperationException($"the silo exited: {await silo.Process.StandardError.ReadToEndAsync()}");
        }

        using var http = new HttpClient();
        using var response = await http.PostAsync(new Uri($"{url}{path}"), null);
        return await response.EnsureSuccessStatusCode().Content.ReadAsStringAsync();
    }
}
