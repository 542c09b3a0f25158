using Orleans.Doozer.Grains;

namespace Orleans.Doozer.Runtime.Grains;

/// <summary>
/// Rejects the calls of a silo that this node knows to be dead. Such a silo runs until it reads its own death. Meanwhile, its
/// grains would overwrite the state of their successors, and its replica could become a leader that no other silo can call.
/// </summary>
/// <remarks>
/// The rule concerns one incarnation, so a node is heard again after its restart. To Paxos, a rejection is a lost message.
/// </remarks>
internal sealed class DeadSilos(IClusterMembershipService membership)
{
    private volatile Cache _cache = new(null, []);

    /// <summary>Throws if a dead silo has made this call to the store. All other calls pass.</summary>
    public void RejectCallFromDeadSilo(IIncomingGrainCallContext context)
    {
        if (FindCaller(context) is { } caller && ListDead().Contains(caller))
        {
            throw new DoozerUnavailableException($"the store rejects silo {caller}, because it was declared dead; restart it")
            {
                DeadSilo = caller,
            };
        }
    }

    /// <summary>Returns the address that the calling silo states, or null for an external client or an older silo.</summary>
    private static string? FindCaller(IIncomingGrainCallContext context)
    {
        if (PublicGrainsOnlyFilter.IsExternal(context.SourceId))
        {
            return null;
        }

        if (context.IsClientRequest())
        {
            return RequestContext.Get(CallingSilo.ContextKey) as string;
        }

        // The request context is ignored here, because a node may have inherited it from one of its own callers.
        var request = context.Request;
        if (context.Grain is NodeGrain && request.GetArgumentCount() > 0 && request.GetArgument(0) is Envelope envelope)
        {
            return envelope.Silo;
        }

        return null;
    }

    // Orleans' GetSiloStatus can also report a silo as dead that is not listed, but a new silo must be heard before it is listed.
    private HashSet<string> ListDead()
    {
        var snapshot = membership.CurrentSnapshot;
        var cache = _cache;
        if (!ReferenceEquals(cache.Snapshot, snapshot))
        {
            var dead = snapshot.Members.Values.Where(member => member.Status == SiloStatus.Dead);
            cache = new(snapshot, [.. dead.Select(member => member.SiloAddress.ToParsableString())]);
            _cache = cache;
        }

        return cache.Dead;
    }

    private sealed record Cache(ClusterMembershipSnapshot? Snapshot, HashSet<string> Dead);
}
