using System.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace Orleans.Doozer;

/// <summary>Measures how much of the host's shutdown timeout has passed. Like that timeout, it uses real time.</summary>
internal sealed class ShutdownClock
{
    private readonly Stopwatch _sinceStopBegan = new();
    private readonly IOptions<HostOptions> _host;

    /// <summary>Creates a clock that starts when the application begins to stop, so it must be created before that.</summary>
    public ShutdownClock(IServiceProvider services)
    {
        _host = services.GetRequiredService<IOptions<HostOptions>>();
        services.GetService<IHostApplicationLifetime>()?.ApplicationStopping.Register(_sinceStopBegan.Start);
    }

    public TimeSpan Timeout => Normalize(_host.Value.ShutdownTimeout);

    public TimeSpan Elapsed => _sinceStopBegan.Elapsed;

    /// <summary>Reads the host's shutdown timeout. One that no timer supports counts as infinite.</summary>
    public static TimeSpan ReadTimeout(IServiceProvider services) =>
        Normalize(services.GetRequiredService<IOptions<HostOptions>>().Value.ShutdownTimeout);

    /// <summary>Returns the time for stop hooks. Half of the remaining time is kept for what stops after them.</summary>
    public static TimeSpan FindHookLimit(TimeSpan timeout, TimeSpan elapsed)
    {
        if (timeout == System.Threading.Timeout.InfiniteTimeSpan)
        {
            return timeout;
        }

        return TimeSpan.FromTicks(Math.Max((timeout - elapsed).Ticks / 2, 0));
    }

    private static TimeSpan Normalize(TimeSpan timeout)
    {
        if (timeout < TimeSpan.Zero || timeout.TotalMilliseconds > int.MaxValue)
        {
            return System.Threading.Timeout.InfiniteTimeSpan;
        }

        return timeout;
    }
}
