namespace Orleans.Doozer.KeyStore;

/// <summary>
/// An index of the leases and their attached files. It is rebuilt from a snapshot's files, so it is derived state.
/// </summary>
internal sealed class LeaseTable
{
    private readonly Dictionary<LeaseId, Lease> _leases = [];       // only ever looked up by key

    /// <summary>Gets the leases that were granted or given a new TTL since this list was last cleared.</summary>
    public List<LeaseId> Granted { get; } = [];

    /// <summary>Gets all leases, in unspecified order.</summary>
    public IEnumerable<LeaseId> All => _leases.Keys;

    /// <summary>Gets the files that have a deadline instead of a lease.</summary>
    public ExpiringFiles Expiring { get; } = new();

    /// <summary>Finds a live lease.</summary>
    public Lease? Find(LeaseId id) => _leases.GetValueOrDefault(id);

    /// <summary>Counts the files attached to a lease.</summary>
    public int CountFiles(LeaseId id) => Find(id)?.Files.Count ?? 0;

    /// <summary>Indexes the lease files and ephemeral files of a snapshot.</summary>
    public void AddRange(IEnumerable<KeyValuePair<string, StoredFile>> files)
    {
        // The leases come first, because a file without one is taken for an expiring file.
        foreach (var (path, file) in files.OrderBy(static found => !found.Value.Lease.IsNone))
        {
            Replace(path, default, file);
        }
    }

    /// <summary>Updates the index for a change.</summary>
    public void Apply(HistoryRecord change) => Replace(change.Path, change.Previous, change.File);

    private void Replace(string path, StoredFile before, StoredFile after)
    {
        if (!before.Lease.IsNone)
        {
            Find(before.Lease)?.Files.Remove(path);
            Expiring.Remove(before.Lease, path);
        }

        // Before format 7, a lease could have any ID.
        if (Expiry.Contains(after.Lease) && Find(after.Lease) is null)
        {
            Expiring.Add(after.Lease, path);
        }
        else if (!after.Lease.IsNone)
        {
            GetOrAdd(after.Lease).Files.Add(path);
        }
        else if (LeaseId.TryParsePath(path, out var id))
        {
            if (after.Exists && LeaseFile.TryReadTime(after.Value.Span, out var timeMs))
            {
                var lease = GetOrAdd(id);
                (lease.TtlMs, lease.Revision) = (timeMs, after.Revision);
                Granted.Add(id);
            }
            else
            {
                _leases.Remove(id);
            }
        }
    }

    private Lease GetOrAdd(LeaseId id)
    {
        if (!_leases.TryGetValue(id, out var lease))
        {
            _leases.Add(id, lease = new());
        }

        return lease;
    }
}

/// <summary>A live lease.</summary>
internal sealed class Lease
{
    /// <summary>Gets or sets the TTL.</summary>
    public int TtlMs { get; set; }

    /// <summary>Gets or sets the revision of the lease's file.</summary>
    public Revision Revision { get; set; }

    /// <summary>Gets the attached files in byte order, so that all nodes delete them in the same order.</summary>
    public SortedSet<string> Files { get; } = new(StringComparer.Ordinal);

    /// <summary>
    /// Gets or sets the expiry time on the leader's clock. This and <see cref="IsExpiring"/> are local to the leader
    /// (<see cref="LeaseManager"/>) and are not replicated.
    /// </summary>
    public long ExpiresMs { get; set; }

    /// <summary>Gets or sets whether the expiry has been proposed.</summary>
    public bool IsExpiring { get; set; }
}
