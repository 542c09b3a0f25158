namespace Orleans.Doozer.SystemTests;

/// <summary>Checks that a watch on one node receives the writes made on the others.</summary>
[Collection(ClusterTests.Name)]
[Trait(Tier.Name, Tier.Ci)]
public sealed class WatchTests(SharedCluster shared)
{
    [Fact]
    public async Task Watch_ChangesAtTheOtherNodes_AreSeenInOrderOnce()
    {
        var cluster = await shared.StartAsync();
        const int Changes = 200;
        using var first = new NodeClient(cluster.Nodes[0].Address);
        var start = (await first.SetAsync("/before", "")).Revision + 1;
        using var watcher = Programs.Start(
            Programs.Doozer, ["watch", "-r", $"{start}", "/watched/*"], Path.GetTempPath(), cluster.Nodes[2].Uri);
        var seen = ReadRecordsAsync(watcher.StandardOutput, Changes);
        using var second = new NodeClient(cluster.Nodes[1].Address);
        var written = new List<string>();
        for (var number = 0; number < Changes; number++)
        {
            var path = $"/watched/{number % 7}";
            var (outcome, revision) = await (number % 2 == 0 ? first : second).SetAsync(path, $"{number}");
            Assert.Equal(Outcome.Ok, outcome);
            written.Add($"{path} {revision} set {$"{number}".Length} {number}");
        }

        Assert.Equal(written, await seen.WaitAsync(TimeSpan.FromSeconds(30)));
        watcher.Kill();
    }

    private static async Task<List<string>> ReadRecordsAsync(StreamReader output, int count)
    {
        var records = new List<string>();
        while (records.Count < count)
        {
            var head = await output.ReadLineAsync();
            var body = await output.ReadLineAsync();
            records.Add($"{head} {body}");
        }

        return records;
    }
}
