namespace Doozer.Silo;

/// <summary>Waits for the end of a host, which also stops when one of its background services fails.</summary>
internal static class HostShutdown
{
    /// <summary>Waits until the host has stopped, and returns the failure of a background service, if there is one.</summary>
    public static async Task<Exception?> WaitAsync(IHost host)
    {
        try
        {
            await host.WaitForShutdownAsync(CancellationToken.None);
            return null;
        }
        catch (Exception error) when (HasFailedService(host))
        {
            return new InvalidOperationException($"a background service failed: {error}");
        }
    }

    private static bool HasFailedService(IHost host) => host.Services.GetServices<IHostedService>()
        .Any(service => service is BackgroundService { ExecuteTask.IsFaulted: true });
}
