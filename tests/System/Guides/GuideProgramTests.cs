using System.Text.RegularExpressions;
using Orleans.Doozer.SystemTests.Documentation;
using Orleans.Doozer.SystemTests.Embedded;

namespace Orleans.Doozer.SystemTests.Guides;

/// <summary>Builds the application that starts a guide as it is printed, in a new project with the guide's packages.</summary>
/// <remarks>
/// <see cref="GuideExampleTests"/> checks what the examples do. It merges them into one application, in which one example can
/// supply what another lacks. Here, each embedded silo runs alone, and must answer its POST routes.
/// </remarks>
[Collection(NodeTests.Name)]
[Trait(Tier.Name, Tier.Scheduled)]
public sealed partial class GuideProgramTests(PackageFolder folder) : IClassFixture<PackageFolder>
{
    private const string Embedded = "Orleans.Doozer.Embedded";

    // These guides start with an AppHost, with shell commands or with a test.
    private static readonly string[] OtherGuides = ["aspire", "secrets", "testing", "versions"];

    // These sections of the reference also start with a whole program.
    private static readonly Dictionary<string, (string Page, string Heading)> ReferenceSections = new()
    {
        ["clustering"] = ("docs/reference/custom-hosting.md", "Clustering without a database"),
        ["directory-grains"] = ("docs/reference/directory-grains.md", "Subscribe"),
        ["individual-calls"] = ("docs/reference/custom-hosting.md", "Embed the store with individual calls"),
        ["placement"] = ("docs/reference/custom-hosting.md", "Add a store"),
    };

    public static TheoryData<string> Guides => [.. Directory.GetFiles(Manual.PathOf("docs/guides"), "*.md")
        .Select(page => Path.GetFileNameWithoutExtension(page)).Except(OtherGuides).Concat(ReferenceSections.Keys)];

    [Theory]
    [MemberData(nameof(Guides))]
    public async Task FirstExample_PastedIntoANewProject_BuildsAndRunsItsEmbeddedSilo(string guide)
    {
        var code = Manual.Blocks(TextOf(guide), "csharp").First();
        var packages = PackagesOf(guide);
        var sources = SampleFilesOf(guide).Select(file => $"""<Compile Include="{Programs.Root}/client/Samples/{file}" />""");
        folder.WriteProject(guide, packages.Select(folder.ReferenceTo).Concat(sources), code, "Microsoft.NET.Sdk.Web");

        var program = await folder.BuildAsync(guide);

        // The other programs have fixed ports, or need a server.
        if (packages.Contains(Embedded))
        {
            await RunAsync(program, PostRoute().Matches(code).Select(route => route.Groups[1].Value));
        }
    }

    private static string TextOf(string guide) => ReferenceSections.TryGetValue(guide, out var section)
        ? Manual.Section(section.Page, section.Heading)
        : Manual.Read($"docs/guides/{guide}.md");

    private static string[] PackagesOf(string guide) => guide switch
    {
        "client" or "sharing-a-cluster" => ["Orleans.Doozer.Client"],
        "clustering" => ["Orleans.Doozer.Clustering"],
        "data-protection" => [Embedded, "Orleans.Doozer.DataProtection"],
        "individual-calls" => ["Microsoft.Orleans.Server", "Orleans.Doozer.Server", "Orleans.Doozer.Providers"],
        "migration" => ["Orleans.Doozer.Migration", "Microsoft.Orleans.Clustering.Redis", "Microsoft.Orleans.Reminders.Redis"],
        "service-discovery" => [Embedded, "Microsoft.Extensions.ServiceDiscovery"],
        "streams" or "queries" => [Embedded, "Orleans.Doozer.Streaming"],
        _ => [Embedded],
    };

    private static string[] SampleFilesOf(string guide) => guide switch
    {
        "embedding" => ["EmbeddedSilo/ShopGrain.cs", "EmbeddedSilo.Contracts/IShopGrain.cs"],
        "migration" => ["Migration/CartGrain.cs"],
        "queries" => ["EmbeddedSilo/OrderGrain.cs", "EmbeddedSilo/AccountGrain.cs"],
        _ => [],
    };

    private static async Task RunAsync(string program, IEnumerable<string> routes)
    {
        var silo = new DevelopmentSilo(program);
        using var process = await silo.StartAsync();
        foreach (var route in routes)
        {
            await silo.PostAsync(RouteParameter().Replace(route, "north"));
        }

        await process.StopAsync().WaitAsync(TestTimes.Hang);
        Assert.True(process.Process.ExitCode == 0, process.LogTail());
    }

    [GeneratedRegex(@"MapPost\(""([^""]+)")]
    private static partial Regex PostRoute();

    [GeneratedRegex(@"\{\w+\}")]
    private static partial Regex RouteParameter();
}
