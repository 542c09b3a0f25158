using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Orleans.Doozer;

/// <summary>
/// Stops the jobs, elected services and announcements that still run when their silo or Orleans client begins to stop. A host
/// stops its services in reverse order, so those that were registered before Orleans would otherwise outlive it.
/// </summary>
internal sealed partial class WorkerShutdown
{
    private readonly List<BackgroundService> _workers = [];
    private readonly ShutdownClock _clock;
    private readonly IServiceProvider _services;

    public WorkerShutdown(IServiceProvider services)
    {
        _services = services;
        _clock = new(services);

        // A slow StoppingAsync of the application would start a hosted clock late, and leave the grains too little time.
        services.GetService<IHostApplicationLifetime>()?.ApplicationStopping.Register(_clock.Start);

        // This hook is at the stage Active. The application's cancellation callbacks must not run on Orleans' scheduler.
        services.GetService<IServiceLifecycle>()?.Stopping.Register(
            (_, deadline) => Task.Run(() => StopAsync(deadline), CancellationToken.None), terminateOnError: false);
    }

    /// <summary>Adds a worker while the host creates its services, and returns it.</summary>
    public IHostedService Add(IHostedService worker)
    {
        if (worker is BackgroundService background)
        {
            _workers.Add(background);
        }

        return worker;
    }

    private static bool IsRunning(BackgroundService worker) => worker.ExecuteTask is { IsCompleted: false };

    private async Task StopAsync(CancellationToken hostDeadline)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(hostDeadline);
        deadline.CancelAfter(ShutdownClock.FindHookLimit(_clock.Timeout, _clock.Elapsed));

        // Only Orleans stops waiting early. A worker keeps the host's deadline, and the host later stops and awaits it too.
        var stopping = Task.WhenAll(_workers.Where(IsRunning).Select(worker => worker.StopAsync(hostDeadline)));
        await stopping.WaitAsync(deadline.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (_workers.Exists(IsRunning))
        {
            LogOverdue(_services.GetRequiredService<ILogger<WorkerShutdown>>());
        }
        else if (_services.GetService<IDoozer>() is DoozerClient client)
        {
            // The workers may have kept the client's lease in use until now. An unrevoked lease expires.
            await client.EndIdleLeaseAsync().WaitAsync(deadline.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    [LoggerMessage(1, LogLevel.Warning,
        "Orleans stops although a job or a leader-elected service still runs, so its calls may fail and its run may be repeated. "
        + "Make it observe its cancellation token, or raise HostOptions.ShutdownTimeout.")]
    private static partial void LogOverdue(ILogger logger);
}
