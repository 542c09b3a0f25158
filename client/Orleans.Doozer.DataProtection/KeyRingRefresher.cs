using Microsoft.AspNetCore.DataProtection.KeyManagement.Internal;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Orleans.Doozer;

/// <summary>Reloads the key ring when a key file changes. ASP.NET Core alone reloads it once a day, so an instance would reject
/// data protected with a key that another instance just created, and would keep accepting a revoked key.</summary>
internal sealed partial class KeyRingRefresher(
    KeyFiles files, IDoozer doozer, ExpiringKeyManager keys, KeySupplier supplier, IKeyRingProvider ring, TimeProvider time,
    ILogger<KeyRingRefresher> logger) : BackgroundService
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan ReloadCheck = TimeSpan.FromMilliseconds(50);

    protected override Task ExecuteAsync(CancellationToken stoppingToken) =>
        Task.WhenAll(WatchAsync(stoppingToken), RepeatIncompleteLoadsAsync(stoppingToken));

    private async Task WatchAsync(CancellationToken stoppingToken)
    {
        await files.WaitForOrleansAsync(stoppingToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        string? reported = null;
        while (!stoppingToken.IsCancellationRequested)
        {
            try
            {
                var revision = await doozer.RevisionAsync(cancellationToken: stoppingToken).ConfigureAwait(false);
                await ReloadAsync(stoppingToken).ConfigureAwait(false);
                reported = null;
                await foreach (var _ in doozer.WatchAsync(files.Glob, revision.Next, stoppingToken).ConfigureAwait(false))
                {
                    await ReloadAsync(stoppingToken).ConfigureAwait(false);
                }
            }
            catch (Exception exception) when (!stoppingToken.IsCancellationRequested)
            {
                // The application can continue with the keys that it has, so no failure here may stop the host.
                if (reported != exception.GetType().Name)
                {
                    reported = exception.GetType().Name;
                    LogNotWatching(files.Glob, exception.Message);
                }

                await Task.Delay(RetryDelay, time, stoppingToken).ConfigureAwait(false);
            }
        }
    }

    private async Task RepeatIncompleteLoadsAsync(CancellationToken stoppingToken)
    {
        await foreach (var failure in supplier.Failures.ReadAllAsync(stoppingToken).ConfigureAwait(false))
        {
            LogNotUpdated(failure.Reason);
            var remaining = failure.RetryAt - DateTimeOffset.UtcNow;
            await Task.Delay(remaining > ReloadCheck ? remaining : ReloadCheck, time, stoppingToken).ConfigureAwait(false);

            // ASP.NET Core logs a load that fails entirely, and repeats it after two minutes.
            await ReloadAsync(stoppingToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    // An expired ring is still returned once while its replacement loads, so the reload must start here and not in a request.
    // A call that finds an earlier reload pending does not start another one, hence the loop.
    private async Task ReloadAsync(CancellationToken stoppingToken)
    {
        keys.Expire();
        while (true)
        {
            // The call blocks if no ring is loaded yet.
            await Task.Factory
                .StartNew(ring.GetCurrentKeyRing, stoppingToken, TaskCreationOptions.LongRunning, TaskScheduler.Default)
                .WaitAsync(stoppingToken).ConfigureAwait(false);
            if (!keys.IsExpired)
            {
                return;
            }

            await Task.Delay(ReloadCheck, time, stoppingToken).ConfigureAwait(false);
        }
    }

    [LoggerMessage(1, LogLevel.Warning, "Cannot watch the Data Protection keys in {Glob}; retrying. {Reason}")]
    private partial void LogNotWatching(string glob, string reason);

    [LoggerMessage(2, LogLevel.Warning, "Cannot update the Data Protection keys; retrying. {Reason}")]
    private partial void LogNotUpdated(string reason);
}
