namespace Orleans.Doozer;

/// <summary>
/// Acquires locks. Each contender appends a file, bound to its client's lease, to the lock's directory, and the first file holds
/// the lock. Each waiter waits only for as many predecessors as there are places, so a release wakes at most that many waiters.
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
                var turn = await WaitForTurnAsync(entry, position, mayWait, waitCancellation.Token).ConfigureAwait(false);
                if (turn != QueueTurn.Blocked)
                {
                    var cancellation = position.IsFree ? joinCancellation : waitCancellation;
                    var ownership = await HoldAsync(entry, position, turn, cancellation.Token).ConfigureAwait(false);
                    entry.WasHolder = true;
                    entry.IsContended = !position.IsFree;
                    return new HeldLock(entry, ownership, position.Revision, _entries, Lost);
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
            return new(Revision.Missing, sent, false, [], Length: 0);
        }

        var isFree = joined.Found[0].Stat.Length <= target.MaxHolders;
        string[] blocking = [.. joined.Found.Skip(1).Where(found => found.Stat.Exists).Select(found => found.Path)];
        return new(joined.Revision, sent, isFree, blocking, joined.Found[0].Stat.Length);
    }

    private async Task<QueueTurn> WaitForTurnAsync(
        QueueEntry entry, QueuePosition position, bool mayWait, CancellationToken cancellationToken)
    {
        if (position.Revision == Revision.Missing)
        {
            return QueueTurn.Blocked;
        }

        if (position.IsFree)
        {
            return QueueTurn.Granted;
        }

        using var warning = !mayWait ? null
            : time.CreateTimer(_ => WarnIfSelfHeld(entry.Target), null, DeadlockWarningDelay, Timeout.InfiniteTimeSpan);
        return await new QueueWait(doozer, entry, position, time).RunAsync(mayWait, cancellationToken).ConfigureAwait(false);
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
    /// Takes ownership of the lock. It first reads the entry if the wait did not verify it, or was long.
    /// </summary>
    private async Task<LockOwnership> HoldAsync(
        QueueEntry entry, QueuePosition position, QueueTurn turn, CancellationToken cancellationToken)
    {
        var path = entry.PathAt(position.Revision);
        var seen = position.Sent;
        if (turn == QueueTurn.Unverified || time.GetElapsedTime(seen) > LockOwnership.PollIntervalOf(entry.Lease))
        {
            seen = time.GetTimestamp();
            var file = await doozer.GetAsync(path, cancellationToken: cancellationToken).ConfigureAwait(false);
            if (file?.Revision != position.Revision)
            {
                throw new DoozerException(
                    DoozerErrorCode.LeaseEnded, $"the lock queue entry {path} was deleted by another client");
            }
        }

        return new LockOwnership(doozer, path, position.Revision, entry.Lease, seen, time);
    }

    private async Task LeaveAsync(QueueEntry entry, Task joining)
    {
        await _entries.AbandonAsync(entry).ConfigureAwait(false);

        // The caller no longer waits for it, and its failure must not surface as an unobserved exception.
        await joining.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}
