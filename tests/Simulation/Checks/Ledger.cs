using Orleans.Doozer.KeyStore;

namespace Orleans.Doozer.Simulation;

/// <summary>
/// Checks, in a run with limited resources, that the bytes a node holds in its send queues, its log and its disk backlog stay
/// within its budget, and that a node with a hung disk does not keep leading.
/// </summary>
internal sealed class Ledger(World world)
{
    // The small requests that a window allows, with the replies to the peer's.
    private const long SmallMessageBytes = 6_000;

    public void Check(SimNode node)
    {
        var options = world.Options;
        if (!options.HasLimitedResources || node.Replica is not { } replica)
        {
            return;
        }

        // Each share may be exceeded by the batch or the page that fills it, and each peer may be waiting for one page.
        var (batch, page) = (BulkWriter.MaxBatchBytes(options), options.FetchBytes);
        var queues = options.WindowBytes + ((world.Nodes.Count - 1) * (batch + page + SmallMessageBytes));
        var log = options.LogMemoryBytes + options.VoterLagBytes + (2 * batch);
        var budget = queues + log + options.BacklogBytes + batch + page;
        var queued = world.Network.Links.QueuedAt(node.Index);
        SimFailure.Require(
            queued + replica.Acceptor.Log.Bytes + node.Disk.UnsyncedBytes <= budget,
            "memory budget",
            $"node {node.Index} holds {queued} bytes in send queues, {replica.Acceptor.Log.Bytes} in its log and "
                + $"{node.Disk.UnsyncedBytes} for its disk, but its budget is {budget}");

        // A leader resigns at its next tick once its proposals are decided.
        SimFailure.Require(
            !replica.IsLeading || node.Disk.SyncingUs < 1_200 * DiskHealth.HungMs
                || replica.Acceptor.Log.Highest > replica.Applied,
            "hung leader", $"node {node.Index} still leads although its disk has hung for {node.Disk.SyncingUs / 1000} ms");
    }
}
