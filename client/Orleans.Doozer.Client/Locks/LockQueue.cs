namespace Orleans.Doozer;

/// <summary>
/// Takes locks. Each who wants one appends a file to the lock's directory, bound to its client's lease; the first file holds the lock. Who is not
/// first watches only the file before its own, so that a lock that is let go wakes one.
/// </summary>
internal sealed class LockQueue(ILockStore doozer, SharedLease leases, string owner, TimeProvider time)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan DeadlockWarningDelay = TimeSpan.FromSeconds(5);
    private readonly QueueEntries _entries = new(doozer, leases, time);

    /// <summary>Gets the callback that receives the name of a lock that was lost while it was held.</summary>
    public Action<string> Lost { get; init; } = static _ => { };

    /// <summary>Gets the callback that receives the name of a lock that this client waits for and holds itself.</summary>
    public Action<string> WaitsForItself { get; init; } = static _ => { };

    /// <summary>Takes a lock; null when somebody else has had it until <paramref name="timeout"/> was over.</summary>
    /// <exception cref="DoozerUnavailableException">The cluster did not say whether it is free.</exception>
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
                && timeout == Timeout.InfiniteTimeSpan && doozer.OutlastsOutages && !cancellationToken.IsCancellationRequested)
            {
                // Whoever waits for a lock waits for its cluster too. The client tells of the outage.
                await Task.Delay(Pause, time, cancellationToken).ConfigureAwait(false);
            }
            catch (DoozerUnavailableException) when (isFirst && timeout > TimeSpan.Zero && time.GetElapsedTime(started) > PatienceWith(timeout) + Pause)
            {
                // This process stood still, as at a breakpoint, while the time passed in which the cluster had to answer.
            }
        }
    }

    private async Task<IDoozerLock?> QueueAsync(LockTarget target, TimeSpan timeout, CancellationToken cancellationToken)
    {
        var mayWait = timeout != TimeSpan.Zero;
        using var silent = new CancellationTokenSource(mayWait ? PatienceWith(timeout) : Timeout.InfiniteTimeSpan, time);
        using var late = new CancellationTokenSource(mayWait ? timeout : Timeout.InfiniteTimeSpan, time);
        while (true)
        {
            if (await UseLeaseAsync(target, silent.Token, cancellationToken).ConfigureAwait(false) is not { } lease)
            {
                throw doozer.Unanswered(target);
            }

            using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, silent.Token, lease.Lost);

            // Not silent: once this process is in the queue, the store has answered. The lock is somebody else's until its time is over.
            using var stop = CancellationTokenSource.CreateLinkedTokenSource(late.Token, cancellationToken, lease.Lost);
            var entry = new QueueEntry(target, lease, LockFile.Format(time.GetUtcNow(), owner));
            var joining = JoinAsync(entry, onlyIfFree: !mayWait && target.Directory == target.Path && target.Places == 1);
            try
            {
                var place = await joining.WaitAsync(ending.Token).ConfigureAwait(false);
                if (place.Revision != Revision.Missing
                    && (place.IsFree || await WaitForTurnAsync(target, place, mayWait, stop.Token).ConfigureAwait(false)))
                {
                    var path = DoozerWrite.AppendedPath(target.Directory, place.Revision);
                    var holding = await HoldAsync(path, place, lease, place.IsFree ? ending.Token : stop.Token).ConfigureAwait(false);
                    entry.WasHolder = true;
                    return new HeldLock(
                        entry, holding, place.Revision, () => doozer.Farewell.WaitAsync(_entries.RemoveAsync(entry)), Lost);
                }

                await _entries.RemoveAsync(entry).ConfigureAwait(false);
                return null;
            }
            catch (Exception exception)
            {
                _ = LeaveAsync(entry, joining);
                if (cancellationToken.IsCancellationRequested
                    || exception is not (OperationCanceledException or DoozerTooLateException or DoozerException { Code: DoozerErrorCode.LeaseEnded }))
                {
                    throw;
                }

                if (late.IsCancellationRequested && joining is { IsCompletedSuccessfully: true, Result.IsFree: false })
                {
                    return null;
                }

                if (silent.IsCancellationRequested)
                {
                    throw doozer.Unanswered(target);
                }

                // The place in the queue was lost, mostly with the lease. Perhaps another store is there, which has never heard of either.
            }
        }
    }

    /// <summary>How long the cluster may take to say whether a lock is free.</summary>
    private TimeSpan PatienceWith(TimeSpan timeout) => timeout > TimeSpan.Zero && timeout < doozer.AnswerPatience ? doozer.AnswerPatience : timeout;

    /// <summary>The client's lease, once its last place in the queue is gone, if it can be had in time: perhaps the cluster is away.</summary>
    private async Task<Lease?> UseLeaseAsync(LockTarget target, CancellationToken late, CancellationToken cancellationToken)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(late, cancellationToken);
        try
        {
            await _entries.ClearRemnantAsync(target, stop.Token).ConfigureAwait(false);
            return await leases.UseAsync(stop.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (late.IsCancellationRequested && !cancellationToken.IsCancellationRequested)
        {
            return null;
        }
    }

    /// <summary>Appends the file. Not to be cancelled: what became of it must be known.</summary>
    private async Task<Place> JoinAsync(QueueEntry entry, bool onlyIfFree)
    {
        _entries.Add(entry);
        Revision? appended = null;
        try
        {
            var place = await AppendAsync(entry.Target, entry.Lease, entry.Content, onlyIfFree).ConfigureAwait(false);
            appended = place.Revision;
            return place;
        }
        catch (DoozerException exception)
            when (exception is not (DoozerOutcomeUnknownException or DoozerTooLateException or { Code: DoozerErrorCode.LeaseEnded }))
        {
            appended = Revision.Missing;
            throw;
        }
        finally
        {
            entry.Complete(appended);
        }
    }

    private async Task<Place> AppendAsync(LockTarget target, Lease lease, byte[] content, bool onlyIfFree)
    {
        var sent = time.GetTimestamp();
        var transaction = onlyIfFree ? doozer.If(target.Path).IsMissing() : doozer.Transaction();
        transaction.Append(target.Directory, content, lease.Id).Read(target.Path);
        foreach (var directory in target.InTheWay)
        {
            transaction.Read(directory);
        }

        var joined = await transaction.CommitAsync().ConfigureAwait(false);
        return joined.Succeeded
            ? new(joined.Revision, sent, joined.Found[0].Stat.Length <= target.Places, [.. joined.Found.Skip(1).Where(found => found.Stat.Exists).Select(found => found.Path)])
            : new(Revision.Missing, sent, false, []);
    }

    /// <summary>Waits until no earlier file is in the way. Nobody can come in before: files are appended.</summary>
    private async Task<bool> WaitForTurnAsync(LockTarget target, Place place, bool mayWait, CancellationToken cancellationToken)
    {
        using var warning = !mayWait ? null
            : time.CreateTimer(_ => WarnIfSelfHeld(target), null, DeadlockWarningDelay, Timeout.InfiniteTimeSpan);
        var name = DoozerWrite.AppendedPath(target.Directory, place.Revision)[(target.Directory.Length + 1)..];
        var from = place.Revision;
        foreach (var directory in place.InTheWay)
        {
            var isFree = false;
            while (!isFree)
            {
                var (before, read) = await doozer.ListBeforeAsync(directory, name, target.Places, from, cancellationToken).ConfigureAwait(false);
                isFree = before.Count < target.Places;
                if (!isFree && !mayWait)
                {
                    return false;
                }

                if (!isFree)
                {
                    // Of a lock only the one before goes on to the next, and if it was the holder nobody else is before; of a semaphore any may.
                    var isQueue = target.Places == 1;
                    (from, var wasHolder) = await WaitForEndAsync(
                        DoozerPath.Combine(directory, isQueue ? before[0] : "*"), read.Next, cancellationToken).ConfigureAwait(false);
                    isFree = isQueue && wasHolder && directory == target.Path;
                }
            }
        }

        return true;
    }

    private void WarnIfSelfHeld(LockTarget target)
    {
        if (_entries.Held(target) is var held && held.Count >= target.Places && held[0].TryMarkWarned())
        {
            WaitsForItself(target.Name);
        }
    }

    /// <summary>The lock is this client's if its file is there still: while it waited for long somebody may have taken that away by hand.</summary>
    private async Task<Holding> HoldAsync(string path, Place place, Lease lease, CancellationToken cancellationToken)
    {
        var seen = place.Sent;
        if (time.GetElapsedTime(seen) > Holding.IntervalOf(lease))
        {
            seen = time.GetTimestamp();
            if ((await doozer.GetAsync(path, cancellationToken: cancellationToken).ConfigureAwait(false))?.Revision != place.Revision)
            {
                throw new DoozerException(DoozerErrorCode.LeaseEnded, $"the lock queue entry {path} was deleted by "
                    + "another client");
            }
        }

        return new Holding(doozer, path, place.Revision, lease, seen, time);
    }

    private async Task<(Revision Revision, bool WasHolder)> WaitForEndAsync(string path, Revision from, CancellationToken cancellationToken)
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
        await _entries.RemoveAsync(entry).ConfigureAwait(false);

        // The caller no longer waits for it, and its failure must not surface as an unobserved exception.
        await joining.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>A place in the queue.</summary>
    /// <param name="Revision">Of the file; none when the lock is not free and only that was wanted.</param>
    /// <param name="Sent">When it was asked for: then it was not taken away yet.</param>
    /// <param name="IsFree">Whether nobody is in the way.</param>
    /// <param name="InTheWay">The directories in which somebody may be.</param>
    private sealed record Place(Revision Revision, long Sent, bool IsFree, string[] InTheWay);
}
