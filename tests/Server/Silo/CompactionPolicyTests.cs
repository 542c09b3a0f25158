using System.Runtime;

namespace Doozer.Silo.Tests;

public sealed class CompactionPolicyTests
{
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
}
