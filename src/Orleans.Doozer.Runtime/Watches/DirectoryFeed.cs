using Microsoft.Extensions.Logging;

namespace Orleans.Doozer.Runtime.Watches;

/// <summary>Sends a directory's queue to its grain, one batch at a time, and retries while the grain is unreachable.</summary>
internal sealed class DirectoryFeed(string path, DirectoryTree tree) : IThreadPoolWorkItem
{
    public static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(100);

    // A few failures are normal while a silo stops.
    private const int FailuresBeforeWarning = 20;
    private Func<ChangeBatch, Task<Revision>>? _apply;
    private int _failures;

    public DirectoryQueue Queue { get; } = new(tree.Coverage);

    /// <summary>Starts sending on the thread pool, so that the caller's turn does no messaging.</summary>
    public void Start() => ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: true);

    /// <summary>Activates the grain ahead of its first change. If that fails, the first change activates it.</summary>
    public void Activate() => ThreadPool.UnsafeQueueUserWorkItem(
        static feed => _ = feed.TryApplyAsync(ChangeBatch.Empty), this, preferLocal: false);

    void IThreadPoolWorkItem.Execute() => _ = SendAsync();

    private async Task SendAsync()
    {
        var isUnreachable = false;
        for (var hasMore = true; hasMore && !tree.IsDisposed;)
        {
            var batch = Queue.Take();
            var applied = await TryApplyAsync(batch).ConfigureAwait(false);
            if (isUnreachable != (applied is null))
            {
                isUnreachable = applied is null;
                tree.CountUnreachable(isUnreachable ? 1 : -1);
            }

            hasMore = Queue.Acknowledge(batch, applied);
            if (isUnreachable)
            {
                await Task.Delay(RetryInterval, tree.Time).ConfigureAwait(false);
            }
        }
    }

    private async Task<Revision?> TryApplyAsync(ChangeBatch batch)
    {
        try
        {
            if (tree.Grains is not { AreReachable: true } grains)
            {
                return null;
            }

            var applied = await (_apply ??= grains.Connect(path))(batch).ConfigureAwait(false);
            _failures = 0;
            return applied;
        }
        catch (Exception exception)
        {
            var level = ++_failures == FailuresBeforeWarning ? LogLevel.Warning : LogLevel.Debug;
            WatchLog.DirectoryUnreachable(tree.Logger, level, exception, tree.Store, path);
            return null;
        }
    }
}
