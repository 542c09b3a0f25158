using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Orleans.Doozer;

/// <summary>The host whose Orleans client, or silo, a store is called through. When it has ended no call can be made, and that is no fault of the cluster.</summary>
internal static class OwnHost
{
    /// <summary>Says whether it has ended, and how; null while it has not, or where that is not known.</summary>
    public static Func<string?> Watch(IServiceProvider? services) => services?.GetService<IServiceLifecycle>() is { } lifecycle ? () => Describe(services, lifecycle) : () => null;

    /// <summary>Says whether nobody has begun to start it. Orleans' client can also be started without a host.</summary>
    public static Func<bool> WatchStart(IServiceProvider services) =>
        services.GetService<IServiceLifecycle>() is { } lifecycle && services.GetService<IHostApplicationLifetime>() is not null && services.GetService<OwnHostService>() is { } host
            ? () => !host.HasBegun && !lifecycle.Started.Token.IsCancellationRequested : () => false;

    private static string? Describe(IServiceProvider services, IServiceLifecycle lifecycle)
    {
        try
        {
            _ = services.GetService<IServiceLifecycle>();
            return lifecycle.Stopped.Token.IsCancellationRequested ? "the application's host has stopped, and its Orleans client with it" : null;
        }
        catch (ObjectDisposedException)
        {
            return "the application's host was disposed of, and its Orleans client with it";
        }
    }
}
