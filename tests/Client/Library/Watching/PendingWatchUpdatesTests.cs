using Orleans.Doozer.Grains;
using static Orleans.Doozer.Client.Tests.Watching.Script;

namespace Orleans.Doozer.Client.Tests.Watching;

/// <summary>Tests how the updates of a stream's patterns are batched.</summary>
public sealed class PendingWatchUpdatesTests
{
    private readonly PendingWatchUpdates _updates = new(Guid.Empty);

    [Theory]
    [InlineData(3, 5)]
    [InlineData(5, 3)]
    public void Add_SamePatternTwice_StartsAtTheEarlierRevision(long first, long second)
    {
        _updates.Add("/a", new(first));
        _updates.Add("/a", new(second));

        Assert.Equal("+/a@3", Take());
        Assert.Null(_updates.Take());
    }

    [Fact]
    public void Batch_PatternIsAddedAndRemoved_ContainsTheLastAction()
    {
        _updates.Add("/a", new(1));
        _updates.Remove("/a");
        _updates.Remove("/b");
        _updates.Add("/b", new(2));

        Assert.Equal("+/b@2 -/a", Take());
    }

    [Fact]
    public void Add_AfterTheBatchWasTaken_StartsTheNextOne()
    {
        Assert.Equal(1, _updates.Add("/a", new(1)));
        Assert.Equal(1, _updates.Take()!.Number);

        Assert.Equal(2, _updates.Add("/a", new(2)));
        Assert.Equal("+/a@2", Take());
    }

    [Theory]
    [InlineData(WatchStreamChange.MaxGlobs, 5)]
    [InlineData(16, 1024)]
    public void Batch_ReachesALimit_AcceptsOnlyThePatternsThatItHas(int count, int length)
    {
        foreach (var pattern in Enumerable.Range(0, count).Select(number => $"/{number}".PadRight(length, 'x')))
        {
            Assert.Equal(1, _updates.Add(pattern, new(2)));
            Assert.Equal(1, _updates.Add(pattern, new(1)));
        }

        Assert.Equal(2, _updates.Add("/a", new(1)));
        Assert.Equal(count, _updates.Take()!.Added.Length);
        Assert.Equal(2, _updates.Add("/b", new(1)));
        Assert.Equal("+/a@1 +/b@1", Take());
    }

    private string Take() => Describe(_updates.Take()!);
}
