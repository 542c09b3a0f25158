using System.Collections.Concurrent;

namespace Orleans.Doozer;

/// <summary>
/// Tracks this client's queue entries, and removes those that it abandons. Other locks can keep the shared lease alive
/// indefinitely, so a removal continues until it succeeds or the lease is lost.
/// </summary>
internal sealed class QueueEntries(ILockStore doozer, SharedLease leases, TimeProvider time)
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(200);

    // The entry of a lost lease remains until the client has revoked that lease, which it does as soon as it can.
    private static readonly TimeSpan RemnantRetention = TimeSpan.FromMinutes(1);
    private readonly ConcurrentDictionary<QueueEntry, bool> _active = new();

    // Abandoned entries that may still exist, by lock. The next acquisition would mistake one for another holder's.
    private readonly ConcurrentDictionary<string, QueueEntry> _remnants = new(StringComparer.Ordinal);

    /// <summary>Registers an entry before its file is appended.</summary>
    public void Add(QueueEntry entry) => _active[entry] = true;

    /// <summary>Lists the entries with which this client holds a lock.</summary>
    public List<QueueEntry> Held(LockTarget target) => [.. _active.Select(pair => pair.Key)
        .Where(entry => entry.WasHolder && entry.Target.Path == target.Path && !entry.Lease.Lost.IsCancellationRequested)];

    /// <summary>Tries once to delete the entry that an earlier acquisition of the lock may have left.</summary>
    public async Task ClearRemnantAsync(LockTarget target, CancellationToken cancellationToken)
    {
        if (_remnants.TryGetValue(target.Path, out var remnant))
        {
            if (await remnant.Appended.WaitAsync(cancellationToken).ConfigureAwait(false) is { IsFile: true } revision)
            {
                await TryDeleteAsync(remnant, revision, cancellationToken).ConfigureAwait(false);
            }

            cancellationToken.ThrowIfCancellationRequested();
            _remnants.TryRemove(KeyValuePair.Create(target.Path, remnant));
        }
    }

    /// <summary>Removes an entry whose caller does not wait for the removal, and may acquire the lock again first.</summary>
    public Task AbandonAsync(QueueEntry entry)
    {
        _remnants[entry.Target.Path] = entry;
        return RemoveAsync(entry);
    }

    /// <summary>Removes a holder's entry, and waits no longer than the client's release timeout.</summary>
    public Task ReleaseAsync(QueueEntry entry) => doozer.ReleaseTimeout.WaitAsync(RemoveAsync(entry));

    /// <summary>Continues a release until the entry is settled, its lease has expired, or the token is canceled.</summary>
    public async Task ConfirmReleaseAsync(QueueEntry entry, Revision revision, CancellationToken cancellationToken)
    {
        // The lease's token cannot end this wait, because a slow release revokes the lease, which is just as slow.
        while (!entry.IsSettled && !cancellationToken.IsCancellationRequested && entry.Lease.Remaining is { Ticks: > 0 } left)
        {
            using var timeout = new CancellationTokenSource(left, time);
            using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellationToken);
            if (!await TryDeleteAsync(entry, revision, either.Token).ConfigureAwait(false))
            {
                await Task.Delay(RetryDelay, time, either.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    /// <summary>Removes an entry. If that does not succeed promptly, it continues in the background.</summary>
    public async Task RemoveAsync(QueueEntry entry)
    {
        var (lease, remnant) = (entry.Lease, KeyValuePair.Create(entry.Target.Path, entry));
        _active.TryRemove(entry, out _);
        var appended = await entry.Appended.ConfigureAwait(false);
        var isGone = appended == Revision.Missing;
        if (appended is { IsFile: true } revision && !lease.Lost.IsCancellationRequested)
        {
            using var timeout = new CancellationTokenSource(ReleaseTimeout.Duration, time);
            isGone = await DeleteAsync(entry, revision, timeout.Token).ConfigureAwait(false);
            if (!isGone && timeout.IsCancellationRequested)
            {
                // This timeout can expire just before the caller's, which would then see a completed release.
                doozer.ReleaseTimeout.RecordTimeout();
            }
        }

        if (isGone)
        {
            _remnants.TryRemove(remnant);
        }
        else
        {
            // The lock may have passed on by now, so the next waiter checks the queue for itself.
            entry.WasHolder = false;
            _ = BackgroundWork.Run(() => RememberAsync(remnant));
            _ = BackgroundWork.Run(() => appended is { } known ? DeleteAsync(entry, known, lease.Lost) : FindAndDeleteAsync(entry));
        }

        await leases.ReturnAsync(lease, isGone || lease.Lost.IsCancellationRequested).ConfigureAwait(false);
    }

    private async Task RememberAsync(KeyValuePair<string, QueueEntry> remnant)
    {
        _remnants[remnant.Key] = remnant.Value;
        await Task.Delay(RemnantRetention, time).ConfigureAwait(false);
        _remnants.TryRemove(remnant);
    }

    /// <summary>
    /// Watches the queue while the lease lives, because an append with an unknown outcome can still be applied.
    /// </summary>
    private async Task FindAndDeleteAsync(QueueEntry entry)
    {
        var (glob, lost) = (DoozerPath.Combine(entry.Target.Directory, "*"), entry.Lease.Lost);
        while (!lost.IsCancellationRequested)
        {
            try
            {
                var read = await doozer.RevisionAsync(cancellationToken: lost).ConfigureAwait(false);
                await foreach (var file in doozer.WalkAsync(glob, DoozerRead.At(read), lost).ConfigureAwait(false))
                {
                    await DeleteIfAbandonedAsync(entry, file.Value, file.Revision).ConfigureAwait(false);
                }

                await foreach (var change in doozer.WatchAsync(glob, read.Next, lost).ConfigureAwait(false))
                {
                    await DeleteIfAbandonedAsync(entry, change.Value, change.Revision).ConfigureAwait(false);
                }
            }
            catch (Exception exception)
                when (exception is DoozerException or OperationCanceledException or ObjectDisposedException)
            {
                await Task.Delay(entry.Lease.RenewalInterval, time, lost).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    private async Task DeleteIfAbandonedAsync(QueueEntry entry, ReadOnlyMemory<byte> content, Revision revision)
    {
        // Concurrent acquisitions of one lock can write the same content under the same lease.
        var others = _active.Select(other => other.Key)
            .Where(other => other.Lease == entry.Lease && other.Target.Path == entry.Target.Path);
        if (content.Span.SequenceEqual(entry.Content)
            && !(await Task.WhenAll(others.Select(other => other.Appended)).ConfigureAwait(false)).Contains(revision))
        {
            await DeleteAsync(entry, revision, entry.Lease.Lost).ConfigureAwait(false);
        }
    }

    /// <summary>Retries until the file is gone; false if it is canceled or the lease is lost first.</summary>
    private async Task<bool> DeleteAsync(QueueEntry entry, Revision revision, CancellationToken cancellationToken)
    {
        while (!cancellationToken.IsCancellationRequested && !entry.Lease.Lost.IsCancellationRequested)
        {
            if (await TryDeleteAsync(entry, revision, cancellationToken).ConfigureAwait(false))
            {
                return true;
            }

            await Task.Delay(RetryDelay, time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        return false;
    }

    private async Task<bool> TryDeleteAsync(QueueEntry entry, Revision revision, CancellationToken cancellationToken)
    {
        var (path, lease, published) = (entry.PathAt(revision), entry.Lease.Id, entry.Published);
        try
        {
            // With one transaction, no delayed write of the holder can recreate the published file.
            var transaction = doozer.If(path).IsBoundTo(lease);
            transaction = published is null ? transaction : transaction.Delete(published.Value.Path);
            transaction = entry.WasHolder && entry.IsContended ? transaction.Set(path, LockQueueFiles.Released) : transaction;
            var deleted = await transaction.Delete(path).CommitAsync(cancellationToken).ConfigureAwait(false);
            if (!deleted.Succeeded && published is var (file, written))
            {
                // The lock was broken, so the file may belong to the next holder.
                await doozer.If(file).IsAt(written).If(file).IsBoundTo(lease).Delete(file)
                    .CommitAsync(cancellationToken).ConfigureAwait(false);
            }

            entry.IsSettled = true;
            return true;
        }
        catch (DoozerException exception) when (exception is not (DoozerUnavailableException or DoozerOutcomeUnknownException))
        {
            entry.IsSettled |= exception.Code == DoozerErrorCode.AccessDenied && published is null;

            // A published file that this client may not delete must not keep the lock taken.
            entry.Published = exception.Code == DoozerErrorCode.LimitExceeded ? published : null;
            return false;
        }
        catch (Exception exception) when (exception is DoozerException or OperationCanceledException or ObjectDisposedException)
        {
            entry.IsSettled |= exception is ObjectDisposedException;
            return false;
        }
    }
}
