using System.Diagnostics;

namespace Orleans.Doozer;

/// <summary>The handle of a lock that is held: its file is the first of its directory, and bound to a lease.</summary>
internal sealed class HeldLock : IDoozerLock
{
    private readonly OwnLocks _all;
    private readonly OwnLock _own;
    private readonly Holding _holding;
    private readonly string _path;
    private readonly Func<Task> _leave;
    private int _isReleased;

    public HeldLock(OwnLocks all, QueueEntry entry, StackTrace? taken, Holding holding, Revision token, Func<Task> leave)
    {
        (_all, Entry, _holding, _path, Token, _leave) = (all, entry, holding, entry.PathAt(token), token, leave);
        _own = all.Add(entry.Target, taken, holding.Lost);
    }

    /// <summary>The lock stays held. A program that shall run only once takes one and never lets it go; but it may also be a mistake.</summary>
    ~HeldLock() => _all.Forgotten(_own);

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
            GC.SuppressFinalize(this);
            OwnLocks.Remove(_own);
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
