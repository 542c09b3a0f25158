using Orleans.Doozer.Consensus;
using Orleans.Doozer.Runtime.Requests;

namespace Orleans.Doozer.Runtime.Tests;

public sealed class CatchUpNoticeTests
{
    [Fact]
    public void Describe_EachPhase_NamesTheNodeAndWhatRemains()
    {
        Assert.Null(CatchUpNotice.Describe("db3", 5, null, null));
        Assert.Matches(
            @"^db3 is catching up.*copied 1\.5 MB .*node A\b.* 40\.0 MB",
            CatchUpNotice.Describe("db3", 0, null, new(NodeId.Parse("A"), 1_500_000, 40_000_000)));
        Assert.Matches(
            "^db3 is catching up.* 900 log slots.* 13 s",
            CatchUpNotice.Describe("db3", 900, new(12_500, false), null));
        Assert.StartsWith(
            "db3 cannot catch up", CatchUpNotice.Describe("db3", 900, new(null, true), null), StringComparison.Ordinal);
    }
}
