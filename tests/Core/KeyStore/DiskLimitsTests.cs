using Orleans.Doozer.Consensus;
using static Orleans.Doozer.KeyStore.Tests.Commands;

namespace Orleans.Doozer.KeyStore.Tests;

/// <summary>Tests the disk limit that the other voters set for a leader, which is the first voter.</summary>
public sealed class DiskLimitsTests
{
    [Theory]
    [InlineData("10", long.MaxValue)]
    [InlineData(",10", 10)]
    [InlineData(",10,20", 20)]
    [InlineData(",10,", long.MaxValue)]
    [InlineData(",10,junk", long.MaxValue)]
    [InlineData("5,10,20,30,", 30)]
    public void OfMajority_VotersHaveDifferentDisks_IsWhatAMajorityHolds(string limits, long expected)
    {
        var store = NewMachine();
        foreach (var (index, limit) in limits.Split(',').Index())
        {
            store.Apply(Set($"/ctl/node/N{index}/addr", $"{index}"), Set($"/ctl/node/N{index}/{DiskLimits.FileName}", limit));
            store.Apply(Set($"/ctl/cal/{index}", $"N{index}"));
        }

        Assert.Equal(expected, DiskLimits.OfMajority(store.Current, NodeId.Parse("N0")).ShareBytes);
    }

    [Theory]
    [InlineData("true,,true", false)]
    [InlineData(",true,true", true)]
    [InlineData(",true,", true, "N2")]
    [InlineData(",true,", false, "N1")]
    [InlineData(",true,true,,", false)]
    [InlineData(",true,true,true,", true)]
    public void OfMajority_VotersHaveNoRoomForASnapshot_NeedsSpaceIfEachMajorityHasOne(
        string flags, bool expected, string down = "")
    {
        var store = NewMachine();
        foreach (var (index, flag) in flags.Split(',').Index())
        {
            store.Apply(Set($"/ctl/node/N{index}/addr", $"{index}"), Set($"/ctl/cal/{index}", $"N{index}"));
            store.Apply(Set($"/ctl/node/N{index}/{DiskLimits.NeedsSpaceFileName}", flag));
        }

        Assert.Equal(expected, DiskLimits.OfMajority(store.Current, NodeId.Parse("N0"), down).NeedsDiskSpace);
    }

    [Theory]
    [InlineData(1000, 499, null, null)]
    [InlineData(1000, 500, null, 1000L)]
    [InlineData(1010, 400, 1000L, 1000L)]
    [InlineData(2000, 900, 1000L, 2000L)]
    [InlineData(long.MaxValue / 2, 0, 1000L, 1000L)]
    [InlineData(1000, 300, 1000L, null)]
    public void Choose_UseOrShareChanges_PublishesOnlyLargeChanges(long share, long used, long? published, long? expected) =>
        Assert.Equal(expected, DiskLimits.Choose(new(share) { UsedBytes = used }, published));
}
