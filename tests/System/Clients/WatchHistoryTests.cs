using Orleans.Doozer.SystemTests.Drills;

namespace Orleans.Doozer.SystemTests;

public sealed class WatchHistoryTests
{
    private static readonly FileChange[] Acknowledged = [new(1, "a"), new(3, "b"), new(5, "c"), new(7, "d")];

    [Theory]
    [InlineData("3b 5c", null)]
    [InlineData("3b 4x 5c 7d", null)]
    [InlineData("5c 7d", "missed 1 of 3 writes")]
    [InlineData("3b 7d", "missed 1 of 3 writes")]
    [InlineData("3b 5x", "missed 1 of 2 writes")]
    [InlineData("3b 3b 5c", "received revision 3 after 3")]
    [InlineData("5c 3b 7d", "received revision 3 after 5")]
    [InlineData("1a 3b", "received revision 1 after 2")]
    public void FindViolation_WatchFromRevision3_AcceptsOnlyEachWriteOnceAndInOrder(string received, string? expected)
    {
        var events = received.Split(' ')
            .Select(change => new DrillEvent(DrillEventKind.Watched, Value: change[1..]) { Numbers = [change[0] - '0'] })
            .Prepend(new(DrillEventKind.WatchBegan) { Numbers = [3] });

        var violation = Assert.Single(WatchHistory.Split(events)).FindViolation(Acknowledged);

        Assert.Equal(expected, violation?.Split(',')[0]);
    }
}
