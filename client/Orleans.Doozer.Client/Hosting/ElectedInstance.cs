using System.Runtime.ExceptionServices;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Orleans.Doozer;

/// <summary>The limits for stopping a leader-elected service.</summary>
/// <param name="Timeout">The time for the first call of <c>StopAsync</c>.</param>
/// <param name="Clock">Measures that time.</param>
/// <param name="HostStopping">Canceled when the host begins to stop. No other instance follows then.</param>
/// <param name="HostDeadline">Canceled when the stopping host no longer waits.</param>
internal sealed record StopLimits(
    TimeSpan Timeout, TimeProvider Clock, CancellationToken HostStopping, CancellationToken HostDeadline);

/// <summary>Takes one instance of a leader-elected service through the lifecycle that a host would give it.</summary>
internal sealed partial class ElectedInstance(IHostedService service, StopLimits limits, ILogger logger)
{
    // A StopAsync that blocks its thread delays the disposal, which may be what it waits for, by only this time.
    private static readonly TimeSpan BlockingLimit = TimeSpan.FromSeconds(1);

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
    /// <param name="scope">The service's dependencies. They are disposed if it is overdue, because that may end its work.</param>
    public async Task StopAsync(Func<Task> resign, IAsyncDisposable scope)
    {
        using var timeout = new CancellationTokenSource(limits.Timeout, limits.Clock);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, limits.HostDeadline);
        var deadline = linked.Token;
        await TryStepAsync(() => _lifecycle?.StoppingAsync(deadline), deadline).ConfigureAwait(false);
        var hasStoppedWaiting = await TryStepAsync(() => service.StopAsync(deadline), deadline).ConfigureAwait(false);
        Task? confirmation = null;
        if (deadline.IsCancellationRequested && !limits.HostStopping.IsCancellationRequested)
        {
            await TryStepAsync(resign, CancellationToken.None).ConfigureAwait(false);
            var furtherCall = await StartFurtherCallAsync().ConfigureAwait(false);
            confirmation = ConfirmStopAsync(furtherCall, hasStoppedWaiting);
        }

        await TryStepAsync(() => _lifecycle?.StoppedAsync(deadline), deadline).ConfigureAwait(false);

        // An override of BackgroundService.StopAsync need not wait for the work.
        await (Execution ?? Task.CompletedTask).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await TryStepAsync(DisposeServiceAsync, CancellationToken.None).ConfigureAwait(false);
        if (confirmation is not null)
        {
            await TryStepAsync(() => scope.DisposeAsync().AsTask(), CancellationToken.None).ConfigureAwait(false);
            await confirmation.ConfigureAwait(false);
        }

        if (_failures.Count > 1)
        {
            throw new AggregateException(_failures);
        }

        _failures.ForEach(ExceptionDispatchInfo.Throw);
    }

    /// <summary>Runs a step. As in a host, a failure skips no later step.</summary>
    /// <returns>Whether the step was canceled after the deadline. Any token counts, because it may be a linked one.</returns>
    private async Task<bool> TryStepAsync(Func<Task?> step, CancellationToken deadline)
    {
        try
        {
            await (step() ?? Task.CompletedTask).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (deadline.IsCancellationRequested)
        {
            return true;
        }
        catch (Exception exception)
        {
            _failures.Add(exception);
        }

        return false;
    }

    /// <summary>
    /// Calls <c>StopAsync</c> once more, and returns its task. A call that ended at its deadline may have aborted the work, or
    /// may only have stopped waiting for it.
    /// </summary>
    private async Task<Task> StartFurtherCallAsync()
    {
        var starting = Task.Factory.StartNew(
            () => service.StopAsync(limits.HostDeadline), default, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        await ((Task)starting).WaitAsync(BlockingLimit, limits.Clock).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return starting.Unwrap();
    }

    private async Task ConfirmStopAsync(Task furtherCall, bool hasStoppedWaiting)
    {
        var hasEndedAtOnce = furtherCall.IsCompleted;
        try
        {
            await furtherCall.ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            // This is the outcome of work that was aborted, or of the host's deadline.
        }
        catch (Exception exception) when (hasStoppedWaiting && hasEndedAtOnce)
        {
            // Neither call has waited for the work, so nothing can show any longer that it has ended.
            LogStaysOut(logger, exception, service.GetType().Name);
            await Task.Delay(Timeout.Infinite, limits.HostStopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        catch (Exception exception)
        {
            LogCountsAsStopped(logger, exception, service.GetType().Name);
        }
    }

    private Task DisposeServiceAsync()
    {
        if (service is IAsyncDisposable disposable)
        {
            return disposable.DisposeAsync().AsTask();
        }

        (service as IDisposable)?.Dispose();
        return Task.CompletedTask;
    }

    [LoggerMessage(7, LogLevel.Error,
        "{Service}.StopAsync stopped waiting at its deadline, and failed when it was called again. Its work may still run, so "
        + "this process does not campaign until it restarts. Make StopAsync safe to call twice.")]
    private static partial void LogStaysOut(ILogger logger, Exception exception, string service);

    [LoggerMessage(8, LogLevel.Warning,
        "{Service}.StopAsync failed when it was called again after its deadline. The service counts as stopped.")]
    private static partial void LogCountsAsStopped(ILogger logger, Exception exception, string service);
}
