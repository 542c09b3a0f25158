using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Orleans.Doozer.Grains;

namespace Orleans.Doozer;

/// <summary>Adds this silo's address to its requests to an embedded store, so that the nodes can reject a dead silo.</summary>
internal sealed class CallingSiloFilter(IServiceProvider services) : IOutgoingGrainCallFilter
{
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
            local.SiloAddress, new SiloMembers(services).RereadMembershipAsync, DoozerClock.Of(services),
            services.GetRequiredService<ILogger<CallingSilo>>());
    }
}
