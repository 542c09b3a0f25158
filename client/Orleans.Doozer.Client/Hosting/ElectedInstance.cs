using System.Runtime.ExceptionServices;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Orleans.Doozer;

/// <summary>The limits for stopping a leader-elected service.</summary>
/// <param name="Timeout">The time for one call of <c>StopAsync</c>.</param>
/// <param name="Clock">Measures that time.</param>
/// <param name="HostStopping">Canceled when the host begins to stop. No other instance follows then.</param>
/// <param name="HostDeadline">Canceled when the stopping host no longer waits.</param>
internal sealed record StopLimits(
    TimeSpan Timeout, TimeProvider Clock, CancellationToken HostStopping, CancellationToken HostDeadline);

/// <summary>Takes one instance of a leader-elected service through the lifecycle that a host would give it.</summary>
internal sealed partial class ElectedInstance(IHostedService service, StopLimits limits, ILogger logger)
{
    // A call needs some time to show that the work has ended, even if the application has a shutdown timeout of zero.
    private static readonly TimeSpan MinRepeatTimeout = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan MaxRepeatTimeout = TimeSpan.FromDays(1);

    private readonly IHostedLifecycleService? _lifecycle = service as IHostedLifecycleService;
    private readonly List<Exception> _failures = [];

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
    /// <param name="resign">Releases the leadership, so that other processes do not wait for a service that is overdue.</param>
    public async Task StopAsync(Func<Task> resign)
    {
        using var timeout = new CancellationTokenSource(limits.Timeout, limits.Clock);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, limits.HostDeadline);
        var deadline = linked.Token;
        await TryStepAsync(() => _lifecycle?.StoppingAsync(deadline), deadline).ConfigureAwait(false);
        var hasReturned = await TryStepAsync(() => service.StopAsync(deadline), deadline).ConfigureAwait(false);
        if (deadline.IsCancellationRequested && !limits.HostStopping.IsCancellationRequested)
        {
            await TryStepAsync(resign, CancellationToken.None).ConfigureAwait(false);
            await ConfirmStopAsync(hasReturned).ConfigureAwait(false);
        }

        await TryStepAsync(() => _lifecycle?.StoppedAsync(deadline), deadline).ConfigureAwait(false);

        // An override of BackgroundService.StopAsync need not wait for the work.
        await (Execution ?? Task.CompletedTask).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await DisposeServiceAsync().ConfigureAwait(false);
        if (_failures.Count > 1)
        {
            throw new AggregateException(_failures);
        }

        _failures.ForEach(ExceptionDispatchInfo.Throw);
    }

    /// <summary>Runs a step, and returns whether it returned normally. As in a host, a failure skips no later step.</summary>
    private async Task<bool> TryStepAsync(Func<Task?> step, CancellationToken deadline)
    {
        try
        {
            await (step() ?? Task.CompletedTask).ConfigureAwait(false);
            return true;
        }
        catch (OperationCanceledException) when (deadline.IsCancellationRequested)
        {
            return false;
        }
        catch (Exception exception)
        {
            _failures.Add(exception);
            return false;
        }
    }

    /// <summary>
    /// Repeats <c>StopAsync</c> until a call ends before its deadline. A call that ends later may have aborted the work, or may
    /// only have stopped waiting for it.
    /// </summary>
    private async Task ConfirmStopAsync(bool hasReturned)
    {
        var duration = TimeSpan.FromTicks(Math.Max(limits.Timeout.Ticks, MinRepeatTimeout.Ticks));
        while (!limits.HostStopping.IsCancellationRequested)
        {
            using var timeout = new CancellationTokenSource(duration, limits.Clock);
            using var deadline = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, limits.HostDeadline);
            var hasFailed = false;
            try
            {
                await service.StopAsync(deadline.Token).ConfigureAwait(false);
                hasReturned = true;
            }
            catch (OperationCanceledException)
            {
                // Before the deadline, this is the outcome of work that an earlier call has aborted.
            }
            catch (Exception exception)
            {
                hasFailed = true;
                LogRepeatFailed(logger, exception, service.GetType().Name);
            }

            if (deadline.IsCancellationRequested)
            {
                // A call that always drains for longer than the timeout must eventually end in time.
                duration = TimeSpan.FromTicks(Math.Min(2 * duration.Ticks, MaxRepeatTimeout.Ticks));
                continue;
            }

            if (hasFailed && !hasReturned)
            {
                // Nothing can show any longer that the work has ended, so this process stays out of the election.
                await Task.Delay(Timeout.Infinite, limits.HostStopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }

            return;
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

    [LoggerMessage(7, LogLevel.Error,
        "{Service}.StopAsync failed when it was called again after its deadline. Unless one of its calls has returned, this "
        + "process does not campaign until it restarts. Make StopAsync safe to call twice.")]
    private static partial void LogRepeatFailed(ILogger logger, Exception exception, string service);
}
