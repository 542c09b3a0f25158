namespace Orleans.Doozer;

/// <summary>One file that this client appends to the queue of a lock.</summary>
internal sealed class QueueEntry(LockTarget target, Lease lease, byte[] content)
{
    private readonly TaskCompletionSource<Revision?> _appended = new();
    private int _isWarned;

    public LockTarget Target => target;

    public Lease Lease => lease;

    public byte[] Content => content;

    /// <summary>
    /// The file's revision: <see cref="Revision.Missing"/> if it was not created, null if the outcome is unknown.
    /// </summary>
    public Task<Revision?> Appended => _appended.Task;

    public bool WasHolder { get; set; }

    /// <summary>Gets or sets whether the file is deleted, or this client can never delete it.</summary>
    public bool IsSettled { get; set; }

    /// <summary>
    /// Gets or sets whether waiters are likely, because this entry had to wait or was held for long. Only then is its release
    /// marked. An unmarked release is as safe, and costs a waiter that watches the entry one more read.
    /// </summary>
    public bool IsContended { get; set; }

    /// <summary>A file that only the holder writes and that is deleted with the entry, and its last known revision.</summary>
    public (string Path, Revision Revision)? Published { get; set; }

    public void Complete(Revision? revision) => _appended.SetResult(revision);

    /// <summary>Returns true once, so that many waiters cause one deadlock warning.</summary>
    public bool TryMarkWarned() => Interlocked.Exchange(ref _isWarned, 1) == 0;

    public string PathAt(Revision revision) => DoozerWrite.AppendedPath(target.Directory, revision);
}
