using Microsoft.Extensions.Options;
using Orleans.Doozer.Grains;

namespace Orleans.Doozer.Runtime.Grains;

/// <summary>
/// Rejects calls from external clients to the store's internal grains. An Orleans gateway lets any client call any grain, and a
/// forged vote would corrupt the store. The application's own grains are not restricted, unless the silo hosts only the store.
/// </summary>
/// <remarks>
/// It also rejects dead silos and runs the drain, because each filter adds allocations to every grain call of the application.
/// </remarks>
internal sealed class PublicGrainsOnlyFilter(IOptions<DoozerOptions> options, DeadSilos deadSilos, ShutdownDrain drain)
    : IIncomingGrainCallFilter
{
    private readonly bool _storeOnly = options.Value.RefuseOtherGrains;

    public Task Invoke(IIncomingGrainCallContext context)
    {
        if (IsExternal(context.SourceId) && !context.TargetId.IsSystemTarget() && !IsPublic(context))
        {
            throw new DoozerException(
                DoozerErrorCode.AccessDenied,
                $"{context.InterfaceMethod.DeclaringType?.Name} is not for clients; "
                    + $"call {nameof(IStoreGrain)}, {nameof(IWatchGrain)} or {nameof(IDirectoryGrain)}");
        }

        deadSilos.RejectCallFromDeadSilo(context);
        return drain.Invoke(context);
    }

    /// <summary>Determines whether a call comes from an external client. Silo code outside grains, such as a replica's step,
    /// calls as the silo's hosted client, and a call without a source comes from this process. An attacker could forge the hosted
    /// client's name, like anything else on Orleans' ports, so this filter only guards against mistakes. Network security must
    /// keep attackers out.</summary>
    public static bool IsExternal(GrainId? source) =>
        source is { } caller && caller.IsClient() && !caller.Key.AsSpan().StartsWith("hosted-"u8);

    private bool IsPublic(IIncomingGrainCallContext context)
    {
        var contract = context.InterfaceMethod.DeclaringType;
        return context.IsClientRequest()
            || contract?.FullName == DoozerCallExtensions.CancellationContract
            || (!_storeOnly && context.TargetContext?.GrainInstance is not (NodeGrain or DirectoryGrain));
    }
}
