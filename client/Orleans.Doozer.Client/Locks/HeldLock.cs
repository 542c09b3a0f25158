namespace Orleans.Doozer;

/// <summary>The handle of a held lock, whose file is at the head of the lock's queue and is bound to a lease.</summary>
internal sealed class HeldLock : IDoozerLock
{
    private readonly LockOwnership _ownership;
    private readonly string _path;
    private readonly Func<Task> _release;
    private int _isReleased;

    public HeldLock(QueueEntry entry, LockOwnership ownership, Revision token, Func<Task> release, Action<string> onLost)
    {
        (Entry, _ownership, _path, Token, _release) = (entry, ownership, entry.PathAt(token), token, release);
        ownership.Lost.UnsafeRegister(
            _ =>
            {
                // Releasing the lock cancels the token too.
                if (Volatile.Read(ref _isReleased) == 0)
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
                await _release().ConfigureAwait(false);
            }
        }
    }
}
