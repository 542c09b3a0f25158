using Microsoft.Extensions.Logging;

namespace Orleans.Doozer.Migration;

/// <summary>Fails the calls of moved storages while the copy is unfinished. Once it has opened, it reads nothing more.</summary>
internal sealed partial class CopyGate(IServiceProvider silo, ILogger<ProviderCopy> logger)
{
    private bool _isOpen;

    public Task RunAsync(Func<Task> call, CancellationToken cancellationToken) =>
        Volatile.Read(ref _isOpen) ? call() : CheckAndRunAsync(call, cancellationToken);

    private async Task CheckAndRunAsync(Func<Task> call, CancellationToken cancellationToken)
    {
        // The call serializes the grain's state, so it must continue on the grain's scheduler.
        var status = await CopyStatus.ReadAsync(silo, cancellationToken).ConfigureAwait(true);
        if (status.Stage == CopyStage.Unfinished)
        {
            throw new OrleansException(status.Message);
        }

        var wasOpen = Interlocked.Exchange(ref _isOpen, true);
        if (!wasOpen && status.Stage != CopyStage.Finished)
        {
            LogDoubt(logger, status.Message);
        }

        await call();
    }

    [LoggerMessage(3, LogLevel.Warning, "{Status}")]
    private static partial void LogDoubt(ILogger logger, string status);
}
