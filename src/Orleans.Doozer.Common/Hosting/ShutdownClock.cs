using System.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace Orleans.Doozer;

/// <summary>
/// Measures how much of the host's shutdown timeout has passed, in real time like that timeout. As a hosted service, it starts
/// with the host's own timer, which can be long before or after a callback of <c>ApplicationStopping</c>.
/// </summary>
/// <remarks>
/// It misses the time that later services spend in <c>StoppingAsync</c>, so the host's token may end a voter's wait. A start at
/// <c>ApplicationStopping</c> would be worse: if the program stops its host late, voters would leave before their peers' grains.
/// </remarks>
internal sealed class ShutdownClock(IServiceProvider services) : IHostedLifecycleService
{
    private readonly Stopwatch _sinceStopBegan = new();

    public TimeSpan Timeout => ReadTimeout(services);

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

    public void Start() => _sinceStopBegan.Start();

    public Task StoppingAsync(CancellationToken cancellationToken)
    {
        Start();
        return Task.CompletedTask;
    }

    public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
