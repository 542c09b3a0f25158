namespace Orleans.Doozer;

/// <summary>The handle of a lock that is held: its file is the first of its directory, and bound to a lease.</summary>
internal sealed class HeldLock : IDoozerLock
{
    private readonly Holding _holding;
    private readonly string _path;
    private readonly Func<Task> _leave;
    private int _isReleased;

    public HeldLock(QueueEntry entry, Holding holding, Revision token, Func<Task> leave, Action<string> lost)
    {
        (Entry, _holding, _path, Token, _leave) = (entry, holding, entry.PathAt(token), token, leave);
        holding.Lost.UnsafeRegister(
            _ =>
            {
                // Releasing the lock cancels the token too.
                if (Volatile.Read(ref _isReleased) == 0)
                {
                    lost(Name);
                }
            },
            null);
    }

    public QueueEntry Entry { get; }

    public string Name => Entry.Target.Name;

    public Revision Token { get; }

    public CancellationToken Lost => _holding.Lost;

    public LeaseId Lease => Entry.Lease.Id;

    // Not by its revision: in a store that was founded anew another's file may have the same.
    public TransactionBuilder Transaction() => new TransactionCondition(new(_holding.CommitAsync), _path).IsBoundTo(Lease);

    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _isReleased, 1) == 0)
        {
            try
            {
                await _holding.DisposeAsync().ConfigureAwait(false);
            }
            finally
            {
                // Also when somebody's callback on its loss has failed.
                await _leave().ConfigureAwait(false);
            }
        }
    }
}
