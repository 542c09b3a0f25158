namespace Orleans.Doozer;

/// <summary>Subscribes an observer to a stage of the silo's lifecycle.</summary>
internal delegate IDisposable LifecycleSubscriber(string name, int stage, ILifecycleObserver observer);

/// <summary>Marks a lifecycle that applies the filters itself, and so needs no decorator.</summary>
internal interface ISelfFilteringLifecycle;

/// <summary>Changes the subscriptions to the silo's lifecycle; see <see cref="FilteredLifecycle"/>.</summary>
internal interface ILifecycleFilter
{
    /// <summary>Gets whether this silo needs the filter.</summary>
    bool IsNeeded { get; }

    /// <summary>Passes a subscription on to <paramref name="next"/>, changed or unchanged.</summary>
    IDisposable Subscribe(string name, int stage, ILifecycleObserver observer, LifecycleSubscriber next);
}
