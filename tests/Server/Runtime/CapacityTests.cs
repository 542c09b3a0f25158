using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Operations.Health;
using Orleans.Doozer.Runtime.Journal;
using Orleans.Doozer.Runtime.Node;
using Orleans.Doozer.Runtime.Tests.Journal;

namespace Orleans.Doozer.Runtime.Tests;

public sealed class CapacityTests
{
    private const long MiB = 1 << 20;

    [Theory]
    [InlineData(10, 30, false, false)]
    [InlineData(60, 30, false, false)]
    [InlineData(70, 30, true, false)]
    [InlineData(82, 7, true, true)]
    public void DiskBudget_LogGrows_KeepsRoomForTheNextSnapshot(long usedMiB, long shareMiB, bool isShort, bool needsSpace)
    {
        var budget = new MemoryBudget(new());
        var store = StateMachine.CreateGenesis([new(null, WriteKind.Set, "/a", new byte[10 * MiB], Revision.Clobber)], new());
        budget.Track(() => store);
        var space = new JournalSpace(90 * MiB, usedMiB * MiB, usedMiB * MiB);

        var share = budget.Disk.ShareOf(space, DiskLimit.None);

        Assert.Equal((shareMiB, 10, needsSpace), (share.ShareBytes / MiB, share.UsedBytes / MiB, share.NeedsDiskSpace));
        Assert.Equal(isShort, budget.Disk.RoomOf(space).IsShort);
        Assert.Equal(30 * MiB, budget.Disk.ShareOf(space with { SettledBytes = 10 * MiB }, DiskLimit.None).ShareBytes);
        Assert.Equal(CapacityShare.Unlimited, budget.Disk.ShareOf(space with { IsFull = true }, DiskLimit.None));
        Assert.True(budget.Disk.ShareOf(space, new(5 * MiB, true)) is { ShareBytes: 5 * MiB, NeedsDiskSpace: true });
    }

    [Fact]
    public void DiskBudget_SmallSnapshotDoesNotFit_NeedsSpaceAndKeepsTheReserve()
    {
        var budget = new MemoryBudget(new());
        var store = StateMachine.CreateGenesis([new(null, WriteKind.Set, "/a", new byte[2 * MiB], Revision.Clobber)], new());
        budget.Track(() => store);

        var share = budget.Disk.ShareOf(new(3 * MiB, 2 * MiB, 2 * MiB), DiskLimit.None);

        Assert.Equal((4 * MiB, true), (share.ShareBytes, share.NeedsDiskSpace));
    }

    [Fact]
    public void Observe_FullStoreLosesTheRoomForASnapshot_LogsTheNewRemedyOnce()
    {
        using var lines = new LogLines();
        var log = new CapacityLog("default", lines.CreateLogger("store"));

        foreach (var needsSpace in (bool[])[false, true, false, true])
        {
            log.Observe(StoreCapacity.OfDisk(MiB, MiB, needsSpace));
        }

        Assert.Single(lines.Of("store"), line => line.Contains("No snapshot fits", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(63, 79, null)]
    [InlineData(64, 79, "Size")]
    [InlineData(63, 80, "Memory")]
    public void Warning_StoreHasTokens_ComparesEachResourceWithItsOwnLimit(long size, long memory, string? expected)
    {
        var usage = new StoreUsage(
            new(CapacityResource.Size, size * MiB, 100 * MiB) { LimitsTokens = true },
            new(CapacityResource.Memory, memory * MiB, 100 * MiB),
            StoreCapacity.OfDisk(0, 100 * MiB, needsSpace: false),
            IsDiskFull: false);

        Assert.Equal(expected, usage.Reported.NeedsWarning ? usage.Reported.Resource.ToString() : null);
    }

    [Theory]
    [InlineData(32, 0, "Enough")]
    [InlineData(20, 0, "Little")]
    [InlineData(20, 12, "Enough")]
    [InlineData(15, 1000, "Little")]
    [InlineData(7, 1000, "None")]
    public void LevelOf_FreePages_CountExceptForTheWal(long free, long freePages, string level) =>
        Assert.Equal(level, $"{DiskReserve.LevelOf(free, freePages, reserveBytes: 32)}");

    [Fact]
    public async Task Space_LogIsTruncated_CountsItsPagesAsRoom()
    {
        using var scratch = new ScratchDirectory();
        await using var open = new OpenJournal(scratch.Path);
        await open.Journal.AppendAsync("a", JournalTesting.Accept(1, batch: new byte[MiB]), JournalTesting.Decided(1));
        await Wait.UntilAsync(() => Task.FromResult(open.Journal.Space!.SettledBytes > MiB), "the batch is counted");
        Assert.Equal((MiB, 0), (open.Journal.SizeOf("a"), open.Journal.SizeOf("b")));

        // Until the truncation, the data exists twice, which must not look like a lack of room.
        await open.Journal.SaveSnapshotAsync("a", new(1), [new byte[MiB]], default);
        await open.Journal.AppendAsync("a", JournalTesting.Promise(2));
        Assert.InRange(open.Journal.Space!.UsedBytes, 2 * MiB, 3 * MiB);
        Assert.InRange(open.Journal.Space.SettledBytes, MiB, 2 * MiB);
        await open.Journal.AppendAsync("a", JournalTesting.Truncate(1));

        await Wait.UntilAsync(() => Task.FromResult(open.Journal.Space!.UsedBytes < 2 * MiB), "the pages are free");
    }

    [Fact]
    public async Task Append_SnapshotNeedsAllRemainingSpace_WaitsForIt()
    {
        using var scratch = new ScratchDirectory();
        await using var open = new OpenJournal(scratch.Path);
        var hadSnapshot = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        var chunks = Enumerable.Range(0, 10).Select(number =>
        {
            if (number == 3)
            {
                open.Journal.Append(
                    "a", [JournalTesting.Accept(2)], _ => hadSnapshot.SetResult(open.Journal.ListStores().Count > 0));
            }

            return new byte[100];
        });

        await open.Journal.SaveSnapshotAsync("a", new(1), new LazyChunks(chunks, long.MaxValue / 4), default);

        Assert.True(await hadSnapshot.Task.WaitAsync(TestTimes.Hang));
    }

    [Fact]
    public void Observe_UseHoversAroundTheThresholds_LogsEachOnce()
    {
        using var lines = new LogLines();
        var log = new CapacityLog("default", lines.CreateLogger("store"));

        foreach (var used in (int[])[79, 80, 79, 81, 101, 99, 101, 74, 70])
        {
            log.Observe(new(CapacityResource.Size, used, 100));
        }

        Assert.Collection(
            lines.Of("store"),
            line => Assert.Matches(@"nearly full.* 80B of 100B \(80%\).* size.* Delete", line),
            line => Assert.Contains("is full on this node", line, StringComparison.Ordinal),
            line => Assert.Contains("has room again", line, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(2, 33, 1000, 0)]
    [InlineData(5, 33, 1000, 1)]
    [InlineData(5, 500, 18, 1)]
    public void CheckFixedCosts_RequestResultsTakeHalfOfAShare_Warns(int stores, long memoryMiB, long diskMiB, int warnings)
    {
        using var lines = new LogLines();

        CapacityLog.CheckFixedCosts(stores, new(memoryMiB * MiB), new(diskMiB * MiB), lines.CreateLogger("node"));

        Assert.Equal(warnings, lines.Of("node").Count());
    }
}
