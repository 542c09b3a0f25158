using Orleans.Doozer.Integration.Tests;

namespace Orleans.Doozer.Streaming.Tests;

[Trait(Tier.Name, Tier.Ci)]
public sealed class RetainedHistoryTests
{
    [Theory]
    [InlineData(0, false)]
    [InlineData(1, false)]
    [InlineData(2, true)]
    public async Task Read_NodesRetainDifferentRanges_ReturnsEachChangeThatOneOfThemHas(int longest, bool usesTcp)
    {
        await using var cluster = await TestCluster.StartAsync(
            3, options => options.ConfigureNode = (index, node) => node.History = index == longest ? 150 : 20);
        await using var tcp = DoozerClient.Connect(cluster.ConnectionString);
        var client = usesTcp ? tcp : (DoozerClient)cluster.Client;
        List<Revision> written = [];
        for (var number = 0; number < 300; number++)
        {
            written.Add(await client.SetAsync($"/records/{number}", "value", Revision.Missing));
        }

        HashSet<Revision> read = [];
        var isComplete = await client.Retained.TryReadAsync("/records/*", written[^1], Accept, default);

        Assert.True(isComplete);
        Assert.Superset(written[^140..].ToHashSet(), read);
        Assert.DoesNotContain(written[0], read);

        bool Accept(DoozerEvent change)
        {
            read.Add(change.Revision);
            return true;
        }
    }
}
