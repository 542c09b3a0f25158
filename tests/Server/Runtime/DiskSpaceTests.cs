namespace Orleans.Doozer.Runtime.Tests;

public sealed class DiskSpaceTests
{
    /// <summary>The default data directory is relative, and Windows finds a drive only from a full path.</summary>
    [Fact]
    public void Capacity_RelativeDirectory_IsKnown() => Assert.True(DiskSpace.Capacity(".")?.Total > 0);
}
