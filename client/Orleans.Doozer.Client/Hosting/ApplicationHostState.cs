using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Orleans.Doozer;

/// <summary>
/// Observes the host whose Orleans client or silo carries the calls. Calls cannot succeed while that host is not running, which
/// must not be reported as an outage of the cluster.
/// </summary>
internal static class ApplicationHostState
{
    /// <summary>Creates a function that describes how the host shut down, or returns null if it is not known to have.</summary>
    public static Func<string?> ObserveShutdown(IServiceProvider? services) =>
        services?.GetService<IServiceLifecycle>() is { } lifecycle ? () => Describe(services, lifecycle) : () => null;

    /// <summary>
    /// Creates a function that returns whether startup has yet to begin. An Orleans client can also be started without a host.
    /// </summary>
    public static Func<bool> ObserveStartup(IServiceProvider services) =>
        services.GetService<IServiceLifecycle>() is { } lifecycle
        && services.GetService<IHostApplicationLifetime>() is not null
        && services.GetService<ApplicationHostMonitor>() is { } host
            ? () => !host.HasStartBegun && !lifecycle.Started.Token.IsCancellationRequested
            : () => false;

    private static string? Describe(IServiceProvider services, IServiceLifecycle lifecycle)
    {
        try
        {
            _ = services.GetService<IServiceLifecycle>();
            return lifecycle.Stopped.Token.IsCancellationRequested
                ? "the application's host has stopped, and its Orleans client with it"
                : services.GetService<IStoreShutdown>()?.Reason;
        }
        catch (ObjectDisposedException)
        {
            return "the application's host was disposed of, and its Orleans client with it";
        }
    }
}
