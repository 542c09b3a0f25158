namespace Orleans.Doozer.Runtime.Shutdown;

/// <summary>
/// Runs the stop hooks of the application and of Orleans' providers while the node still serves. They default to the last stage
/// at which the silo is active, which leaves no later one for the node. So they move up to <see cref="NodeStages.StopHooks"/>,
/// and keep their order. Their start does not move.
/// </summary>
internal sealed class StopHookFilter(DoozerOptions options) : ILifecycleFilter
{
    private const int Shift = NodeStages.StopHooks - NodeStages.Replicas;

    public bool IsNeeded => options.HasApplication;

    public IDisposable Subscribe(string name, int stage, ILifecycleObserver observer, LifecycleSubscriber next)
    {
        if (stage is < NodeStages.Replicas or > int.MaxValue - Shift || NodeStages.IsStep(name))
        {
            return next(name, stage, observer);
        }

        // The hook also stays at its own stage, because a failed start may not reach the higher one.
        var hook = new StopOnce(observer);
        return new Subscriptions(next(name, stage, hook), next(name, stage + Shift, new StopOnly(hook)));
    }

    private sealed class StopOnce(ILifecycleObserver observer) : ILifecycleObserver
    {
        private bool _hasStopped;

        public Task OnStart(CancellationToken cancellationToken = default) => observer.OnStart(cancellationToken);

        public Task OnStop(CancellationToken cancellationToken = default) =>
            Interlocked.Exchange(ref _hasStopped, true) ? Task.CompletedTask : observer.OnStop(cancellationToken);
    }

    private sealed class StopOnly(ILifecycleObserver observer) : ILifecycleObserver
    {
        public Task OnStart(CancellationToken cancellationToken = default) => Task.CompletedTask;

        public Task OnStop(CancellationToken cancellationToken = default) => observer.OnStop(cancellationToken);
    }

    private sealed class Subscriptions(IDisposable first, IDisposable second) : IDisposable
    {
        public void Dispose()
        {
            first.Dispose();
            second.Dispose();
        }
    }
}
