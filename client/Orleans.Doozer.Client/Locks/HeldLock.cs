namespace Orleans.Doozer;

/// <summary>The handle of a held lock, whose file is at the head of the lock's queue and is bound to a lease.</summary>
internal sealed class HeldLock : IRevocableLock
{
    private readonly LockOwnership _ownership;
    private readonly string _path;
    private readonly QueueEntries _entries;
    private int _isReleased;
    private volatile bool _isRevoked;

    public HeldLock(QueueEntry entry, LockOwnership ownership, Revision token, QueueEntries entries, Action<string> onLost)
    {
        (Entry, _ownership, _path, Token, _entries) = (entry, ownership, entry.PathAt(token), token, entries);
        ownership.Lost.UnsafeRegister(
            _ =>
            {
                // A release is not a loss, even if it cancels the token.
                if (Volatile.Read(ref _isReleased) == 0 && !_isRevoked)
                {
                    onLost(Name);
                }
            },
            null);
    }

    public QueueEntry Entry { get; }

    public string Name => Entry.Target.Name;

    public Revision Token { get; }

    public CancellationToken Lost => _ownership.Lost;

    public LeaseId Lease => Entry.Lease.Id;

    // The condition checks the lease, because in a re-bootstrapped store another client's file can have the same revision.
    public TransactionBuilder Transaction() =>
        new TransactionCondition(new(_ownership.CommitAsync), _path).IsBoundTo(Lease);

    public Task RevokeAsync()
    {
        _isRevoked = true;
        return Volatile.Read(ref _isReleased) == 0 ? _ownership.RevokeAsync() : Task.CompletedTask;
    }

    public Task ConfirmReleaseAsync(CancellationToken cancellationToken) =>
        _entries.ConfirmReleaseAsync(Entry, Token, cancellationToken);

    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _isReleased, 1) == 0)
        {
            Entry.IsContended |= _ownership.IsMonitoring;
            try
            {
                await _ownership.DisposeAsync().ConfigureAwait(false);
            }
            finally
            {
                // The lock is released even if a callback registered on Lost has thrown.
                await _entries.ReleaseAsync(Entry).ConfigureAwait(false);
            }
        }
    }
}
