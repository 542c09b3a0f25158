using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Orleans.Doozer.Grains;

namespace Orleans.Doozer;

/// <summary>Adds this silo's address to its requests to an embedded store, so that the nodes can reject a dead silo.</summary>
internal sealed class CallingSiloFilter(IServiceProvider services) : IOutgoingGrainCallFilter
{
    // This public interface is in Orleans' server package, which a client must not depend on.
    private const string MembershipInterface = "Orleans.Runtime.IClusterMembershipService, Orleans.Runtime";
    private readonly Lazy<CallingSilo?> _silo = new(() => FindSilo(services));

    public Task Invoke(IOutgoingGrainCallContext context)
    {
        if (context.IsClientRequest() && _silo.Value is { } silo)
        {
            return InvokeAsAsync(silo, context);
        }

        return context.Invoke();
    }

    // The request context is async-local, so the caller does not see what an asynchronous method sets.
    private static async Task InvokeAsAsync(CallingSilo silo, IOutgoingGrainCallContext context)
    {
        RequestContext.Set(CallingSilo.ContextKey, silo.Address);
        try
        {
            await context.Invoke().ConfigureAwait(true);
        }
        catch (DoozerUnavailableException failure)
        {
            silo.OnCallFailed(failure);
            throw;
        }
    }

    /// <summary>Returns the node's own instance on a storage silo, a new one on a routing silo, and null on a client.</summary>
    private static CallingSilo? FindSilo(IServiceProvider services)
    {
        if (services.GetService<ILocalSiloDetails>() is not { } local)
        {
            return null;
        }

        return services.GetService<CallingSilo>() ?? new(
            local.SiloAddress, () => RereadMembershipAsync(services), DoozerClock.Of(services),
            services.GetRequiredService<ILogger<CallingSilo>>());
    }

    private static Task RereadMembershipAsync(IServiceProvider services)
    {
        var contract = Type.GetType(MembershipInterface, throwOnError: true)!;
        var refresh = contract.GetMethod("Refresh", [typeof(MembershipVersion), typeof(CancellationToken)])!
            .CreateDelegate<Func<MembershipVersion, CancellationToken, ValueTask>>(services.GetRequiredService(contract));
        return refresh(default, CancellationToken.None).AsTask();
    }
}
