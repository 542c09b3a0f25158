namespace Orleans.Doozer;

/// <summary>
/// Elects a leader among several processes and publishes it. An election is a lock and a file under <c>/leader</c> that only the
/// lock's holder writes.
/// </summary>
public static class ElectionExtensions
{
    /// <summary>
    /// Waits until this process is the leader. Dispose the result to resign. If the process crashes, the next candidate becomes
    /// the leader when the lease expires.
    /// </summary>
    /// <param name="doozer">The store.</param>
    /// <param name="election">The election's name, which can be any text.</param>
    /// <param name="value">The value to publish, such as the leader's address.</param>
    /// <param name="cancellationToken">Cancels the wait and withdraws the candidacy.</param>
    public static async Task<Leadership> CampaignAsync(
        this IDoozer doozer, string election, ReadOnlyMemory<byte> value, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(doozer);
        var path = LockFile.LeaderPathOf(election);
        while (true)
        {
            var held = await doozer.AcquireLockAsync(LockQueueFiles.ElectionPrefix + election, cancellationToken)
                .ConfigureAwait(false);
            var leadership = new Leadership(doozer, held, path);
            var publishing = leadership.TryPublishAsync(value, CancellationToken.None);
            try
            {
                if (await publishing.WaitAsync(cancellationToken).ConfigureAwait(false))
                {
                    return leadership;
                }
            }
            catch (Exception exception) when (exception is DoozerUnavailableException or DoozerOutcomeUnknownException)
            {
                // A campaign continues through an outage, as a wait for a lock does.
            }
            catch
            {
                _ = ResignAsync(leadership, publishing);
                throw;
            }

            // Leadership was lost immediately, because the lock's file was deleted or the cluster was unreachable.
            await leadership.DisposeAsync().ConfigureAwait(false);
        }
    }

    /// <summary>Streams the current leader and each change of it. An element is null while there is no leader.</summary>
    /// <returns>The value that the leader published. Its revision increases with each leader.</returns>
    public static IAsyncEnumerable<DoozerEntry?> WatchLeaderAsync(
        this IDoozer doozer, string election, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(doozer);
        return ReadAsync(doozer.FollowAsync(LockFile.LeaderPathOf(election), cancellationToken));
    }

    /// <summary>
    /// Resigns after an abandoned campaign. The pending write must complete first, or it could recreate the deleted leader file.
    /// </summary>
    private static async Task ResignAsync(Leadership leadership, Task publishing)
    {
        await publishing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await leadership.DisposeAsync().ConfigureAwait(false);
    }

    private static async IAsyncEnumerable<DoozerEntry?> ReadAsync(IAsyncEnumerable<DoozerState> states)
    {
        var isKnown = false;
        await foreach (var state in states.ConfigureAwait(false))
        {
            if (!isKnown && state.Changes.Count == 0)
            {
                yield return null;
            }

            foreach (var change in state.Changes)
            {
                yield return change.Kind == DoozerEventKind.Set ? new(change.Path, change.Value, change.Revision) : null;
            }

            isKnown = true;
        }
    }
}

/// <summary>Represents this process's leadership of an election.</summary>
public sealed class Leadership : IAsyncDisposable
{
    private readonly IDoozer _doozer;
    private readonly string _path;
    private IDoozerLock _held;
    private Revision _published;
    private Action? _onResigning;

    internal Leadership(IDoozer doozer, IDoozerLock held, string path) => (_doozer, _held, _path) = (doozer, held, path);

    /// <summary>
    /// Gets the underlying lock, which provides the fencing token and transactions that apply only while this process is the
    /// leader.
    /// </summary>
    public IDoozerLock Lock => _held;

    /// <summary>Gets a token that is canceled when this process loses leadership, before another process gains it.</summary>
    public CancellationToken Lost => _held.Lost;

    /// <summary>Publishes a new value.</summary>
    /// <returns>False if this process is no longer the leader, in which case nothing was changed.</returns>
    public async Task<bool> TryPublishAsync(ReadOnlyMemory<byte> value, CancellationToken cancellationToken = default)
    {
        var published = await _held.Transaction()
            .Set(_path, value, _held.Lease)
            .CommitAsync(cancellationToken).ConfigureAwait(false);
        _published = published.Succeeded ? published.Revision : _published;
        return published.Succeeded;
    }

    /// <summary>Resigns.</summary>
    public ValueTask DisposeAsync() => new(ILockStore.ReleaseTimeoutOf(_doozer, TimeProvider.System).WaitAsync(ResignAsync()));

    /// <summary>Prepares a term that the library ends for the application, before the application receives it.</summary>
    internal IRevocableLock MakeRevocable()
    {
        var revocable = RevocableLock.From(_held);
        _held = revocable;
        return revocable;
    }

    /// <summary>Sets an action that runs once, before the lock is released.</summary>
    internal void OnResigning(Action action) => _onResigning = action;

    private async Task ResignAsync()
    {
        Interlocked.Exchange(ref _onResigning, null)?.Invoke();
        if (_held is HeldLock own)
        {
            own.Entry.Published = (_path, _published);
        }
        else
        {
            await TryUnpublishAsync().ConfigureAwait(false);
        }

        await _held.DisposeAsync().ConfigureAwait(false);
    }

    /// <summary>Deletes the leader's file when the lock comes from an application's own <see cref="IDoozer"/>.</summary>
    private async Task TryUnpublishAsync()
    {
        try
        {
            // If the lock was broken, only this leader's file may be deleted, not the next leader's.
            var transaction = Lost.IsCancellationRequested
                ? _doozer.If(_path).IsAt(_published).If(_path).IsBoundTo(_held.Lease)
                : _held.Transaction();
            using var timeout = new CancellationTokenSource(ReleaseTimeout.Duration);
            await transaction.Delete(_path).CommitAsync(timeout.Token).ConfigureAwait(false);
        }
        catch (Exception exception) when (exception is DoozerException or OperationCanceledException or ObjectDisposedException)
        {
            // The next leader overwrites the file. If there is none, the file expires with the lease.
        }
    }
}
