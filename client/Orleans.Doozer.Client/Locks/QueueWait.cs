using Orleans.Doozer.Grains;

namespace Orleans.Doozer;

/// <summary>The result of a wait in a lock's queue.</summary>
internal enum QueueTurn
{
    /// <summary>An earlier entry still blocks this one.</summary>
    Blocked,

    /// <summary>No earlier entry blocks this one, but it may have been deleted with them.</summary>
    Unverified,

    /// <summary>The entry holds the lock.</summary>
    Granted,
}

/// <summary>An entry's position in the queue when it was appended.</summary>
/// <param name="Revision">The file's revision; missing if the append required a free lock and the lock was held.</param>
/// <param name="Sent">The timestamp of the request. The entry cannot have been deleted before then.</param>
/// <param name="IsFree">Whether no other entry blocks this one.</param>
/// <param name="BlockingDirectories">The directories that may contain blocking entries.</param>
/// <param name="Length">The number of names in the lock's directory, including this entry.</param>
internal sealed record QueuePosition(Revision Revision, long Sent, bool IsFree, string[] BlockingDirectories, long Length);

/// <summary>Waits until no earlier entry blocks one entry. Files are appended, so no new entry can get ahead of it.</summary>
internal sealed class QueueWait(ILockStore doozer, QueueEntry entry, QueuePosition position, TimeProvider time)
{
    // A list that waits at the node saves round trips. For a semaphore, the node repeats it after every change of the queue, so
    // only the waiters at the front use it.
    private const int MaxWaitingLists = 16;

    // A node truncates a list of predecessors at this length, and does not report that there are more.
    private const int NamesPerPage = 4096;

    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(2);

    private readonly LockTarget _target = entry.Target;
    private readonly string _path = entry.PathAt(position.Revision);
    private Revision _from = position.Revision;
    private Revision _entrySeen = position.Revision;
    private bool _wasWatchRejected;

    public async Task<QueueTurn> RunAsync(bool mayWait, CancellationToken cancellationToken)
    {
        // Only the last directory's result counts, because the entry can be deleted during any of the waits.
        var turn = QueueTurn.Unverified;
        foreach (var directory in position.BlockingDirectories)
        {
            turn = await WaitInAsync(directory, mayWait, cancellationToken).ConfigureAwait(false);
            if (turn == QueueTurn.Blocked)
            {
                break;
            }
        }

        return turn;
    }

    private async Task<QueueTurn> WaitInAsync(string directory, bool mayWait, CancellationToken cancellationToken)
    {
        var name = _path[(_target.Directory.Length + 1)..];
        var isNearFront = position.Length - _target.MaxHolders <= MaxWaitingLists;
        var waitsAtNode = mayWait && (_target.MaxHolders == 1 || isNearFront);
        while (true)
        {
            var list = await ListPredecessorsAsync(directory, name, waitsAtNode, cancellationToken).ConfigureAwait(false);
            _from = list.Status.Revision;
            if (list.Names.Length < _target.MaxHolders)
            {
                return list.BeforeExists ? QueueTurn.Granted : QueueTurn.Unverified;
            }

            if (!mayWait)
            {
                return QueueTurn.Blocked;
            }

            if (list.BeforeExists)
            {
                _entrySeen = _from;
            }

            var turn = await WaitBehindAsync(directory, list.Names, cancellationToken).ConfigureAwait(false);
            if (turn != QueueTurn.Blocked)
            {
                return turn;
            }

            // A predecessor has left, which usually means that this entry has reached the front.
            waitsAtNode = true;
        }
    }

    /// <summary>Lists up to one predecessor for each place. All of them existed at the reply's revision.</summary>
    private async Task<ListReply> ListPredecessorsAsync(
        string directory, string name, bool mayWait, CancellationToken cancellationToken)
    {
        var places = _target.MaxHolders;
        var waitsAtNode = mayWait && places <= NamesPerPage;
        var list = await doozer.ListBeforeAsync(directory, name, places, _from, waitsAtNode, cancellationToken)
            .ConfigureAwait(false);
        var page = list;
        while (page.Names.Length == NamesPerPage && list.Names.Length < places)
        {
            page = await doozer.ListBeforeAsync(
                directory, page.Names[^1], places - list.Names.Length, page.Status.Revision, mayWait: false, cancellationToken)
                .ConfigureAwait(false);

            // The entry may have been deleted since the first page.
            list = list with { Names = [.. list.Names, .. page.Names], BeforeExists = false };
        }

        return list;
    }

