using System.Text.Json.Nodes;
using Doozer.Cli.Cluster;
using Doozer.Cli.Tests.Support;

namespace Doozer.Cli.Tests.Cluster;

public sealed class CapacityStatusTests
{
    [Theory]
    [InlineData(79, 10, 10, "size", 79, "good")]
    [InlineData(80, 10, 10, "size", 80, "warning")]
    [InlineData(80, 90, 10, "memory", 90, "warning")]
    [InlineData(80, 90, 99, "disk", 99, "warning")]
    public void Status_ByUse_ShowsTheTightestLimitAndWarnsOnce(
        long size, long memory, long disk, string resource, long percent, string standing)
    {
        var stores = StoreStates.Of(States.Of(change: report =>
        {
            (report.Bytes, report.MemoryBytes, report.DiskBytes) = (size << 20, memory << 20, disk << 20);
            report.MaxBytes = report.MaxMemoryBytes = report.MaxDiskBytes = 100 << 20;
        }));

        JsonNode json = JsonNode.Parse(StatusDocument.Of(stores))!;

        Assert.Contains(
            $"store default uses {percent}MiB of 100MiB ({percent}%), limited by {resource}", StatusText.Of(stores).Split('\n'));
        Assert.EndsWith("quorum ok\n", StatusText.Of(stores), StringComparison.Ordinal);
        Assert.Equal(resource, (string?)json["stores"]![0]!["capacity"]!["resource"]);
        Assert.Equal((true, standing), ((bool)json["healthy"]!, (string?)json["standing"]));
        Assert.Equal(standing == "good" ? 0 : 1, json["notices"]!.AsArray().Count);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void RestartObstacle_OnlyOneNodeHasRoom_IsOnlyAMissingVoter(int enlarged)
    {
        StoreStates Survey(params int[] silent) =>
            StoreStates.Of(States.Of(silent, change: report => report.StoreFull = report.Node != States.Id(enlarged)));

        Assert.Null(Survey().RestartObstacle);
        Assert.EndsWith("or 10.0.0.3:8046 next, with more", Survey().Reserve.Reason, StringComparison.Ordinal);
        Assert.NotNull(Survey(3).RestartObstacle);
    }

    [Fact]
    public async Task Status_StoreIsFull_FailsOnlyWithoutWait()
    {
        await using var store = new MemberStore();
        string uri = "";
        for (int node = 0; node < 3; node++)
        {
            uri = $"doozer:?ca={store.AddNode($"NODE{node}")}";
            store.Put($"/ctl/cal/{node}", $"NODE{node}");
        }

        store.Report = report => (report.Leader, report.StoreFull) = ("NODE0", true);

        Assert.Equal(2, (await CommandRun.OfAsync("-a", uri, "status")).ExitCode);
        Assert.Equal(0, (await CommandRun.OfAsync("-a", uri, "status", "--wait")).ExitCode);
    }
}
