using System.Runtime.InteropServices;

namespace Orleans.Doozer.SystemTests;

/// <summary>Runs the packages under Aspire's orchestrator, which only this test downloads.</summary>
[Collection(NodeTests.Name)]
[Trait(Tier.Name, Tier.Scheduled)]
public sealed class OrchestratorTests(PackageFolder folder) : IClassFixture<PackageFolder>
{
    [Theory]
    [InlineData("exited with 3", "1")]
    [InlineData("exited with 0: 12", "1", "data-of-one")]
    [InlineData("exited with 0: 12", "3", "data-of-three")]
    public async Task AppHost_RestartedQuickly_ServesAndKeepsOnlyPersistentData(string read, params string[] arguments)
    {
        var program = await BuildAsync();

        // The nodes need only the SDK, so the orchestrator gets no container runtime.
        var environment = new Dictionary<string, string>
        {
            ["PATH"] = Path.GetFullPath("../../..", RuntimeEnvironment.GetRuntimeDirectory()),
            ["DOCKER_HOST"] = $"unix://{program}.absent",
        };
        var run = await Programs.RunAsync(program, [Programs.Doozer, .. arguments], environment: environment, seconds: 300);

        string[] expected = ["put /price exited with 0", $"get /price {read}", "put /stock exited with 0"];
        var isComplete = expected.All(line => run.Output.Contains(line, StringComparison.Ordinal));
        Assert.True(run.ExitCode == 0 && isComplete, $"the AppHost exited with {run.ExitCode}: {run.Output}{run.Error}");
    }

    private async Task<string> BuildAsync()
    {
        var aspire = folder.VersionOf("Aspire.Hosting");
        string[] packages =
        [
            $"""<PackageReference Include="Orleans.Doozer.Aspire.Hosting" Version="{folder.Version}" />""",
            $"""<PackageReference Include="Aspire.Hosting.Testing" Version="{aspire}" />""",
        ];
        var code = await File.ReadAllTextAsync(Path.Combine(Programs.Root, "tests/System/Aspire/AppHost/Program.cs"));
        folder.WriteProject("apphost", packages, code, $"Aspire.AppHost.Sdk/{aspire}");
        var (build, program) = await folder.TryBuildAsync("apphost");
        Assert.True(build.ExitCode == 0, $"the AppHost did not build: {build.Output}");
        return program;
    }
}
