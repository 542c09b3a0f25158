using Microsoft.Extensions.Hosting;

namespace Orleans.Doozer;

/// <summary>Takes one instance of a leader-elected service through the lifecycle that a host would give it.</summary>
internal sealed class ElectedInstance(IHostedService service)
{
    private readonly IHostedLifecycleService? _lifecycle = service as IHostedLifecycleService;

    private Task? Execution => (service as BackgroundService)?.ExecuteTask;

    /// <summary>Starts the service, and returns when it must stop. It throws if the service fails.</summary>
    /// <param name="work">Canceled when the term ends or the service resigns.</param>
    /// <param name="term">Canceled when the term ends.</param>
    public async Task RunAsync(CancellationToken work, CancellationToken term)
    {
        // A BackgroundService links its stopping token to this one, so it is canceled as soon as leadership is lost,
        // without waiting for StopAsync.
        await (_lifecycle?.StartingAsync(work) ?? Task.CompletedTask).ConfigureAwait(false);
        await service.StartAsync(work).ConfigureAwait(false);
        await (_lifecycle?.StartedAsync(work) ?? Task.CompletedTask).ConfigureAwait(false);
        var termEnded = Task.Delay(Timeout.Infinite, term);
        var workEnded = Task.Delay(Timeout.Infinite, work);
        var running = Execution ?? workEnded;
        if (await Task.WhenAny(running, termEnded).ConfigureAwait(false) == running && !term.IsCancellationRequested)
        {
            // The service completed or failed. After a success, this process stays the leader so that no other repeats it.
            var hasStoppedAfterResigning = running.IsCanceled && work.IsCancellationRequested;
            if (!hasStoppedAfterResigning)
            {
                await running.ConfigureAwait(false);
            }

            await workEnded.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Stops and disposes the service. It waits beyond the deadline, because two instances must not overlap.</summary>
    public async Task StopAsync(CancellationToken deadline)
    {
        try
        {
            await RunStopStepAsync(() => _lifecycle?.StoppingAsync(deadline), deadline).ConfigureAwait(false);
            await RunStopStepAsync(() => service.StopAsync(deadline), deadline).ConfigureAwait(false);
            await RunStopStepAsync(() => _lifecycle?.StoppedAsync(deadline), deadline).ConfigureAwait(false);
        }
        finally
        {
            // BackgroundService.StopAsync returns at the deadline, even if the work continues.
            await (Execution ?? Task.CompletedTask).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await DisposeServiceAsync().ConfigureAwait(false);
        }
    }

    private static async Task RunStopStepAsync(Func<Task?> step, CancellationToken deadline)
    {
        try
        {
            await (step() ?? Task.CompletedTask).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (deadline.IsCancellationRequested)
        {
            // The step has observed its deadline. As in a host, the remaining steps still run.
        }
    }

    private ValueTask DisposeServiceAsync()
    {
        if (service is IAsyncDisposable disposable)
        {
            return disposable.DisposeAsync();
        }

        (service as IDisposable)?.Dispose();
        return ValueTask.CompletedTask;
    }
}
