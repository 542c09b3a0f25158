namespace Orleans.Doozer;

/// <summary>
/// Clears grain state by writing a tombstone that stays for at least an hour. This rejects a write from a stale activation that
/// found no state before it was first written. The tombstone then expires; otherwise short-lived grains would fill the store.
/// </summary>
internal sealed class StateTombstones(IDoozer doozer, string owner, TimeProvider time)
{
    private static readonly TimeSpan Retention = TimeSpan.FromHours(1);

    // Only a store that rejects expiring files gets a group. The next attempt to write one follows when the group is closed.
    private volatile LeaseGroup? _last;

    /// <summary>Clears a state if its file is at the expected revision. A name record expires with the tombstone.</summary>
    public async Task<TransactionResult> ClearAsync(
        string path, Revision expected, NameRecord? names, CancellationToken cancellationToken)
    {
        try
        {
            return await MarkAsync(path, expected, names, cancellationToken).ConfigureAwait(false);
        }
        catch (DoozerException exception) when (exception.LacksRoom)
        {
            // A nearly full store rejects tombstones, because only a delete is certain to free space.
            var deletion = doozer.If(path).IsAt(expected);
            if (names is not null)
            {
                deletion.Delete(names.Path);
            }

            return await deletion.Delete(path).CommitAsync(cancellationToken).ConfigureAwait(false);
        }
    }

    // The tombstone comes last, because its ETag is the revision of the transaction's last change.
    private static TransactionBuilder Mark(TransactionBuilder transaction, string path, NameRecord? names, LeaseId lease)
    {
        if (names is not null)
        {
            transaction.Set(names.Path, names.Value, lease);
        }

        return transaction.Set(path, OrleansFiles.Tombstone.ToArray(), lease);
    }

    private async Task<TransactionResult> MarkAsync(
        string path, Revision expected, NameRecord? names, CancellationToken cancellationToken)
    {
        var lease = LeaseId.ExpiringAfter(Retention);
        if (_last is { } last && last.TryAdd(names is null ? 1 : 2, time))
        {
            lease = last.Lease;
        }

        try
        {
            return await Mark(doozer.If(path).IsAt(expected), path, names, lease)
                .CommitAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (DoozerException exception) when (exception.Code == DoozerErrorCode.LeaseEnded)
        {
            // The store's format has no expiring files yet, or the group's lease was revoked or lost in a restore.
        }

        var next = new LeaseGroup(LeaseId.Create(), time.GetTimestamp());
        var grant = doozer.If(path).IsAt(expected).Set(next.Lease.Path, LeaseFile.Format(2 * Retention, owner));
        var cleared = await Mark(grant, path, names, next.Lease).CommitAsync(cancellationToken).ConfigureAwait(false);
        if (cleared.Succeeded)
        {
            _last = next;
        }

        return cleared;
    }

    /// <summary>A group of tombstones that share a lease and expire together.</summary>
    private sealed class LeaseGroup(LeaseId lease, long since)
    {
        // This is half the number of files that can be bound to a lease.
        private const int MaxFiles = 5_000;
        private int _files = 1;

        public LeaseId Lease => lease;

        public bool TryAdd(int files, TimeProvider time) =>
            time.GetElapsedTime(since) < Retention && Interlocked.Add(ref _files, files) <= MaxFiles;
    }
}
