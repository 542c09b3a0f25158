namespace Orleans.Doozer.Streaming.Tests;

public sealed class AppendedNamesTests
{
    [Fact]
    public void Patterns_AnyRange_MatchAllOfItsNamesAndFewOthers()
    {
        string[] names = [.. Enumerable.Range(0, 3000).Select(revision => $"{revision:D16}")];
        foreach (var after in new[] { 0, 1, 8, 9, 10, 95, 99, 100, 899, 990, 999, 1000 })
        {
            for (var length = 0; length <= 120; length++)
            {
                string[] prefixes =
                    [.. AppendedNames.Between(new(after), new(after + length)).Select(static name => name.TrimEnd('*'))];
                var matched =
                    names.Where(name => prefixes.Any(prefix => name.StartsWith(prefix, StringComparison.Ordinal))).ToList();

                Assert.Empty(names.Skip(after + 1).Take(length).Except(matched));
                Assert.InRange(matched.Count, length, 20 * length);
            }
        }
    }
}
