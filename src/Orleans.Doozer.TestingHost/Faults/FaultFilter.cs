using Orleans.Doozer.Consensus;
using Orleans.Doozer.Grains;
using Orleans.Doozer.Runtime.Grains;
using Orleans.Doozer.Runtime.Node;

namespace Orleans.Doozer.TestingHost;

/// <summary>Applies each store's faults to the grain calls of one node.</summary>
internal sealed class FaultFilter(DoozerTestCluster cluster, NodeIdentity identity)
    : IIncomingGrainCallFilter, IOutgoingGrainCallFilter
{
    private volatile bool _isKilled;

    /// <summary>Fails all of Doozer's calls, so that the silo's shutdown can neither hand over nor release anything.</summary>
    public void Kill() => _isKilled = true;

    public Task Invoke(IOutgoingGrainCallContext context)
    {
        RequireAlive(context);

        // The nodes' configured stores can share calls, so they share the default store's partitions.
        if (FindPeer(context) is var (name, node)
            && (cluster.FindStore(name) ?? cluster.DefaultStore.Replicas).Partitions is { IsEmpty: false } partitions
            && partitions.Separates(identity.Self, NodeId.Parse(node)))
        {
            throw new DoozerUnavailableException($"the test has partitioned node {identity.Self} from node {node}");
        }

        return context.Invoke();
    }

    public Task Invoke(IIncomingGrainCallContext context)
    {
        RequireAlive(context);
        if (context.Grain is not (IStoreGrain or IWatchGrain or NodeGrain)
            || cluster.FindStore(context.TargetId.Key.ToString()!.Split('#', '/')[0]) is not { } store)
        {
            return context.Invoke();
        }

        store.Track(context.TargetContext);
        if (store.IsMissingOn(identity.Self) || (store.Partitions.Isolated.Contains(identity.Self) && IsExternal(context)))
        {
            throw new DoozerUnavailableException($"the test has stopped or partitioned node {identity.Self}");
        }

        if (!store.Writes.IsUsed || context.InterfaceMethod.DeclaringType != typeof(IStoreGrain))
        {
            return context.Invoke();
        }

        return context.InterfaceMethod.Name switch
        {
            nameof(IStoreGrain.Write) => WriteAsync(context, store.Writes),
            nameof(IStoreGrain.WriteAll) => WriteAllAsync(context, store.Writes),
            _ => context.Invoke(),
        };
    }

    /// <summary>Returns the target of a replication call, or of a call that this silo's client sends to another node.</summary>
    private static (string Store, string Node)? FindPeer(IGrainCallContext context)
    {
        var key = context.TargetId.Key;
        if (IsReplication(context) && NodeGrainKeys.TryParse(key.ToString()!, out var store, out var node))
        {
            return (store, node);
        }

        if (context.InterfaceMethod?.DeclaringType == typeof(IStoreGrain) && RelayKeys.NodeOf(context.TargetId) is { } relay)
        {
            return (StoreGrainKeys.StoreOf(key.ToString()!), relay);
        }

        return null;
    }

    private static bool IsReplication(IGrainCallContext context) =>
        context.Request.GetArgumentCount() > 0 && context.Request.GetArgument(0) is Envelope;

    private static bool IsExternal(IGrainCallContext context) =>
        context.SourceId is { } caller && caller.IsClient() && !caller.Key.AsSpan().StartsWith("hosted-"u8);

    private static async Task WriteAsync(IIncomingGrainCallContext context, WriteFaults writes)
    {
        var reply = await writes.SendAsync((WriteRequest)context.Request.GetArgument(0)!, async () =>
        {
            await context.Invoke();
            return (WriteReply)context.Result!;
        });
        if (ReferenceEquals(reply, WriteFaults.Unknown))
        {
            // The client does not retry after this exception, so the test need not wait for the request's timeout.
            throw DoozerException.From(reply.Error, reply.Detail);
        }
    }

    /// <summary>Splits a batch, so that its other writes are unaffected. The client then retries the chosen one.</summary>
    private static async Task WriteAllAsync(IIncomingGrainCallContext context, WriteFaults writes)
    {
        var requests = (WriteRequest[])context.Request.GetArgument(0)!;
        if (!requests.Any(request => writes.Hits(request, out _)))
        {
            await context.Invoke();
            return;
        }

        var grain = (IStoreGrain)context.Grain;
        context.Result = await Task.WhenAll(
            requests.Select(request => writes.SendAsync(request, () => grain.Write(request, CancellationToken.None))));
    }

    private void RequireAlive(IGrainCallContext context)
    {
        if (_isKilled && context.IsDoozerCall())
        {
            throw new DoozerUnavailableException($"the test has killed node {identity.Self}");
        }
    }
}
