using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.Grains;
using Orleans.Doozer.Runtime;
using Orleans.Doozer.Runtime.Requests;

namespace Orleans.Doozer.TestingHost;

/// <summary>Presents a test's store to the TCP gateway as the default store, with the faults of its writes.</summary>
internal sealed class ServedStores(TestReplica replica, WriteFaults writes) : IStoreNodes
{
    internal interface IServedStore : IStoreNode, IInternalStoreNode;

    public NodeId Self => replica.Node.Id;

    public IStoreNode Get(string store) =>
        store == StoreReplicas.DefaultName ? Proxy.For(replica.Store, writes) : replica.Node.GetStore(store);

    /// <summary>Intercepts every method that takes a write, and forwards the others.</summary>
    [SuppressMessage("Performance", "CA1852", Justification = "DispatchProxy derives from this class.")]
    internal class Proxy : DispatchProxy
    {
        private IStoreNode _store = null!;
        private WriteFaults _writes = null!;

        public static IStoreNode For(IStoreNode store, WriteFaults writes)
        {
            var served = Create<IServedStore, Proxy>();
            var proxy = (Proxy)served;
            proxy._store = store;
            proxy._writes = writes;
            return served;
        }

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args)
        {
            if (targetMethod!.Name == $"get_{nameof(IStoreNode.Store)}")
            {
                return StoreReplicas.DefaultName;
            }

            if (targetMethod.ReturnType == typeof(Task<WriteReply>))
            {
                return _writes.SendAsync(args!.OfType<WriteRequest>().Single(), () => (Task<WriteReply>)Forward()!);
            }

            return Forward();

            object? Forward() => targetMethod.Invoke(_store, BindingFlags.DoNotWrapExceptions, null, args, null);
        }
    }
}
