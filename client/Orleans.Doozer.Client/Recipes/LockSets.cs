namespace Orleans.Doozer;

/// <summary>Acquires several locks, all or none.</summary>
public static class LockSetExtensions
{
    /// <summary>Acquires several locks in a fixed order, so that callers cannot deadlock with each other.</summary>
    /// <returns>The locks in name order, or null if not all were acquired in time, in which case none is held.</returns>
    public static async Task<IReadOnlyList<IDoozerLock>?> TryAcquireLocksAsync(
        this IDoozer doozer, IEnumerable<string> names, TimeSpan timeout, TimeProvider? time = null,
        CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(doozer);
        time ??= TimeProvider.System;
        var started = time.GetTimestamp();
        string[] ordered = [.. names.Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal)];
        var held = new List<IDoozerLock>();
        try
        {
            while (held.Count < ordered.Length)
            {
                var name = ordered[held.Count];
                var left = timeout == Timeout.InfiniteTimeSpan ? timeout : timeout - time.GetElapsedTime(started);
                left = left < TimeSpan.Zero && timeout != Timeout.InfiniteTimeSpan ? TimeSpan.Zero : left;
                if (await doozer.TryAcquireLockAsync(name, left, cancellationToken).ConfigureAwait(false) is not { } next)
                {
                    await ReleaseAsync(held).ConfigureAwait(false);
                    return null;
                }

                held.Add(next);
                if (held.Exists(each => each.Lost.IsCancellationRequested))
                {
                    // A lock was lost during the wait. Acquiring only that one again would violate the order.
                    await ReleaseAsync(held).ConfigureAwait(false);
                    held.Clear();
                    if (left == TimeSpan.Zero)
                    {
                        return null;
                    }
                }
            }

            return held;
        }
        catch
        {
            await ReleaseAsync(held).ConfigureAwait(false);
            throw;
        }
    }

    private static Task ReleaseAsync(List<IDoozerLock> held) => Task.WhenAll(held.Select(each => each.DisposeAsync().AsTask()));
}
