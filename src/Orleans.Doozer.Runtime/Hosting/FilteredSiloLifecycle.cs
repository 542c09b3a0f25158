using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Logging;

namespace Orleans.Doozer.Runtime;

/// <summary>
/// Applies each <see cref="ILifecycleFilter"/> in a subclass of Orleans' lifecycle. Orleans' dashboard reads that class's private
/// fields, which the proxy of <see cref="FilteredLifecycle"/> lacks.
/// </summary>
internal sealed class FilteredSiloLifecycle : SiloLifecycleSubject, ISelfFilteringLifecycle
{
    private readonly LifecycleSubscriber _subscribe;

    public FilteredSiloLifecycle(
        ILogger<SiloLifecycleSubject> logger, ILocalSiloDetails silo, IEnumerable<ILifecycleFilter> filters)
        : base(logger, silo)
    {
        _subscribe = FilteredLifecycle.Chain(filters, base.Subscribe);
    }

    public static void AddTo(IServiceCollection services) =>
        services.Replace(ServiceDescriptor.Singleton<SiloLifecycleSubject, FilteredSiloLifecycle>());

    public override IDisposable Subscribe(string observerName, int stage, ILifecycleObserver observer) =>
        _subscribe(observerName, stage, observer);
}
