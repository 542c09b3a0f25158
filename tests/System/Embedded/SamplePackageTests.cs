namespace Orleans.Doozer.SystemTests.Embedded;

/// <summary>Builds the embedded sample as a new application that references only one package.</summary>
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
        var (build, program) = await folder.TryBuildAsync("orders");
        Assert.True(build.ExitCode == 0, $"the application did not build: {build.Output}");
        var ports = TestPorts.Take(2, 5_000, 10_000, 15_000, 20_000);

        Assert.Equal("1", await StartOrderAndKillAsync(program, ports[0], ports[1]));
        Assert.Equal("2", await StartOrderAndKillAsync(program, ports[0], ports[1]));
    }

    private static async Task<string> StartOrderAndKillAsync(string program, int doozerPort, int httpPort)
    {
        var url = $"http://127.0.0.1:{httpPort}";
        using var silo = new ChildProcess(Programs.StartInfo(
            program, [$"--Orleans:Doozer:Address=127.0.0.1:{doozerPort}", $"--urls={url}"], Path.GetDirectoryName(program)!));
        var line = "";
        while (!line.Contains("Application started", StringComparison.Ordinal))
        {
            line = await silo.Process.StandardOutput.ReadLineAsync().WaitAsync(TestTimes.Hang)
                ?? throw new InvalidOperationException($"the silo exited: {await silo.Process.StandardError.ReadToEndAsync()}");
        }

        using var http = new HttpClient();
        using var response = await http.PostAsync(new Uri($"{url}/orders/north"), null);
        return await response.EnsureSuccessStatusCode().Content.ReadAsStringAsync();
    }
}