    /// <summary>Waits until one of the nearest predecessors leaves. While all remain, they alone fill the places.</summary>
    private async Task<QueueTurn> WaitBehindAsync(string directory, string[] predecessors, CancellationToken cancellationToken)
    {
        if (_target.MaxHolders > 1)
        {
            await WaitInSemaphoreAsync(directory, predecessors, cancellationToken).ConfigureAwait(false);
            return QueueTurn.Blocked;
        }

        if (directory != _target.Path)
        {
            await WaitForRemovalAsync(directory, predecessors, patterns: predecessors, cancellationToken).ConfigureAwait(false);
            return QueueTurn.Blocked;
        }

        // A holder's release marker proves that no other entry is ahead, and a watch replaces the read of this entry.
        using var stop = new CancellationTokenSource();
        var removal = WaitForRemovalAsync(directory, predecessors, patterns: predecessors, cancellationToken);
        var ownChange = WatchOwnEntryAsync(stop.Token);
        try
        {
            if (!await removal.ConfigureAwait(false))
            {
                return QueueTurn.Blocked;
            }

            return ownChange.IsCompleted ? QueueTurn.Unverified : QueueTurn.Granted;
        }
        finally
        {
            await stop.CancelAsync().ConfigureAwait(false);
        }
    }

    /// <summary>Waits until a predecessor may have left. A lack of watches at the nodes does not fail the wait.</summary>
    private async Task WaitInSemaphoreAsync(string directory, string[] predecessors, CancellationToken cancellationToken)
    {
        // All of a client's waiters share the watch of the whole directory.
        string[] patterns = ["*"];
        if (!_wasWatchRejected)
        {
            patterns = PredecessorPatterns.Choose(predecessors, position.Length - _target.MaxHolders);
        }

        try
        {
            await WaitForRemovalAsync(directory, predecessors, patterns, cancellationToken).ConfigureAwait(false);
        }
        catch (DoozerException exception) when (exception.Code == DoozerErrorCode.LimitExceeded)
        {
            if (_wasWatchRejected)
            {
                // Other waiters may have taken the last watch, so this one polls until the shared watch fits.
                await Task.Delay(PollInterval, time, cancellationToken).ConfigureAwait(false);
            }

            _wasWatchRejected = true;
        }
    }

    /// <summary>Completes when the entry may have changed, or when the wait is so long that the entry is read anyway.</summary>
    private async Task WatchOwnEntryAsync(CancellationToken stop)
    {
        var remaining = LockOwnership.PollIntervalOf(entry.Lease) - time.GetElapsedTime(position.Sent);
        if (_target.IsShared || remaining <= TimeSpan.Zero)
        {
            return;
        }

        using var timeout = new CancellationTokenSource(remaining, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, stop);

        // A failed watch has the same effect as a change: the entry is read before the grant.
        Task changed = doozer.WaitAsync(_path, _entrySeen.Next, either.Token);
        await changed.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>Waits until one of the named entries is removed, and returns whether it had a release marker.</summary>
    private async Task<bool> WaitForRemovalAsync(
        string directory, string[] names, string[] patterns, CancellationToken cancellationToken)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var watches = Array.ConvertAll(patterns, FindRemovalAsync);
        var first = await Task.WhenAny(watches).ConfigureAwait(false);
        await stop.CancelAsync().ConfigureAwait(false);
        Array.ForEach(watches, watch => watch.Abandon());
        var removal = await first.ConfigureAwait(false);
        _from = removal.Revision;
        return IsReleaseMarker(removal);

        async Task<DoozerEvent> FindRemovalAsync(string pattern)
        {
            var changes = doozer.WatchAsync(DoozerPath.Combine(directory, pattern), _from.Next, stop.Token);
            await foreach (var change in changes.ConfigureAwait(false))
            {
                var isRemoval = change.Kind == DoozerEventKind.Delete || IsReleaseMarker(change);
                if (isRemoval && names.Contains(change.Path[(directory.Length + 1)..]))
                {
                    return change;
                }
            }

            throw new InvalidOperationException("the watch completed without an event");
        }
    }

    private static bool IsReleaseMarker(DoozerEvent change) => change.Value.Span.SequenceEqual(LockQueueFiles.Released.Span);
}
