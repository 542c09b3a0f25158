using Microsoft.Extensions.Logging;

namespace Orleans.Doozer;

/// <summary>Logs an error if the silo has started on an unfinished copy. It never delays or fails the start.</summary>
internal sealed partial class UnfinishedCopyCheck(IServiceProvider silo, ILogger<CopyStatus> logger)
    : ILifecycleParticipant<ISiloLifecycle>, ILifecycleObserver, IDisposable
{
    // An embedded store serves only after a majority of its silos has started.
    private const int MaxAttempts = 30;
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(10);

    private readonly CancellationTokenSource _stopping = new();

    public void Participate(ISiloLifecycle lifecycle) =>
        lifecycle.Subscribe(nameof(UnfinishedCopyCheck), ServiceLifecycleStage.Active, this);

    public Task OnStart(CancellationToken cancellationToken = default)
    {
        _ = BackgroundWork.StartAsync(() => CheckAsync(_stopping.Token));
        return Task.CompletedTask;
    }

    public Task OnStop(CancellationToken cancellationToken = default) => _stopping.CancelAsync();

    // The source has no timer to release, and a host may be disposed without a stop.
    public void Dispose() => _stopping.Cancel();

    private async Task CheckAsync(CancellationToken stopping)
    {
        for (var attempt = 0; attempt < MaxAttempts && !stopping.IsCancellationRequested; attempt++)
        {
            try
            {
                var status = await CopyStatus.ReadAsync(silo, stopping).ConfigureAwait(false);
                if (status.Stage == CopyStage.Unfinished)
                {
                    LogUnfinished(logger, status.Message, status.DeleteCommand);
                }
                else
                {
                    LogStatus(logger, status.Message);
                }

                return;
            }
            catch (Exception exception) when (exception is not OutOfMemoryException)
            {
                LogUnread(logger, exception.Message);
            }

            await Task.Delay(RetryDelay, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    [LoggerMessage(1, LogLevel.Error, "{Status} In a test environment, this command removes the message: {Command}")]
    private static partial void LogUnfinished(ILogger logger, string status, string? command);

    [LoggerMessage(3, LogLevel.Debug, "{Status}")]
    private static partial void LogStatus(ILogger logger, string status);

    [LoggerMessage(2, LogLevel.Debug, "The marker of a copy was not read: {Reason}")]
    private static partial void LogUnread(ILogger logger, string reason);
}
