using Microsoft.Extensions.DependencyInjection;
using Orleans.Doozer.Grains;

namespace Orleans.Doozer;

/// <summary>Runs a grain's callbacks as its turns, and reports those that are overdue.</summary>
internal sealed class GrainCallbacks(IGrainContext context)
{
    private readonly GrainTurns _turns = new(context);

    // The health check registers the shared monitor. Without it, stalls are only logged.
    private readonly StallMonitor _stalls =
        context.ActivationServices.GetService<StallMonitor>() ?? StallMonitor.Create(context.ActivationServices);

    /// <summary>Runs a callback that must return before the work can continue.</summary>
    public Task RunAsync(string work, Func<CancellationToken, Task> callback, CancellationToken stopping) =>
        RunUntilAsync(work, callback, due: new(canceled: true), stopping);

    /// <summary>Runs a callback that need not return before <paramref name="due"/> is canceled.</summary>
    public async Task RunUntilAsync(
        string work, Func<CancellationToken, Task> callback, CancellationToken due, CancellationToken stopping)
    {
        using var watch = _stalls.WatchAfter(
            $"the {work} of grain {context.GrainId} is blocked, because its callback or the grain's current call does not "
                + "return; keep both short",
            StallMonitor.WorkLimit, due);
        await _turns.RunAsync(callback, stopping).ConfigureAwait(false);
    }
}
