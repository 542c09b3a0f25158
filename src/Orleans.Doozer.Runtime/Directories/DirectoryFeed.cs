using Microsoft.Extensions.Logging;
using Orleans.Doozer.Runtime.Watches;

namespace Orleans.Doozer.Runtime.Directories;

/// <summary>Sends a directory's queue to its grain, one batch at a time, and retries while the grain is unreachable.</summary>
internal sealed class DirectoryFeed(WatchedDirectory directory, DirectoryTree tree) : IThreadPoolWorkItem
{
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(100);

    // One call can fail while the grain deactivates, and a few while the silo stops.
    private const int FailuresBeforeUnreachable = 2;
    private const int FailuresBeforeWarning = 20;
    private Func<ChangeBatch, Task<Revision>>? _apply;
    private int _failures;

    void IThreadPoolWorkItem.Execute() => _ = SendAsync();

    private async Task SendAsync()
    {
        while (tree.NextBatch(directory) is { } batch)
        {
            if (await TryApplyAsync(batch).ConfigureAwait(false))
            {
                _failures = 0;
                continue;
            }

            _failures++;
            tree.ReportFailure(directory, isUnreachable: _failures >= FailuresBeforeUnreachable);
            await Task.Delay(RetryInterval, tree.Services.Time).ConfigureAwait(false);
        }
    }

    private async Task<bool> TryApplyAsync(ChangeBatch batch)
    {
        try
        {
            if (!tree.Grains.AreReachable)
            {
                return false;
            }

            _apply ??= tree.Grains.Connect(directory.Path);
            await _apply(batch).ConfigureAwait(false);
            return true;
        }
        catch (Exception exception)
        {
            var level = _failures == FailuresBeforeWarning ? LogLevel.Warning : LogLevel.Debug;
            WatchLog.DirectoryUnreachable(tree.Services.Logger, level, exception, tree.Store, directory.Path);
            return false;
        }
    }
}
