using System.IO.Compression;
using System.Xml.Linq;

namespace Orleans.Doozer.SystemTests;

/// <summary>Packages of one version work together. A mix of versions fails to build, because it would fail at run time.</summary>
[Collection(NodeTests.Name)]
[Trait(Tier.Name, Tier.Ci)]
public sealed class PackageVersionTests(SharedNode shared, PackageFolder folder) : IClassFixture<PackageFolder>
{
    private const string Abstractions = "Orleans.Doozer.Abstractions";
    private const string Aspire = "Orleans.Doozer.Aspire.Hosting";
    private const string Client = "Orleans.Doozer.Client";
    private const string Common = "Orleans.Doozer.Common";
    private const string Consensus = "Orleans.Doozer.Consensus";

    /// <summary>Gets the IDs of the packages that must have one version.</summary>
    private IEnumerable<string> Coupled =>
        folder.Libraries.Select(file => Path.GetFileName(file)[..^$".{folder.Version}.nupkg".Length]).Where(id => id != Aspire);

    [Fact]
    public void Packages_OfOnePack_HaveOneVersionExactDependenciesAndTheVersionCheck()
    {
        var ranges = new List<string>();
        foreach (var file in folder.Libraries)
        {
            using var package = ZipFile.OpenRead(file);
            using var content = package.Entries.Single(entry => entry.Name.EndsWith(".nuspec", StringComparison.Ordinal)).Open();
            var nuspec = XDocument.Load(content).Root!;
            var xmlns = nuspec.Name.Namespace;
            var id = nuspec.Descendants(xmlns + "id").Single().Value;

            Assert.Equal(folder.Version, nuspec.Descendants(xmlns + "version").Single().Value);
            Assert.Contains($"buildTransitive/net11.0/{id}.targets", package.Entries.Select(entry => entry.FullName));
            ranges.AddRange(
                from dependency in nuspec.Descendants(xmlns + "dependency")
                where dependency.Attribute("id")!.Value.StartsWith("Orleans.Doozer.", StringComparison.Ordinal)
                select dependency.Attribute("version")!.Value);
        }

        Assert.Equal([$"[{folder.Version}]"], ranges.Distinct());
    }

    [Fact]
    public async Task Application_WithOneVersionBesideUnrelatedOlderPackages_BuildsAndRuns()
    {
        const string Code = """
            using Orleans.Doozer;

            await using var doozer = DoozerClient.Connect(args[0]);
            await using var held = await doozer.AcquireLockAsync("packages");
            await doozer.SetAsync("/packages/greeting", "hello", Revision.Clobber);
            Console.WriteLine((await doozer.GetAsync("/packages/greeting"))?.Text);
            """;
        const string ThirdParty = "Orleans.Doozer.Client.Contrib";
        AddStub(Aspire);
        AddStub(ThirdParty, (Client, folder.OlderVersion));
        folder.WriteProject("matching", [.. Coupled.Select(Current), Older(Aspire), Older(ThirdParty)], Code);

        var (build, program) = await folder.TryBuildAsync("matching", "-warnaserror");

        Assert.True(build.ExitCode == 0, $"the packages of one version did not build: {build.Output}");
        var cluster = await shared.StartAsync();
        Assert.Equal(new ProgramResult(0, $"hello{Environment.NewLine}", ""), await Programs.RunAsync(program, [cluster.Uri]));
    }

    [Fact]
    public async Task Build_OlderClientBesideANewerPackage_FailsWithTheVersionsAndTheRemedy()
    {
        AddOlderClient();
        folder.WriteProject("direct", [Older(Client), Current(Consensus)]);

        var error = await BuildMixAsync("direct");

        Assert.Contains(
            $"{Abstractions} {folder.Version}, {Client} {folder.OlderVersion}, {Common} {folder.Version}, "
                + $"{Consensus} {folder.Version}.",
            error,
            StringComparison.Ordinal);
        Assert.Matches("Update .*one version", error);
    }

    [Fact]
    [Trait(Tier.Name, Tier.Scheduled)]
    public async Task Build_MixOnlyThroughLibrariesAndAProjectReference_Fails()
    {
        AddOlderClient();
        AddStub("Orleans.Doozer.OlderLibrary", (Client, folder.OlderVersion));
        AddStub("Orleans.Doozer.NewerLibrary", (Consensus, folder.Version));
        folder.WriteProject("library", [Older("Orleans.Doozer.NewerLibrary")]);
        folder.WriteProject(
            "indirect", [Older("Orleans.Doozer.OlderLibrary"), """<ProjectReference Include="../library/library.csproj" />"""]);

        var error = await BuildMixAsync("indirect");

        Assert.Contains($"{Client} {folder.OlderVersion}", error, StringComparison.Ordinal);
        Assert.Contains($"{Consensus} {folder.Version}", error, StringComparison.Ordinal);
    }

    /// <summary>This test also fails if a new package is missing from the list in src/RequireOneVersion.targets.</summary>
    [Fact]
    public async Task Build_OlderAbstractionsWithTheDowngradeErrorSuppressed_FailsAndNamesEveryPackage()
    {
        var others = Coupled.Where(id => id != Abstractions).ToList();
        AddStub(Abstractions);
        folder.WriteProject("downgrade", [Older(Abstractions), .. others.Select(Current)]);

        var error = await BuildMixAsync("downgrade", "-p:NoWarn=NU1605");

        Assert.Contains($"{Abstractions} {folder.OlderVersion}", error, StringComparison.Ordinal);
        Assert.All(others, id => Assert.Contains($"{id} {folder.Version}", error, StringComparison.Ordinal));
    }

    [Fact]
    public async Task Build_ClientBesideAnEarlierOrleans_FailsWithTheRemedy()
    {
        folder.WriteProject(
            "orleans", [Current(Client), """<PackageReference Include="Microsoft.Orleans.Server" Version="10.3.1" />"""]);

        var (build, _) = await folder.TryBuildAsync("orleans");

        Assert.NotEqual(0, build.ExitCode);
        Assert.Matches(@"error DOOZER002.*Runtime 10\.3\.1.*Update every Microsoft\.Orleans package to \d", build.Output);
    }

    private string Current(string id) => folder.ReferenceTo(id);

    private string Older(string id) => $"""<PackageReference Include="{id}" Version="{folder.OlderVersion}" />""";

    /// <summary>Builds a project that must fail with the version check's error and no other.</summary>
    private async Task<string> BuildMixAsync(string project, params string[] options)
    {
        var (build, _) = await folder.TryBuildAsync(project, options);

        Assert.True(build.ExitCode != 0, $"the mix of versions was built: {build.Output}");
        var errors = build.Output.Split('\n').Where(line => line.Contains(": error ", StringComparison.Ordinal));
        var error = Assert.Single(errors.Select(line => line.Trim()).Distinct());
        Assert.Contains("error DOOZER001", error, StringComparison.Ordinal);
        return error;
    }

    /// <summary>Adds an older client that accepts every later version of its dependency, so that NuGet allows a mix.</summary>
    private void AddOlderClient()
    {
        AddStub(Abstractions);
        AddStub(Client, (Abstractions, folder.OlderVersion));
    }

    /// <summary>Adds a package with the older version. Its code never runs, so any assembly serves as its content.</summary>
    private void AddStub(string id, params (string Id, string Range)[] dependencies)
    {
        using var assembly = File.OpenRead(typeof(Xunit.Abstractions.ITest).Assembly.Location);
        folder.AddPackage(id, assembly, dependencies);
    }
}
