using System.Runtime;

namespace Doozer.Silo.Tests;

public sealed class CompactionPolicyTests
{
    private const int QuietChecks = 4;
    private const double IdleMiB = 0.15;

    private readonly CompactionPolicy _policy = new(QuietChecks, electionTimeoutMs: 300);
    private long _allocated;

    [Theory]
    [InlineData(800, 400, GCLatencyMode.SustainedLowLatency)]
    [InlineData(1000, 700, GCLatencyMode.SustainedLowLatency)]
    [InlineData(1600, 1300, GCLatencyMode.Interactive)]
    [InlineData(100, 70, GCLatencyMode.Interactive)]
    [InlineData(0, 0, GCLatencyMode.Interactive)]
    public void Choose_LargeHeap_PostponesOnlyLongCompactionsWithinALimit(long sizeMiB, long holesMiB, GCLatencyMode expected) =>
        Assert.Equal(expected, CompactionPolicy.Choose(4096L << 20, sizeMiB << 20, holesMiB << 20));

    [Theory]
    [InlineData(128, 0, GCLatencyMode.Batch)]
    [InlineData(255, 100, GCLatencyMode.Batch)]
    [InlineData(256, 0, GCLatencyMode.Interactive)]
    public void Choose_SmallHeap_TurnsOffBackgroundCollections(long limitMiB, long sizeMiB, GCLatencyMode expected) =>
        Assert.Equal(expected, CompactionPolicy.Choose(limitMiB << 20, sizeMiB << 20, fragmentedBytes: 0));

    [Theory]
    [InlineData(60, 60, 300, true)]
    [InlineData(60, 76, 300, false)]
    [InlineData(110, 20, 300, false)]
    [InlineData(60, 20, 100, false)]
    [InlineData(110, 20, 5000, false)]
    public void MayCompact_AfterABackgroundCollection_AllowsOnlyAShortPause(int tookMs, long liveMiB, int timeoutMs, bool may) =>
        Assert.Equal(may, new CompactionPolicy(QuietChecks, timeoutMs).MayCompact(TimeSpan.FromMilliseconds(tookMs), liveMiB << 20));

    [Fact]
    public void Check_IdleAfterEachBurst_ReleasesOnce()
    {
        for (var burst = 0; burst < 2; burst++)
        {
            Assert.DoesNotContain(HeapAction.Release, Run(checks: 40, allocatedMiB: 20, oldMiB: 50));
            Assert.Empty(Run(QuietChecks - 1, IdleMiB, oldMiB: 50));
            Assert.Equal([HeapAction.Release], Run(checks: 100_000, IdleMiB, oldMiB: 50));
            Assert.Empty(Run(checks: 100_000, IdleMiB, oldMiB: 50, freeMiB: 0));
        }
    }

    [Fact]
    public void Check_CompactionWasSkipped_TriesThreeTimesAfterEachBurst()
    {
        for (var burst = 0; burst < 2; burst++)
        {
            Run(checks: 40, allocatedMiB: 20, oldMiB: 50);
            for (var attempt = 0; attempt < 3; attempt++)
            {
                Assert.Empty(Run(QuietChecks - 1, IdleMiB, oldMiB: 50));
                Assert.Equal([HeapAction.Release], Run(checks: 1, IdleMiB, oldMiB: 50));
                _policy.OnCompactionSkipped();
            }

            Assert.Empty(Run(checks: 100, IdleMiB, oldMiB: 50));
        }
    }

    [Fact]
    public void Check_PeriodicReadsThatDoNotGrowTheHeap_ReleaseOnce()
    {
        var actions = new List<HeapAction>();
        for (var period = 0; period < 100; period++)
        {
            actions.AddRange(Run(checks: 1, allocatedMiB: 10, oldMiB: 8, freeMiB: 8));
            actions.AddRange(Run(checks: 30, IdleMiB, oldMiB: 8, freeMiB: 6));
        }

        Assert.Equal([HeapAction.Release], actions);
    }

    [Fact]
    public void Check_OnlyGarbageExceedsTheLimit_CollectsAndReleases()
    {
        Assert.Equal([HeapAction.Collect], Run(checks: 40, allocatedMiB: 20, oldMiB: 90, liveMiB: 61));
        Assert.Equal([HeapAction.Release], Run(checks: 100, IdleMiB, oldMiB: 90, liveMiB: 61));
    }

    [Theory]
    [InlineData(76, 76)]
    [InlineData(350, 350)]
    [InlineData(151, 15)]
    public void Check_CompactionCouldCauseAnElection_ForcesNothing(long oldMiB, long liveMiB)
    {
        Assert.Empty(Run(checks: 100, allocatedMiB: 20, oldMiB, liveMiB));
        Assert.Empty(Run(checks: 100, IdleMiB, oldMiB, liveMiB));
    }

    [Fact]
    public void Check_UnderLoad_CollectsWhenTheOldGenerationExceedsItsBound()
    {
        Run(checks: 1, allocatedMiB: 20, oldMiB: 50);
        for (var cycle = 0; cycle < 2; cycle++)
        {
            Assert.Empty(Run(checks: 1, allocatedMiB: 20, oldMiB: 50));
            Assert.Empty(Run(checks: 1, allocatedMiB: 20, oldMiB: 74));
            Assert.Equal([HeapAction.Collect], Run(checks: 3, allocatedMiB: 20, oldMiB: 75));
        }
    }

    private List<HeapAction> Run(int checks, double allocatedMiB, long oldMiB, long? liveMiB = null, long freeMiB = 40)
    {
        var actions = new List<HeapAction>();
        for (var i = 0; i < checks; i++)
        {
            _allocated += (long)(allocatedMiB * (1 << 20));
            actions.Add(_policy.Check(_allocated, oldMiB << 20, (liveMiB ?? oldMiB) << 20, (oldMiB + freeMiB) << 20));
        }

        return actions.FindAll(action => action != HeapAction.None);
    }
}
