using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Runtime.Watches;

namespace Orleans.Doozer.Runtime.Directories;

/// <summary>
/// The batch that a directory is applying, and the changes that wait behind it. If they do not fit, only their range is kept, and
/// the directory reads them from the history. The tree's lock guards it.
/// </summary>
internal sealed class DirectoryQueue(MemoryAccount memory)
{
    private Pending? _sending;
    private Pending? _waiting;
    private Revision _last;
    private Revision _applied;

    /// <summary>
    /// Gets the revision that the directory has reached, or null while it is idle. It moves from one batch to the next, so it is
    /// never inside a transaction.
    /// </summary>
    public Revision? Reached => (_sending ?? _waiting)?.After;

    /// <summary>Adds the next change of the subtree, or returns false for a duplicate.</summary>
    /// <param name="change">The change.</param>
    /// <param name="after">The revision that the parent has reached.</param>
    public bool Add(DoozerEvent change, Revision after)
    {
        if (change.Revision <= _last)
        {
            return false;
        }

        _waiting ??= new(after, change.Revision) { Buffer = new(memory) };
        _waiting.Through = _last = change.Revision;
        if (_waiting.Buffer?.TryAdd(change) == false)
        {
            _waiting.Buffer.Release();
            _waiting.Buffer = null;
        }

        return true;
    }

    /// <summary>Sets the directory's files after the changes that were just added.</summary>
    public void SetFiles(Subtree? files) => _waiting!.Files = files;

    /// <summary>Returns the batch to send, which stays the same until all of it is applied, or null if there is none.</summary>
    public ChangeBatch? Peek()
    {
        if (_sending is null)
        {
            (_sending, _waiting) = (_waiting, null);
        }

        return _sending is { } batch ? new(batch.From, batch.Through, batch.Buffer?.Changes) { Files = batch.Files } : null;
    }

    /// <summary>
    /// Returns the first revision of a batch that is not applied yet, or null if the batch is not the current one.
    /// </summary>
    public Revision? FindStart(ChangeBatch batch) =>
        batch.From == _sending?.From && batch.Through == _sending.Through ? Revision.Max(batch.From, _applied.Next) : null;

    /// <summary>Records the last applied revision, and returns whether it completes the batch.</summary>
    public bool Acknowledge(Revision applied)
    {
        _applied = Revision.Max(_applied, applied);
        if (_sending is null || _applied < _sending.Through)
        {
            return false;
        }

        _sending.Buffer?.Release();
        _sending = null;
        return true;
    }

    /// <summary>Releases the queued files, which would keep an old state in memory.</summary>
    public void ForgetFiles()
    {
        _sending?.Files = null;
        _waiting?.Files = null;
    }

    private sealed class Pending(Revision after, Revision from)
    {
        public Revision After => after;

        public Revision From => from;

        public Revision Through { get; set; }

        public ChangeBuffer? Buffer { get; set; }

        public Subtree? Files { get; set; }
    }
}
