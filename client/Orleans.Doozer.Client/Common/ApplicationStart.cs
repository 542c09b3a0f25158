using Microsoft.Extensions.Hosting;

namespace Orleans.Doozer;

/// <summary>Delays work until all hosted services have started.</summary>
internal static class ApplicationStart
{
    /// <summary>Waits for <see cref="IHostApplicationLifetime.ApplicationStarted"/>, if there is a host.</summary>
    /// <returns>False when the wait was canceled.</returns>
    public static async Task<bool> WaitAsync(
        IHostApplicationLifetime? application, StallMonitor stalls, string consequence, CancellationToken stopping)
    {
        using var watch = stalls.Watch(
            $"{consequence}: the application has not finished starting after {StallMonitor.WorkLimit.TotalSeconds} s; "
                + "check for a hosted service whose StartAsync does not return",
            StallMonitor.WorkLimit);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(
            stopping, application?.ApplicationStarted ?? new(canceled: true));
        await Task.Delay(Timeout.Infinite, either.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return !stopping.IsCancellationRequested;
    }
}
