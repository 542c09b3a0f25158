namespace Orleans.Doozer.Client.Tests;

public sealed class PredecessorPatternsTests
{
    [Theory]
    [InlineData(5, 1)]
    [InlineData(8, 37)]
    public void Choose_LongQueueOfTenClients_CoversThePredecessorsWithFewWatches(int places, int revisionsPerEntry)
    {
        string[] queue = [.. Enumerable.Range(0, 10_000).Select(index => $"{index * revisionsPerEntry:d16}")];
        HashSet<(int Client, string Pattern)> watches = [];
        for (var index = places; index < queue.Length; index++)
        {
            var names = queue[(index - places)..index];

            var patterns = PredecessorPatterns.Choose(names, waiters: index - places + 1);

            var prefixes = Array.ConvertAll(patterns, pattern => pattern.TrimEnd('*'));
            Assert.All(names, name => Assert.Contains(prefixes, prefix => name.StartsWith(prefix, StringComparison.Ordinal)));
            watches.UnionWith(patterns.Select(pattern => (index % 10, pattern)));
        }

        Assert.InRange(watches.Count, 1, 1500);
    }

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

    [Theory]
    [InlineData(16, "12345", "12346", "12357")]
    [InlineData(17, "1234*", "1235*")]
    [InlineData(1000, "1234*", "1235*")]
    [InlineData(1001, "12*")]
    public void Choose_FartherBack_IsCoarser(int waiters, params string[] patterns) =>
        Assert.Equal(patterns, PredecessorPatterns.Choose(["12345", "12346", "12357"], waiters));

    [Fact]
    public void Cover_AForeignFileHasAShortName_MatchesItToo() =>
        Assert.Equal(["0*"], PredecessorPatterns.Cover(["00", "00011", "00012"], maxCount: 2));
}
