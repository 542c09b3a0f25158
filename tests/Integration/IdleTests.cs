using Orleans.Doozer.TestingHost;

namespace Orleans.Doozer.Integration.Tests;

public sealed class IdleTests
{
    [Fact]
    public async Task Cluster_Idle_ConsumesNoRevisionUnlessConfiguredTo()
    {
        await using var silent = await StartAsync(TimeSpan.Zero);
        await using var telling = await StartAsync(TimeSpan.FromMilliseconds(50));
        var before = silent.Nodes[0].Store.Current.Revision;
        var start = telling.Nodes[0].Store.Current.Revision;

        // The cluster that publishes its progress shows that enough time has passed for the other one.
        await telling.UntilAsync(() => telling.Nodes[0].Store.Current.Revision.Value > start.Value + 5, "it does not tell how far it is");

        Assert.Equal(before, silent.Nodes[0].Store.Current.Revision);

        static async Task<DoozerTestCluster> StartAsync(TimeSpan pulse)
        {
            var cluster = await DoozerTestCluster.StartAsync(1, options => options.ConfigureNode = (_, node) => node.Pulse = pulse);
            var node = cluster.Nodes[0];
            await cluster.UntilAsync(() => node.Store.Current.Get($"/ctl/node/{node.Id}/writable").Revision.IsFile, "it has not registered");
            return cluster;
        }
    }
}
