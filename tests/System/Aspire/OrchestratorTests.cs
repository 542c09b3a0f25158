using System.Runtime.InteropServices;
using Orleans.Doozer.SystemTests.Documentation;

namespace Orleans.Doozer.SystemTests;

/// <summary>Runs the packages under Aspire's orchestrator, which only these tests download.</summary>
[Collection(NodeTests.Name)]
[Trait(Tier.Name, Tier.Scheduled)]
public sealed class OrchestratorTests(PackageFolder folder) : IClassFixture<PackageFolder>
{
    private string SdkVersion => folder.VersionOf("Aspire.Hosting.Dotnet");

    [Theory]
    [InlineData("exited with 3", "1")]
    [InlineData("exited with 0: 12", "1", "data-of-one")]
    [InlineData("exited with 0: 12", "3", "data-of-three")]
    public async Task AppHost_RestartedQuickly_ServesAndKeepsOnlyPersistentData(string read, params string[] arguments)
    {
        var program = await BuildAsync();

        var environment = CreateEnvironment(program);
        var run = await Programs.RunAsync(program, [Programs.Doozer, .. arguments], environment: environment, seconds: 300);

        string[] expected = ["put /price exited with 0", $"get /price {read}", "put /stock exited with 0"];
        var isComplete = expected.All(line => run.Output.Contains(line, StringComparison.Ordinal));
        Assert.True(run.ExitCode == 0 && isComplete, $"the AppHost exited with {run.ExitCode}: {run.Output}{run.Error}");
    }

    [Fact]
    public async Task GuidesAppHost_BuiltAsPrinted_ConnectsItsProjectToTheCluster()
    {
        var program = await BuildGuidesAppHostAsync();
        using var directory = new ScratchDirectory();
        var result = Path.Combine(directory.Path, "result");
        var ports = TestPorts.Take(2);
        var environment = CreateEnvironment(program);
        environment["RESULT_FILE"] = result;

        // The template's launch profile would configure the dashboard.
        environment["ASPNETCORE_URLS"] = $"http://127.0.0.1:{ports[0]}";
        environment["ASPIRE_DASHBOARD_OTLP_ENDPOINT_URL"] = $"http://127.0.0.1:{ports[1]}";
        environment["ASPIRE_ALLOW_UNSECURED_TRANSPORT"] = "true";
        environment["ASPIRE_DASHBOARD_TELEMETRY_OPTOUT"] = "true";
        environment["ASPIRE_VERSION_CHECK_DISABLED"] = "true";

        using var host = ChildProcess.StartWithLog("apphost", Programs.StartInfo(program, [], directory.Path, null, environment));
        await host.UntilAsync(
            () => new FileInfo(result) is { Exists: true, Length: > 0 }, "the project has counted", TimeSpan.FromMinutes(4));
        await host.StopAsync().WaitAsync(TestTimes.Hang);

        Assert.Equal("12", await File.ReadAllTextAsync(result));
    }

    // The nodes need only the SDK, so the orchestrator gets no container runtime.
    private static Dictionary<string, string> CreateEnvironment(string program) => new()
    {
        ["PATH"] = Path.GetFullPath("../../..", RuntimeEnvironment.GetRuntimeDirectory()),
        ["DOCKER_HOST"] = $"unix://{program}.absent",
    };

    private Task<string> BuildGuidesAppHostAsync()
    {
        const string Shop = """
            using Orleans.Doozer;

            var builder = Host.CreateApplicationBuilder(args);
            builder.Services.AddDoozerClient(builder.Configuration.GetConnectionString("coordination")!);
            using var host = builder.Build();
            await host.StartAsync();
            var stock = await new Counter(host.Services.GetRequiredService<IDoozer>(), "/stock").AddAsync(12);
            File.WriteAllText(builder.Configuration["RESULT_FILE"]!, $"{stock}");
            await host.StopAsync();
            """;
        folder.WriteProject("Shop", [folder.ReferenceTo("Orleans.Doozer.Client")], Shop, "Microsoft.NET.Sdk.Web");

        string[] items = [folder.ReferenceTo("Orleans.Doozer.Aspire.Hosting"), folder.ReferenceTo("Aspire.Hosting.Dotnet")];
        var code = Manual.Blocks(Manual.Read("docs/guides/aspire.md"), "csharp").First();
        folder.WriteProject("guide", items, code, $"Aspire.AppHost.Sdk/{SdkVersion}");
        return folder.BuildAsync("guide");
    }

    private async Task<string> BuildAsync()
    {
        string[] packages =
        [
            folder.ReferenceTo("Orleans.Doozer.Aspire.Hosting"),
            $"""<PackageReference Include="Aspire.Hosting.Testing" Version="{SdkVersion}" />""",
        ];
        var code = await File.ReadAllTextAsync(Path.Combine(Programs.Root, "tests/System/Aspire/AppHost/Program.cs"));
        folder.WriteProject("apphost", packages, code, $"Aspire.AppHost.Sdk/{SdkVersion}");
        return await folder.BuildAsync("apphost");
    }
}
