namespace Orleans.Doozer;

/// <summary>
/// Acquires locks. Each contender appends a file, bound to its client's lease, to the lock's directory, and the first file holds
/// the lock. Each waiter watches only its predecessor, so a release wakes one waiter.
/// </summary>
internal sealed class LockQueue(ILockStore doozer, SharedLease leases, string owner, TimeProvider time)
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan DeadlockWarningDelay = TimeSpan.FromSeconds(5);
    private readonly QueueEntries _entries = new(doozer, leases, time);

    /// <summary>Gets the callback that receives the name of a lock that was lost while it was held.</summary>
    public Action<string> Lost { get; init; } = static _ => { };

    /// <summary>Gets the callback that receives the name of a lock that this client waits for and holds itself.</summary>
    public Action<string> WaitsForItself { get; init; } = static _ => { };

    /// <summary>Acquires a lock, or returns null if it is still held when <paramref name="timeout"/> expires.</summary>
    /// <exception cref="DoozerUnavailableException">The cluster did not report in time whether the lock is free.</exception>
    public async Task<IDoozerLock?> AcquireAsync(LockTarget target, TimeSpan timeout, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(target);
        cancellationToken.ThrowIfCancellationRequested();
        for (var isFirst = true; ; isFirst = false)
        {
            var started = time.GetTimestamp();
            try
            {
                return await QueueAsync(target, timeout, cancellationToken).ConfigureAwait(false);
            }
            catch (Exception exception) when (exception is DoozerUnavailableException or DoozerOutcomeUnknownException
                && timeout == Timeout.InfiniteTimeSpan && doozer.WaitsThroughOutages && !cancellationToken.IsCancellationRequested)
            {
                // A wait without a timeout continues through an outage, which the client logs.
                await Task.Delay(RetryDelay, time, cancellationToken).ConfigureAwait(false);
            }
            catch (DoozerUnavailableException)
                when (isFirst && timeout > TimeSpan.Zero && time.GetElapsedTime(started) > ResponseTimeoutFor(timeout) + RetryDelay)
            {
                // This process was paused, for example at a breakpoint, while the response timeout elapsed. Retry once.
            }
        }
    }

    private async Task<IDoozerLock?> QueueAsync(LockTarget target, TimeSpan timeout, CancellationToken cancellationToken)
    {
        var mayWait = timeout != TimeSpan.Zero;
        using var responseTimeout = new CancellationTokenSource(
            mayWait ? ResponseTimeoutFor(timeout) : Timeout.InfiniteTimeSpan, time);
        using var waitTimeout = new CancellationTokenSource(mayWait ? timeout : Timeout.InfiniteTimeSpan, time);
        while (true)
        {
            if (await RentLeaseAsync(target, responseTimeout.Token, cancellationToken).ConfigureAwait(false) is not { } lease)
            {
                throw doozer.CreateNoResponseException(target);
            }

            using var joinCancellation = CancellationTokenSource.CreateLinkedTokenSource(
                cancellationToken, responseTimeout.Token, lease.Lost);

            // The response timeout does not apply once the entry is queued: the store has responded, and the lock is taken.
            using var waitCancellation = CancellationTokenSource.CreateLinkedTokenSource(
                waitTimeout.Token, cancellationToken, lease.Lost);
            var entry = new QueueEntry(target, lease, LockFile.Format(time.GetUtcNow(), owner));
            var joining = JoinAsync(entry, onlyIfFree: !mayWait && target.Directory == target.Path && target.MaxHolders == 1);
            try
            {
                var position = await joining.WaitAsync(joinCancellation.Token).ConfigureAwait(false);
                if (position.Revision != Revision.Missing
                    && (position.IsFree || await WaitForTurnAsync(target, position, mayWait, waitCancellation.Token).ConfigureAwait(false)))
                {
                    var path = DoozerWrite.AppendedPath(target.Directory, position.Revision);
                    var ownership = await HoldAsync(path, position, lease, position.IsFree ? joinCancellation.Token : waitCancellation.Token)
                        .ConfigureAwait(false);
                    entry.WasHolder = true;
                    entry.IsContended = !position.IsFree;
                    return new HeldLock(
                        entry, ownership, position.Revision,
                        () => doozer.ReleaseTimeout.WaitAsync(_entries.RemoveAsync(entry)), Lost);
                }

                await _entries.RemoveAsync(entry).ConfigureAwait(false);
                return null;
            }
            catch (Exception exception)
            {
                _ = LeaveAsync(entry, joining);
                if (cancellationToken.IsCancellationRequested
                    || exception is not (OperationCanceledException or DoozerTooLateException
                        or DoozerException { Code: DoozerErrorCode.LeaseEnded }))
                {
                    throw;
                }

                if (waitTimeout.IsCancellationRequested && joining is { IsCompletedSuccessfully: true, Result.IsFree: false })
                {
                    return null;
                }

                if (responseTimeout.IsCancellationRequested)
                {
                    throw doozer.CreateNoResponseException(target);
                }

                // The queue entry was lost, usually with the lease, or the store was replaced and knows neither. Queue again.
            }
        }
    }

    /// <summary>Returns how long the cluster may take to report whether a lock is free.</summary>
    private TimeSpan ResponseTimeoutFor(TimeSpan timeout) =>
        timeout > TimeSpan.Zero && timeout < doozer.LockResponseTimeout ? doozer.LockResponseTimeout : timeout;

    /// <summary>
    /// Removes the client's leftover queue entry, if any, and returns its lease. Returns null if the cluster does not respond in
    /// time.
    /// </summary>
    private async Task<Lease?> RentLeaseAsync(LockTarget target, CancellationToken timeout, CancellationToken cancellationToken)
    {
        using var waitCancellation = CancellationTokenSource.CreateLinkedTokenSource(timeout, cancellationToken);
        try
        {
            await _entries.ClearRemnantAsync(target, waitCancellation.Token).ConfigureAwait(false);
            return await leases.RentAsync(waitCancellation.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (timeout.IsCancellationRequested && !cancellationToken.IsCancellationRequested)
        {
            return null;
        }
    }

    /// <summary>Appends the entry's file. This cannot be canceled, because cleanup needs to know the outcome.</summary>
    private async Task<QueuePosition> JoinAsync(QueueEntry entry, bool onlyIfFree)
    {
        _entries.Add(entry);
        Revision? appended = null;
        try
        {
            var position = await AppendAsync(entry.Target, entry.Lease, entry.Content, onlyIfFree).ConfigureAwait(false);
            appended = position.Revision;
            return position;
        }
        catch (DoozerException exception)
            when (exception is not (DoozerOutcomeUnknownException or DoozerTooLateException
                or { Code: DoozerErrorCode.LeaseEnded }))
        {
            appended = Revision.Missing;
            throw;
        }
        finally
        {
            entry.Complete(appended);
        }
    }

    private async Task<QueuePosition> AppendAsync(LockTarget target, Lease lease, byte[] content, bool onlyIfFree)
    {
        var sent = time.GetTimestamp();
        var transaction = onlyIfFree ? doozer.If(target.Path).IsMissing() : doozer.Transaction();
        transaction.Append(target.Directory, content, lease.Id).Read(target.Path);
        foreach (var directory in target.BlockingDirectories)
        {
            transaction.Read(directory);
        }

        var joined = await transaction.CommitAsync().ConfigureAwait(false);
        if (!joined.Succeeded)
        {
            return new(Revision.Missing, sent, false, []);
        }

        var isFree = joined.Found[0].Stat.Length <= target.MaxHolders;
        string[] blocking = [.. joined.Found.Skip(1).Where(found => found.Stat.Exists).Select(found => found.Path)];
        return new(joined.Revision, sent, isFree, blocking);
    }

    /// <summary>Waits until no earlier entry blocks this one. Files are appended, so no new entry can get ahead of it.</summary>
    private async Task<bool> WaitForTurnAsync(
        LockTarget target, QueuePosition position, bool mayWait, CancellationToken cancellationToken)
    {
        using var warning = !mayWait ? null
            : time.CreateTimer(_ => WarnIfSelfHeld(target), null, DeadlockWarningDelay, Timeout.InfiniteTimeSpan);
        var name = DoozerWrite.AppendedPath(target.Directory, position.Revision)[(target.Directory.Length + 1)..];
        var from = position.Revision;
        foreach (var directory in position.BlockingDirectories)
        {
            var isFree = false;
            while (!isFree)
            {
                var (before, read) = await doozer
                    .ListBeforeAsync(directory, name, target.MaxHolders, from, mayWait, cancellationToken).ConfigureAwait(false);
                isFree = before.Count < target.MaxHolders;
                if (!isFree && !mayWait)
                {
                    return false;
                }

                if (!isFree)
                {
                    // A lock waits only for its predecessor, and if that was the holder, no other entry is ahead. A semaphore
                    // waits for any entry.
                    var isQueue = target.MaxHolders == 1;
                    var glob = DoozerPath.Combine(directory, isQueue ? before[0] : "*");
                    (from, var wasHolder) = await WaitForRemovalAsync(glob, read.Next, cancellationToken).ConfigureAwait(false);
                    isFree = isQueue && wasHolder && directory == target.Path;
                }
            }
        }

        return true;
    }

    private void WarnIfSelfHeld(LockTarget target)
    {
        var held = _entries.Held(target);
        if (held.Count >= target.MaxHolders && held[0].TryMarkWarned())
        {
            WaitsForItself(target.Name);
        }
    }

    /// <summary>
    /// Takes ownership of the lock. After a long wait, it first verifies that the entry has not been deleted manually.
    /// </summary>
    private async Task<LockOwnership> HoldAsync(
        string path, QueuePosition position, Lease lease, CancellationToken cancellationToken)
    {
        var seen = position.Sent;
        if (time.GetElapsedTime(seen) > LockOwnership.PollIntervalOf(lease))
        {
            seen = time.GetTimestamp();
            var file = await doozer.GetAsync(path, cancellationToken: cancellationToken).ConfigureAwait(false);
            if (file?.Revision != position.Revision)
            {
                throw new DoozerException(
                    DoozerErrorCode.LeaseEnded, $"the lock queue entry {path} was deleted by another client");
            }
        }

        return new LockOwnership(doozer, path, position.Revision, lease, seen, time);
    }

    private async Task<(Revision Revision, bool WasHolder)> WaitForRemovalAsync(
        string path, Revision from, CancellationToken cancellationToken)
    {
        while (true)
        {
            var change = await doozer.WaitAsync(path, from, cancellationToken).ConfigureAwait(false);
            var wasHolder = change.Value.Span.SequenceEqual(LockQueueFiles.Released.Span);
            if (wasHolder || change.Kind == DoozerEventKind.Delete)
            {
                return (change.Revision, wasHolder);
            }

            from = change.Revision.Next;
        }
    }

    private async Task LeaveAsync(QueueEntry entry, Task joining)
    {
        await _entries.AbandonAsync(entry).ConfigureAwait(false);

        // The caller no longer waits for it, and its failure must not surface as an unobserved exception.
        await joining.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>An entry's position in the queue when it was appended.</summary>
    /// <param name="Revision">The file's revision; missing if the append required a free lock and the lock was held.</param>
    /// <param name="Sent">The timestamp of the request. The entry cannot have been deleted before then.</param>
    /// <param name="IsFree">Whether no other entry blocks this one.</param>
    /// <param name="BlockingDirectories">The directories that may contain blocking entries.</param>
    private sealed record QueuePosition(Revision Revision, long Sent, bool IsFree, string[] BlockingDirectories);
}
