using System.ComponentModel;
using System.Security.Cryptography;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.Consensus.Identity;
using Orleans.Doozer.Runtime.Journal;

namespace Orleans.Doozer.Runtime.Node;

/// <summary>
/// The ids of this node and its cluster. They come from the data directory, which this object keeps locked. An in-memory node
/// gets a new identity at each start.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class NodeIdentity : IDisposable
{
    private string? _memoryCluster;

    private NodeIdentity(NodeId self, DataDirectory? directory)
    {
        Self = self;
        Directory = directory;
    }

    /// <summary>The service with which a host adds its own steps to <see cref="Open"/>.</summary>
    internal delegate NodeIdentity Opener(DoozerOptions options);

    /// <summary>Gets this node's id.</summary>
    public NodeId Self { get; }

    /// <summary>Gets the data directory, or null for an in-memory node.</summary>
    public DataDirectory? Directory { get; }

    /// <summary>Gets why the data directory will not outlive its container or a reboot, or null.</summary>
    internal string? DataWarning { get; private init; }

    /// <summary>Gets the cluster id, or null until the node has bootstrapped or joined a cluster.</summary>
    public string? ClusterId => Directory is null ? Volatile.Read(ref _memoryCluster) : Directory.ClusterId;

    /// <summary>Opens the identity in the configured data directory, or generates one for an in-memory node.</summary>
    /// <exception cref="JournalException">The directory cannot be used. The message gives the cause and the remedy.</exception>
    public static NodeIdentity Open(DoozerOptions options)
    {
        if (options.InMemory)
        {
            return new NodeIdentity(NodeId.FromRandom(RandomNumberGenerator.GetBytes(10)), null);
        }

        var directory = DataDirectory.Open(options.DataDirectory!);
        return new NodeIdentity(directory.Node, directory)
        {
            DataWarning = options.IsTemporary ? null : VolatileDirectory.FindWarning(directory.Path),
        };
    }

    /// <summary>Assigns the node to a cluster permanently, and completes when that is durable. Its journal must be
    /// open.</summary>
    /// <exception cref="JournalException">The node belongs to another cluster.</exception>
    public async Task AdoptClusterAsync(string clusterId, CancellationToken cancellationToken)
    {
        if (Directory is not null)
        {
            await Directory.AdoptClusterAsync(clusterId, cancellationToken);
            return;
        }

        var previous = Interlocked.CompareExchange(ref _memoryCluster, clusterId, null);
        if (!IdentityRules.MayAdopt(previous, clusterId))
        {
            throw new JournalException($"This node belongs to cluster {previous}, not to {clusterId}.");
        }
    }

    /// <inheritdoc/>
    public void Dispose() => Directory?.Dispose();
}
