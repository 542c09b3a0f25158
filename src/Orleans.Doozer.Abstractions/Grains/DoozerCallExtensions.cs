using Orleans.Doozer.Grains;

namespace Orleans.Doozer;

/// <summary>Lets grain call filters recognize Doozer's calls.</summary>
public static class DoozerCallExtensions
{
    // This interface is internal to Orleans, so it is matched by name. It carries a caller's cancellation to the grain.
    internal const string CancellationContract = "Orleans.Runtime.IGrainCallCancellationExtension";

    /// <summary>
    /// Determines whether an incoming or outgoing call belongs to Doozer: a request to a store, its cancellation, replication,
    /// a delivery to a watch or an <see cref="IDirectoryObserver"/>, or a callback of <c>GrainDoozer</c>. Many of these have no
    /// caller and no <see cref="RequestContext"/>, so a filter that demands one must let them pass.
    /// </summary>
    public static bool IsDoozerCall(this IGrainCallContext context)
    {
        ArgumentNullException.ThrowIfNull(context);
        var contract = context.InterfaceMethod?.DeclaringType;
        if (contract?.FullName == CancellationContract)
        {
            return GrainNames.NameOf(context.TargetId.Type) is GrainNames.Store or GrainNames.Watch;
        }

        return contract?.Namespace is "Orleans.Doozer.Grains" or "Orleans.Doozer.Runtime.Grains" || GrainTurns.IsTurn(context);
    }

    /// <summary>Determines whether a call uses one of the grain interfaces through which clients reach a store.</summary>
    internal static bool IsClientRequest(this IGrainCallContext context)
    {
        var contract = context.InterfaceMethod?.DeclaringType;
        return contract == typeof(IStoreGrain) || contract == typeof(IWatchGrain) || contract == typeof(IDirectoryGrain)
            || contract == typeof(IStoreWatchGrain);
    }
}
