using System.Text.RegularExpressions;
using Microsoft.Extensions.Logging;

namespace Orleans.Doozer.SystemTests;

/// <summary>Runs the repository's MSBuild rules on small projects.</summary>
public sealed class BuildRuleTests : IDisposable
{
    private readonly string _root = Directory.CreateTempSubdirectory("doozer-build-").FullName;

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Fact]
    public void NightlyWorkflow_Parts_AreThoseOfTheScript()
    {
        Assert.Equal(ListOf(".ci/scheduled", @"all=\(([^)]+)"), ListOf(".github/workflows/scheduled.yml", @"part: \[([^\]]+)"));

        static string[] ListOf(string file, string pattern)
        {
            var match = Regex.Match(File.ReadAllText(Path.Combine(Programs.Root, file)), pattern);
            Assert.True(match.Success, $"{file} has no list of parts");
            return Regex.Split(match.Groups[1].Value, @"[\s,]+");
        }
    }

    [Fact]
    [Trait(Tier.Name, Tier.Scheduled)]
    public async Task Lint_AfterAPlainBuild_RejectsABannedSymbolAStyleViolationAndACompilerWarning()
    {
        string[] settings = ["Directory.*", "BannedSymbols*", ".editorconfig", "global.json"];
        foreach (var file in settings.SelectMany(pattern => Directory.GetFiles(Programs.Root, pattern)))
        {
            File.Copy(file, Path.Combine(_root, Path.GetFileName(file)));
        }

        var project = Write("Faulty.csproj", """
            <Project Sdk="Microsoft.NET.Sdk"><PropertyGroup><IsPureCore>true</IsPureCore></PropertyGroup></Project>
            """);
        Write("Clock.cs", """
            internal static class Clock
            {
                public static long Read(bool isStopped)
                {
                    int unused;
                    if (isStopped) return 0;
                    return DateTime.UtcNow.Ticks;
                }
            }
            """);

        var plain = await RunDotnetAsync("build", project);
        var lint = await RunDotnetAsync("build", project, "-p:Lint=true");

        Assert.True(plain.ExitCode == 0, plain.Output);
        Assert.DoesNotContain("RS0030", plain.Output, StringComparison.Ordinal);
        Assert.All(["RS0030", "IDE0011", "CS0168"], id => Assert.Contains($"error {id}", lint.Output, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(0, "Streaming", false, null)]
    [InlineData(1, "Client", false, "warning")]
    [InlineData(1, "Streaming", false, "error")]
    [InlineData(1, "Streaming", true, "warning")]
    [Trait(Tier.Name, Tier.Ci)]
    public async Task Orleans_LaterMinorVersion_IsReportedByTheBuildAndAtStartup(
        int minorsAhead, string package, bool isAllowed, string? severity)
    {
        using var log = new LogLines();
        var logger = new Logger<OrleansVersionCheck>(log);
        var referenced = Version.Parse(string.Join('.', new OrleansVersionCheck(logger).Running!.Split('.')[..2]));
        var version = $"{referenced.Major}.{referenced.Minor + minorsAhead}.9";

        var build = await BuildWithOrleansAsync(version, package, isAllowed);
        new OrleansVersionCheck(logger) { Running = version }.ValidateConfiguration();

        Assert.True(build.ExitCode == (severity == "error" ? 1 : 0), build.Output);
        Assert.Equal(severity is not null, build.Output.Contains("DOOZER003", StringComparison.Ordinal));
        Assert.Equal(severity == "error", build.Output.Contains("DoozerAllowMixedOrleans", StringComparison.Ordinal));
        Assert.Equal(severity is not null, log.Of(typeof(OrleansVersionCheck).FullName!).Any());
    }

    [Theory]
    [InlineData("11.0.0-preview.1", false)]
    [InlineData("11.0.0", true)]
    [Trait(Tier.Name, Tier.Ci)]
    public async Task Orleans_NextMajorVersion_FailsTheBuildEvenWithoutStreams(string version, bool isAllowed)
    {
        var build = await BuildWithOrleansAsync(version, "Client", isAllowed);

        Assert.Equal(1, build.ExitCode);
        Assert.Contains("could not start. Use Orleans 10.4", build.Output, StringComparison.Ordinal);
    }

    // The CI scripts set the variable Lint, which a user's build does not have.
    private static Task<ProgramResult> RunDotnetAsync(params string[] arguments) =>
        Programs.RunAsync("dotnet", arguments, environment: new Dictionary<string, string> { ["Lint"] = "" }, seconds: 180);

    private Task<ProgramResult> BuildWithOrleansAsync(string version, string package, bool isAllowed)
    {
        var project = Write("application.proj", $"""
            <Project>
              <Import Project="{Path.Combine(Programs.Root, "src/RequireOneVersion.targets")}" />
              <PropertyGroup><DoozerAllowMixedOrleans>{(isAllowed ? "true" : "")}</DoozerAllowMixedOrleans></PropertyGroup>
              <ItemGroup>
                <RuntimeCopyLocalItems Include="a.dll" NuGetPackageId="Microsoft.Orleans.Core" NuGetPackageVersion="{version}" />
                <RuntimeCopyLocalItems Include="b.dll" NuGetPackageId="Orleans.Doozer.{package}" NuGetPackageVersion="0.1.0" />
              </ItemGroup>
              <Target Name="CoreCompile" />
            </Project>
            """);
        return RunDotnetAsync(
            "msbuild", project, "-t:CoreCompile", "-warnaserror", "-terminalLogger:on", "-p:MSBuildWarningsNotAsErrors=NU1903");
    }

    private string Write(string name, string text)
    {
        var path = Path.Combine(_root, name);
        File.WriteAllText(path, text);
        return path;
    }
}
