using System.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace Orleans.Doozer;

/// <summary>
/// Measures how much of the host's shutdown timeout has passed, in real time like that timeout. It starts at
/// <c>ApplicationStopping</c> or at its own <c>StoppingAsync</c>, whichever is first. Either can come late: the host awaits the
/// <c>StoppingAsync</c> of later services before this one, and after a direct <c>StopAsync</c>, it raises the event after all.
/// </summary>
internal sealed class ShutdownClock : IHostedLifecycleService
{
    private readonly Stopwatch _sinceStopBegan = new();
    private readonly IServiceProvider _services;

    public ShutdownClock(IServiceProvider services)
    {
        _services = services;
        services.GetService<IHostApplicationLifetime>()?.ApplicationStopping.Register(_sinceStopBegan.Start);
    }

    public TimeSpan Timeout => ReadTimeout(_services);

    public TimeSpan Elapsed => _sinceStopBegan.Elapsed;

    /// <summary>Reads the host's shutdown timeout. One that no timer supports counts as infinite.</summary>
    public static TimeSpan ReadTimeout(IServiceProvider services)
    {
        var timeout = services.GetRequiredService<IOptions<HostOptions>>().Value.ShutdownTimeout;
        if (timeout < TimeSpan.Zero || timeout.TotalMilliseconds > int.MaxValue)
        {
            return System.Threading.Timeout.InfiniteTimeSpan;
        }

        return timeout;
    }

    /// <summary>Returns the time for stop hooks. Half of the remaining time is kept for what stops after them.</summary>
    public static TimeSpan FindHookLimit(TimeSpan timeout, TimeSpan elapsed)
    {
        if (timeout == System.Threading.Timeout.InfiniteTimeSpan)
        {
            return timeout;
        }

        return TimeSpan.FromTicks(Math.Max((timeout - elapsed).Ticks / 2, 0));
    }

    public Task StoppingAsync(CancellationToken cancellationToken)
    {
        _sinceStopBegan.Start();
        return Task.CompletedTask;
    }

    public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
