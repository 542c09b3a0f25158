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
    public void Choose_AnyHeap_PostponesOnlyLongCompactionsWithinALimit(long sizeMiB, long holesMiB, GCLatencyMode expected) =>
        Assert.Equal(expected, CompactionPolicy.Choose(sizeMiB << 20, holesMiB << 20));
}
