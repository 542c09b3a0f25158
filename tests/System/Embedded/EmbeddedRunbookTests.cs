using Orleans.Doozer.SystemTests.Documentation;
using Xunit.Abstractions;

namespace Orleans.Doozer.SystemTests.Embedded;

/// <summary>
/// Builds an application from the packages, with three silos, two stores, grain state and reminders, and follows the runbooks for
/// embedded silos under load. The shared doozerd node serves as the external membership provider.
/// </summary>
[Collection(NodeTests.Name)]
[Trait(Tier.Name, Tier.Scheduled)]
public sealed class EmbeddedRunbookTests(SharedNode shared, PackageFolder folder, ITestOutputHelper output)
    : IClassFixture<PackageFolder>
{
    private const string OperationsPage = "docs/operations/embedded-silos.md";
    private const string RecoveryPage = "docs/operations/embedded-recovery.md";
    private static Task<string>? _program;

    [Theory]
    [InlineData(Membership.WithTheStore)]
    [InlineData(Membership.OwnDirectory)]
    [InlineData(Membership.External)]
    public async Task Runbooks_FollowedAsWrittenUnderLoad_KeepEveryStore(Membership membership)
    {
        var program = await (_program ??= folder.BuildAsync(
            "web",
            "orders",
            new() { ["Program.cs"] = Manual.Read("tests/System/Embedded/Application/Program.cs") },
            ["Orleans.Doozer.Server", "Orleans.Doozer.Providers", "Microsoft.Orleans.Server"]));
        using var cluster = new OrdersCluster(program, membership, (await shared.StartAsync()).Uri);
        using var load = new OrderLoad(cluster);

        await StepAsync("first start", async () =>
        {
            Array.ForEach([0, 1, 2], cluster.Start);
            await DoozerAsync(cluster.Uri, "status", "--wait");
        });
        await StepAsync("rolling deployment", () => cluster.FollowAsync(OperationsPage, "Deploy a new version"));
        cluster.LoseDisk(2);
        await StepAsync("one lost disk", () => cluster.FollowAsync(RecoveryPage, "Replace one disk"));

        // A recovery loses the writes that only the lost silos stored. These reads wait until the survivor has all of them.
        await DoozerAsync(cluster.UriOf(2), "rev");
        await DoozerAsync(cluster.UriOf(2), "--store", "prices", "rev");
        Array.ForEach([0, 1], cluster.LoseDisk);
        await StepAsync("two lost disks", () => cluster.FollowAsync(RecoveryPage, "Recover from the loss of a majority"));

        var backedUp = load.Acknowledged;
        await StepAsync("backup", () => cluster.FollowAsync(OperationsPage, "Back up"));
        var later = load.Last;
        await StepAsync("orders after the backup", () => Task.CompletedTask);
        var discarded = load.Acknowledged.Where(order => order > later).ToList();
        Array.ForEach([0, 1, 2], cluster.LoseDisk);
        load.KeepOnly(backedUp);
        var restored = await StepAsync("all disks lost", () => cluster.FollowAsync(RecoveryPage, "Restore a backup"));

        Assert.NotEmpty(discarded);
        Assert.Empty(restored.Intersect(discarded));
        using var http = new HttpClient();
        Assert.Equal("Healthy", await http.GetStringAsync(cluster.AddressOf(0, "/health")));
        Assert.Equal("PK"u8.ToArray(), (await http.GetByteArrayAsync(cluster.AddressOf(0, "/backup")))[..2]);
        cluster.Dispose();
        Directory.Delete(cluster.Root, recursive: true);

        async Task<HashSet<long>> StepAsync(string name, Func<Task> step)
        {
            var start = TimeProvider.System.GetTimestamp();
            await load.DuringAsync(step);
            var took = TimeProvider.System.GetElapsedTime(start);
            var found = await load.CheckAsync();
            output.WriteLine(
                $"{name}: {took.TotalSeconds:0} s; all {load.Acknowledged.Count} expected orders are in both stores");
            return found;
        }
    }

    private static async Task DoozerAsync(string uri, params string[] arguments)
    {
        var result = await Programs.RunAsync(Programs.Doozer, arguments, uri: uri, seconds: 240);
        Assert.True(result.ExitCode == 0, result.Error);
    }
}
