using System.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Diagnostics;
using Orleans.Doozer.Grains;

namespace Orleans.Doozer;

/// <summary>
/// Gives the grain calls of replication and of <see cref="BackgroundWork"/> an unsampled parent. Orleans would start a trace for
/// each of them.
/// </summary>
internal sealed class UntracedCallFilter : IOutgoingGrainCallFilter
{
    private const string TraceParent = "traceparent";

    // Listeners select sources by name, so these have the listeners of Orleans' own.
    private static readonly ActivitySource Calls = new(ActivitySources.RuntimeActivitySourceName);
    private static readonly ActivitySource Activations = new(ActivitySources.LifecycleActivitySourceName);

    /// <summary>Gets whether a request to a store from the current flow needs an unsampled parent.</summary>
    public static bool HidesRequests => HasListeners && (BackgroundWork.IsCurrent || Activity.Current is { Recorded: false });

    private static bool HasListeners => Calls.HasListeners() || Activations.HasListeners();

    /// <summary>Adds the filter before all others, and so before that of <c>AddActivityPropagation</c>.</summary>
    public static void AddTo(IServiceCollection services)
    {
        if (!services.Any(service => !service.IsKeyedService && service.ImplementationInstance is UntracedCallFilter))
        {
            services.Insert(0, ServiceDescriptor.Singleton<IOutgoingGrainCallFilter>(new UntracedCallFilter()));
        }
    }

    public Task Invoke(IOutgoingGrainCallContext context) => Hides(context) ? InvokeUnsampledAsync(context) : context.Invoke();

    private static bool Hides(IOutgoingGrainCallContext context)
    {
        if (!HasListeners || Activity.Current is { Recorded: true } || !context.IsDoozerCall())
        {
            return false;
        }

        if (context.IsClientRequest())
        {
            return HidesRequests;
        }

        // An observer may be the application's code, whose spans an unsampled parent would hide.
        return context.InterfaceMethod.DeclaringType != typeof(IDirectoryObserver) || BackgroundWork.IsCurrent;
    }

    private static async Task InvokeUnsampledAsync(IOutgoingGrainCallContext context)
    {
        using var parent = new Activity(nameof(BackgroundWork)) { IsAllDataRequested = false };
        parent.SetIdFormat(ActivityIdFormat.W3C).Start();

        // Orleans propagates only the spans that it has created, so the receiver would start a trace without this entry.
        RequestContext.Set(TraceParent, parent.Id!);
        await context.Invoke().ConfigureAwait(true);
    }
}
