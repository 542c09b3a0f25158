namespace Orleans.Doozer.Client.Tests;

public sealed class PredecessorPatternsTests
{
    [Theory]
    [InlineData(1, 1)]
    [InlineData(8, 8)]
    [InlineData(9, 20)]
    [InlineData(1000, 2000)]
    public void Cover_PredecessorsInALongQueue_MatchesAllOfThemAndFewOthers(int places, int maxMatches)
    {
        string[] queue = [.. Enumerable.Range(0, 20_000).Select(revision => $"{revision:d16}")];
        var names = queue[9995..(9995 + places)];

        var globs = Array.ConvertAll(PredecessorPatterns.Cover(names), pattern => Glob.Parse($"/{pattern}"));

        var matches = Array.FindAll(queue, name => globs.Any(glob => glob.IsMatch($"/{name}")));
        Assert.InRange(globs.Length, 1, PredecessorPatterns.MaxCount);
        Assert.Empty(names.Except(matches));
        Assert.InRange(matches.Length, places, maxMatches);
    }
}
