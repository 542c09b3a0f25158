namespace Orleans.Doozer.KeyStore;

/// <summary>
/// An index of the files that have a deadline (<see cref="Expiry"/>). It follows from the files alone, so a restart or a change
/// of leader delays an expiry only while the store has no leader.
/// </summary>
internal sealed class ExpiringFiles
{
    private readonly SortedSet<(LeaseId Deadline, string Path)> _files = new(Comparer<(LeaseId, string)>.Create(Compare));

    public bool IsEmpty => _files.Count == 0;

    public void Add(LeaseId deadline, string path) => _files.Add((deadline, path));

    public void Remove(LeaseId deadline, string path) => _files.Remove((deadline, path));

    /// <summary>Determines whether a file has expired at a time of the store's clock.</summary>
    public bool IsAnyDue(long timeMs) => !IsEmpty && Expiry.TimeOf(_files.Min.Deadline) <= timeMs;

    /// <summary>
    /// Returns the commands that delete the files which have expired, limited to one batch. A file that is written again
    /// meanwhile has another deadline or none, and stays.
    /// </summary>
    public IReadOnlyList<Command> PlanDeletions(long timeMs) =>
    [
        .. _files.TakeWhile(file => Expiry.TimeOf(file.Deadline) <= timeMs)
            .Take(LeaseManager.FilesPerBatch)
            .Select(static file => new Command(null, new DoozerTransaction(
                [new(file.Path, CompareKind.Lease, Lease: file.Deadline)],
                [new(WriteKind.Delete, file.Path, Lease: file.Deadline)],
                []))),
    ];

    private static int Compare((LeaseId Deadline, string Path) left, (LeaseId Deadline, string Path) right)
    {
        var order = left.Deadline.Value.CompareTo(right.Deadline.Value);
        return order != 0 ? order : string.CompareOrdinal(left.Path, right.Path);
    }
}
