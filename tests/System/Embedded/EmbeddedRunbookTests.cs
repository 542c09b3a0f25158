using Orleans.Doozer.SystemTests.Documentation;
using Orleans.Doozer.SystemTests.Drills;

namespace Orleans.Doozer.SystemTests.Embedded;

/// <summary>Builds the drills' application from the packages, and follows the runbooks for embedded silos on it.</summary>
[Collection(NodeTests.Name)]
[Trait(Tier.Name, Tier.Scheduled)]
public sealed class EmbeddedRunbookTests(PackageFolder folder) : IClassFixture<PackageFolder>
{
    private static Task<string>? _application;

    [Fact]
    public Task Runbooks_FollowedOnTheRecommendedSetup_KeepEveryStore() => FollowAsync("--host recommended");

    /// <summary>Follows the runbooks as the reference's section "With the individual calls" changes them.</summary>
    [Theory]
    [InlineData(Membership.WithTheStore)]
    [InlineData(Membership.OwnDirectory)]
    [InlineData(Membership.External)]
    public Task Runbooks_FollowedAsWrittenUnderLoad_KeepEveryStore(Membership membership) =>
        FollowAsync($"--host individual --membership {membership}");

    private async Task FollowAsync(string options)
    {
        var sources = Directory.GetFiles(Manual.PathOf("tests/System/Drills/Application"))
            .ToDictionary(file => Path.GetFileName(file), Manual.Read);
        sources["Program.cs"] = $"return await {typeof(DrillApplication).FullName}.RunAsync(args[1]);";
        var application = await (_application ??= folder.BuildAsync(
            "web", "orders", sources, ["Orleans.Doozer.Embedded", "Orleans.Doozer.Streaming", "Microsoft.Orleans.Transactions"]));

        await DrillAssert.PassesAsync(Catalog.Runbooks, $"{options} --application \"{application}\" {DrillAssert.VariedSeed}");
    }
}
