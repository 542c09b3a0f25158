using System.Runtime.CompilerServices;
using Microsoft.Extensions.Logging.Abstractions;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Runtime.Diagnostics;
using Orleans.Doozer.Runtime.Directories;
using Orleans.Doozer.Runtime.Journal;
using Orleans.Doozer.Runtime.Node;
using Orleans.Doozer.Runtime.Paxos;
using Orleans.Doozer.Runtime.Watches;

namespace Orleans.Doozer.Gateway.Tests.Support;

/// <summary>The surroundings of a store without a silo: it has no peers, and calls its directories directly.</summary>
internal sealed class LoneNode : IPeers, IDirectoryGrains
{
    private static readonly DoozerMetrics Metrics = DoozerMetrics.CreateUnpublished();
    private DirectoryTree? _tree;

    public bool AreReachable => _tree is not null;

    /// <summary>Creates the services of a node. A fault shows in <see cref="ReplicaHost.Failure"/>.</summary>
    public static ReplicaServices CreateServices(
        NodeId self, IJournal journal, TimeProvider time, DoozerOptions? options = null) =>
        new(NewIdentity(self, null), new LoneNode(), journal, options ?? new(), time, NullLogger.Instance, Metrics, _ => { })
        {
            NewSeed = () => 1,
        };

    /// <summary>Loads a store, without opening its replica.</summary>
    public static OpenStore Load(string name, ReplicaServices services, ReplicaOptions options)
    {
        var node = new LoneNode();
        var store = new OpenStore(name, services, options, node, new(NullLoggerFactory.Instance));
        node._tree = store.Watches.Directories;
        return store;
    }

    public IPeer? Find(string store, NodeId node) => null;

    public IReadOnlyList<NodeId> ActiveNodes() => [];

    public Func<ChangeBatch, Task<Revision>> Connect(string path)
    {
        var activation = new DirectoryActivation(_tree!, path, () => { });
        return batch => Task.FromResult(activation.Apply(batch));
    }

    // The public factory draws a random node ID.
    [UnsafeAccessor(UnsafeAccessorKind.Constructor)]
    private static extern NodeIdentity NewIdentity(NodeId self, DataDirectory? directory);
}
