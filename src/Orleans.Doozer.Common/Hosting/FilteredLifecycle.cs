using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;
using Microsoft.Extensions.DependencyInjection;

namespace Orleans.Doozer;

/// <summary>
/// Decorates the lifecycle that a silo hands to its participants, so that each <see cref="ILifecycleFilter"/> sees their
/// subscriptions, in any order of registration. A silo that needs no filter keeps Orleans' own object.
/// </summary>
[SuppressMessage("Performance", "CA1852", Justification = "DispatchProxy derives from this class.")]
internal class FilteredLifecycle : DispatchProxy
{
    // These public types are in Orleans' server package. A routing silo has only Doozer's client, which must not depend on it.
    private const string Contract = "Orleans.Runtime.ISiloLifecycleSubject, Orleans.Runtime";
    private const string Implementation = "Orleans.Runtime.SiloLifecycleSubject, Orleans.Runtime";

    private object _inner = null!;
    private LifecycleSubscriber _subscribe = null!;

    /// <summary>Adds a filter, unless it has been added or the program cannot be a silo.</summary>
    public static void Add<TFilter>(IServiceCollection services, Func<IServiceProvider, TFilter> create)
        where TFilter : class, ILifecycleFilter
    {
        if (!RuntimeFeature.IsDynamicCodeSupported || Has(typeof(TFilter)))
        {
            return;
        }

        if (Type.GetType(Contract) is not { } contract)
        {
            if (Has(typeof(ILocalSiloDetails)))
            {
                throw OrleansVersionCheck.Lacks(Contract);
            }

            return;
        }

        if (!Has(typeof(ILifecycleFilter)))
        {
            services.AddSingleton(contract, silo => Decorate(contract, silo));
        }

        services.AddSingleton(create).AddSingleton<ILifecycleFilter>(silo => silo.GetRequiredService<TFilter>());

        bool Has(Type type) => services.Any(service => service.ServiceType == type);
    }

    /// <summary>Puts the needed filters in front of a subscriber.</summary>
    public static LifecycleSubscriber Chain(IEnumerable<ILifecycleFilter> filters, LifecycleSubscriber last) => filters
        .Where(filter => filter.IsNeeded)
        .Aggregate(last, (next, filter) => (name, stage, observer) => filter.Subscribe(name, stage, observer, next));

    protected override object? Invoke(MethodInfo? targetMethod, object?[]? args)
    {
        if (args is [string name, int stage, ILifecycleObserver observer])
        {
            return _subscribe(name, stage, observer);
        }

        return targetMethod!.Invoke(_inner, BindingFlags.DoNotWrapExceptions, binder: null, args, culture: null);
    }

    [UnconditionalSuppressMessage("AOT", "IL3050", Justification = "It is registered only if dynamic code is supported.")]
    [UnconditionalSuppressMessage("Trimming", "IL2067", Justification = "Orleans itself uses the interface's members.")]
    private static object Decorate(Type contract, IServiceProvider silo)
    {
        var inner = (ILifecycleObservable)silo.GetRequiredService(Type.GetType(Implementation, throwOnError: true)!);
        var filters = silo.GetServices<ILifecycleFilter>().ToList();
        if (inner is ISelfFilteringLifecycle || !filters.Exists(filter => filter.IsNeeded))
        {
            return inner;
        }

        var proxy = (FilteredLifecycle)Create(contract, typeof(FilteredLifecycle));
        proxy._inner = inner;
        proxy._subscribe = Chain(filters, inner.Subscribe);
        return proxy;
    }
}
