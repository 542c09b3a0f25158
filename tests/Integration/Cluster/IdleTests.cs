using Orleans.Doozer.TestingHost;

namespace Orleans.Doozer.Integration.Tests;

[Trait(Tier.Name, Tier.Ci)]
public sealed class IdleTests
{
    [Fact]
    public async Task Cluster_Idle_ConsumesNoRevisionUnlessConfiguredTo()
    {
        await using var silent = await StartAsync(TimeSpan.Zero);
        await using var publishing = await StartAsync(TimeSpan.FromMilliseconds(50));
        var before = silent.Nodes[0].Store.Current.Revision;
        var start = publishing.Nodes[0].Store.Current.Revision;

        // The cluster that publishes its progress shows that enough time has passed for the other one.
        await publishing.UntilAsync(
            () => publishing.Nodes[0].Store.Current.Revision.Value > start.Value + 5,
            "the node did not publish its applied revision");

        Assert.Equal(before, silent.Nodes[0].Store.Current.Revision);

        static async Task<DoozerTestCluster> StartAsync(TimeSpan pulse)
        {
            var cluster = await TestCluster.StartAsync(1, options => options.ConfigureNode = (_, node) => node.Pulse = pulse);
            return cluster;
        }
    }
}
