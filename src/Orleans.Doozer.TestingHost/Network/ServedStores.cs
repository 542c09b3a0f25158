using Orleans.Doozer.Consensus;
using Orleans.Doozer.Grains;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Runtime;
using Orleans.Doozer.Runtime.Directories;
using Orleans.Doozer.Runtime.Requests;

namespace Orleans.Doozer.TestingHost;

/// <summary>Presents a test's store to the TCP gateway as the default store, with the faults of its writes.</summary>
internal sealed class ServedStores(TestReplica replica, WriteFaults writes) : IStoreNodes
{
    public NodeId Self => replica.Node.Id;

    public IStoreNode Get(string store) =>
        store == StoreReplicas.DefaultName ? new ServedStore(replica.Store, writes) : replica.Node.GetStore(store);

    private sealed class ServedStore(IStoreNode store, WriteFaults writes) : IStoreNode
    {
        public string Store => StoreReplicas.DefaultName;

        public NodeId Self => store.Self;

        public NodeId Leader => store.Leader;

        public bool HasJoined => store.HasJoined;

        public StoreView Current => store.Current;

        public NodeStatus Status => store.Status;

        public WatchStreams Streams => store.Streams;

        public MemoryAccount WatchMemory => store.WatchMemory;

        public Task<WriteReply> WriteAsync(WriteRequest request, CancellationToken cancellationToken) =>
            writes.SendAsync(request, () => store.WriteAsync(request, cancellationToken));

        public Task<WriteReply> WriteAsTokenAsync(string token, WriteRequest request) =>
            writes.SendAsync(request, () => store.WriteAsTokenAsync(token, request));

        public History History => store.History;

        public RequestId NewRequestId() => store.NewRequestId();

        public IAsyncEnumerable<byte[]> EncodeBackup(StoreView view, Glob glob, bool withVersions) =>
            store.EncodeBackup(view, glob, withVersions);

        public ValueTask<bool> HasRoomAsync(DoozerTransaction transaction, long bytes) => store.HasRoomAsync(transaction, bytes);

        public Task<StoreView> ReadAsync(DoozerRead read, CancellationToken cancellationToken) =>
            store.ReadAsync(read, cancellationToken);

        public Task<StoreView> ReadWithinAsync(string scope, DoozerRead read, CancellationToken cancellationToken) =>
            store.ReadWithinAsync(scope, read, cancellationToken);

        public Task<StoreView> ReadWithinAsync(ReadScope scope, DoozerRead read, CancellationToken cancellationToken) =>
            store.ReadWithinAsync(scope, read, cancellationToken);

        public Task<LeaseReply> RequestLeasesAsync(LeaseRequest request) => store.RequestLeasesAsync(request);

        public Task<LeaseReply> RequestLeasesAsync(string? token, LeaseRequest request) =>
            store.RequestLeasesAsync(token, request);

        public Task<WatchReply> WatchAsync(WatchRequest request, CancellationToken cancellationToken) =>
            store.WatchAsync(request, cancellationToken);

        public Task<WatchReply> WatchAsync(WatchOwner owner, WatchRequest request, CancellationToken cancellationToken) =>
            store.WatchAsync(owner, request, cancellationToken);
    }
}
