using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Testing;
using Xunit.Abstractions;

namespace Orleans.Doozer.Simulation;

/// <summary>
/// Uses the default settings with a quarter of the in-memory log, and writes twice the default history so that the start of the
/// log is truncated. `--behind 1000000` takes five times as long and sends the same messages.
/// </summary>
[Trait(Tier.Name, Tier.Scheduled)]
public class FarBehindTests(ITestOutputHelper output)
{
    private const int Slots = 200_000;

    [Fact]
    public void Node_FarBehind_CatchesUpInBoundedStepsAndMemory()
    {
        var state = new StateMachineOptions();
        var (cluster, _, nodes) = FarBehind.Run(Slots, state);
        nodes.ForEach(node => output.WriteLine($"{node}"));

        // Both the lagging node and the leader retain the history plus one snapshot interval.
        var kept = state.History + new ReplicaOptions().SnapshotSlots + 5_000;
        Assert.All(nodes, node =>
        {
            Assert.InRange(node.Ticks, 1, 10);
            Assert.InRange(node.Messages, 1, 100);
            Assert.InRange(node.LargestMessage, 1, 1 << 20);
            Assert.InRange(node.LargestChunk, 0, 1 << 20);
            Assert.InRange(node.PeakEntries, 1, kept);
        });
        Assert.Equal([0, 1, 1], nodes.Select(node => node.Installs));
        Assert.True(nodes[0].BehindSlots < state.History && nodes[1].BehindSlots > Slots / 2 && nodes[2].BehindSlots > Slots);
        Assert.InRange(cluster.Leader.PeakEntries, 1, kept);

        // Most of the missing entries are only in the leader's journal, which is read in pages of one megabyte.
        Assert.InRange(cluster.Leader.JournalReads, 3 * 3, 3 * 20);
        Assert.InRange(cluster.Leader.PeakBytes, 1, (4 << 20) + 1_000);
        Assert.True(cluster.Leader.Saves > 1, $"the leader saved only {cluster.Leader.Saves} base snapshots");
        foreach (var name in (string[])["B", "C", "D"])
        {
            Assert.Equal(cluster.Leader.Replica.Machine!.ChainHash, cluster.Find(Consensus.NodeId.Parse(name)).Replica.Machine!.ChainHash);
        }
    }
}
