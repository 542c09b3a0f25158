using Orleans.Doozer.Clustering;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Runtime;
using Orleans.Doozer.Runtime.Stores;

namespace Doozer.Silo;

/// <summary>
/// A cluster of one node may have been founded by mistake: on a new disk, by a start without the list of all nodes, while those were down. So it gives way to the one that calls for a node
/// at this address. Later it does not: by then it has been used, and addresses change hands.
/// </summary>
/// <param name="isNew">Whether this process founds it, or finds no data.</param>
/// <param name="fault">Ends the node.</param>
/// <param name="time">The clock.</param>
internal sealed class NewCluster(bool isNew, NodeFault fault, TimeProvider time)
{
    private static readonly TimeSpan Youth = TimeSpan.FromDays(1);

    // A cluster that misses a node calls for it four times a second.
    private static readonly TimeSpan CallTime = TimeSpan.FromMilliseconds(500);

    /// <summary>The store knows when it was founded. Null until it is there.</summary>
    public Func<StoreView?> Store { get; set; } = () => null;

    /// <summary>Says so while none of the other nodes on the list has joined: after a restore, or a recovery, they may still have their old data.</summary>
    public static IEnumerable<string> NoticesOf(SiloSettings settings, IStoreNode node) =>
        settings.Attach.Count >= 3 && settings.Voters > 1 && node.HasJoined && ControlFiles.Nodes(node.Current).Count == 1
            ? [$"The disk of {settings.Name} has the only copy: no other node on its list has joined. Start them, with empty data directories."] : [];

    /// <summary>Waits until a cluster that runs would have called: what this one acknowledged before it gave way would be lost.</summary>
    public Task AwaitCallAsync(SiloSettings settings, CancellationToken cancellationToken) =>
        isNew && settings is { Attach.Count: 0, Boot: null } ? Task.Delay(CallTime, time, cancellationToken) : Task.CompletedTask;

    /// <summary>Another cluster calls for a node at this address.</summary>
    public void GiveWay(string other)
    {
        if (Store() is { } store && FoundedAt(store) is { } founded ? time.GetUtcNow() - founded < Youth : isNew)
        {
            fault.Report(new RegisterConfigurationException(
                $"This node founded a cluster of its own, but cluster {other} calls for a node at this address, whose disk was perhaps replaced. "
                + "To let it join that one, start it with another, empty data directory, and -a with the list of all nodes. What clients have written here since it started is only here.")
            { IsReplaced = true });
        }
    }

    // The founding itself has no time; the founder writes this file right after it, once.
    private static DateTimeOffset? FoundedAt(StoreView view) =>
        ControlFiles.Voters(view) is [var founder] ? view.GetEntry(ControlFiles.NodeFile(founder, "writable"))?.Time : null;
}
