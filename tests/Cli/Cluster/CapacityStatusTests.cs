using System.Text.Json.Nodes;
using Doozer.Cli.Cluster;
using Doozer.Cli.Tests.Support;
using Orleans.Doozer.Protocol;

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
    [InlineData(40, "1MiB of 100MiB (1%), limited by size")]
    [InlineData(500, "500MiB of 1000MiB (50%), limited by memory")]
    public void Status_LargerResourceHasTheHigherPercentage_ShowsItOnlyOnceHalfUsed(long memory, string expected)
    {
        var state = States.Of(change: report => SetUse(report, sizeMiB: 1, memory));

        Assert.Equal(expected, state.Capacity!.Description);
    }

    [Theory]
    [InlineData(63, true, false)]
    [InlineData(64, true, true)]
    [InlineData(64, false, false)]
    public void Status_StoreHasTokens_WarnsBeforeTheirLimit(long size, bool hasTokens, bool warns)
    {
        var state = States.Of(change: report =>
        {
            SetUse(report, size, memoryMiB: 750);
            report.HasTokens = hasTokens;
        });

        Assert.Equal(warns, state.Notices.Any());
        Assert.All(state.Notices, notice => Assert.Contains("beyond 80%", notice, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(9, false)]
    [InlineData(10, true)]
    public void Status_StoreHasABacklog_WarnsOfItsProjectedUse(long backlogMiB, bool warns)
    {
        var state = States.Of(change: report =>
        {
            SetUse(report, 50, memoryMiB: 100);
            report.StreamBytes = backlogMiB << 20;
        });

        Assert.Equal(warns, state.Notices.Any());
        Assert.All(state.Notices, notice => Assert.Contains("doozer streams", notice, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(1, "1", true)]
    [InlineData(1, "23", false)]
    [InlineData(85, "2", false)]
    [InlineData(200, "2", true)]
    [InlineData(200, "123", true)]
    public void Status_NoSnapshotFitsOnAVoter_AdvisesOnlyDiskSpace(long size, string nodes, bool isFull)
    {
        var stores = StoreStates.Of(States.Of(change: report =>
        {
            SetUse(report, size, memoryMiB: 1);
            (report.DiskBytes, report.MaxDiskBytes) = (size << 20, 500 << 20);
            report.NeedsDiskSpace = nodes.Any(node => report.Node == States.Id(node - '0'));
            report.StoreFull = report.NeedsDiskSpace || report.Bytes > report.MaxBytes;
        }));

        string output = StatusText.Of(stores) + StatusDocument.Of(stores);

        Assert.DoesNotContain("delete files", output, StringComparison.OrdinalIgnoreCase);
        Assert.Contains("(100%), limited by disk. Enlarge the volume", output, StringComparison.Ordinal);
        Assert.Equal(isFull, stores.Summary.StartsWith("STORE FULL: ", StringComparison.Ordinal));
        Assert.Equal(isFull && nodes[0] != '1', stores.Summary.Contains("it takes only deletes", StringComparison.Ordinal));
        Assert.Null(stores.RestartObstacle);
    }

    [Fact]
    public void Status_DiskIsFull_ShowsItAsFull()
    {
        var state = States.Of(change: report =>
        {
            SetUse(report, sizeMiB: 5, memoryMiB: 10);
            report.DiskFull = true;
        });

        Assert.Equal("5MiB of 5MiB (100%), limited by disk", state.Capacity!.Description);
        Assert.Empty(state.Notices);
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

    [Theory]
    [InlineData("3", true, "10.0.0.3:8046")]
    [InlineData("3", false, "10.0.0.3:8046")]
    [InlineData("1", true, "10.0.0.1:8046")]
    [InlineData("123", true, "10.0.0.2:8046 or 10.0.0.3:8046")]
    public void Reserve_AVoterLacksRoom_NamesItAndAllowsItsRestart(string nodes, bool isDisk, string first)
    {
        var stores = StoreStates.Of(States.Of(change: report =>
        {
            report.StoreFull = nodes.Any(node => report.Node == States.Id(node - '0'));
            report.NeedsDiskSpace = report.StoreFull && isDisk;
        }));

        Assert.False((bool)JsonNode.Parse(StatusDocument.Of(stores))!["voterMayFail"]!);
        Assert.EndsWith($"; restart {first} next, with more", stores.Reserve.Reason, StringComparison.Ordinal);
        Assert.Equal(stores.TakesWrites, stores.Summary.EndsWith(stores.Reserve.Reason, StringComparison.Ordinal));
        Assert.Null(stores.RestartObstacle);
    }

    [Fact]
    public void Reserve_OnlyANonVoterLacksRoom_LetsAVoterFail()
    {
        var state = States.Of(four: true, change: report => report.StoreFull = report.Node == States.Id(4));

        Assert.True(state.Reserve.MayFail);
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

    private static void SetUse(StatusReport report, long sizeMiB, long memoryMiB)
    {
        (report.Bytes, report.MaxBytes) = (sizeMiB << 20, 100 << 20);
        (report.MemoryBytes, report.MaxMemoryBytes) = (memoryMiB << 20, 1000 << 20);
    }
}
