namespace Orleans.Doozer;

/// <summary>
/// Clears grain state by writing a tombstone that stays for at least an hour. This rejects a write from a stale activation that
/// found no state before it was first written. The tombstone then expires; otherwise short-lived grains would fill the store.
/// </summary>
internal sealed class StateTombstones(string owner, TimeProvider time)
{
    private static readonly TimeSpan Retention = TimeSpan.FromHours(1);

    // Only a store that rejects expiring files gets a group. The next attempt to write one follows when the group is closed.
    private volatile LeaseGroup? _last;

    /// <summary>Returns the part of a write that clears a state. Its name record, if any, expires with the tombstone.</summary>
    public WritePart CreatePart(string path, Func<NameRecord?> createNames) => new TombstonePart(this, path, createNames);

    private LeaseId ChooseLease(int files)
    {
        if (_last is { } last && last.TryAdd(files, time))
        {
            return last.Lease;
        }

        return LeaseId.ExpiringAfter(Retention);
    }

    private LeaseGroup CreateGroup() => new(LeaseId.Create(), time.GetTimestamp());

    private DoozerWrite Grant(LeaseGroup group) => new(WriteKind.Set, group.Lease.Path, LeaseFile.Format(2 * Retention, owner));

    private sealed class TombstonePart(StateTombstones tombstones, string path, Func<NameRecord?> createNames) : WritePart
    {
        private NameRecord? _names;
        private bool _omitsNames;
        private bool _deletes;
        private LeaseGroup? _newGroup;

        public override ValueTask PrepareAsync(WriteDraft draft, CancellationToken cancellationToken)
        {
            _names = _omitsNames ? null : createNames();
            if (_deletes)
            {
                AddDeletion(draft);
            }
            else
            {
                AddTombstone(draft);
            }

            return default;
        }

        public override bool RecoverFromRefusal(DoozerException refusal)
        {
            if (refusal.LacksRoom && !_deletes)
            {
                // A nearly full store rejects tombstones, because only a delete is certain to free space.
                _deletes = true;
                _newGroup = null;
                return true;
            }

            if (refusal.Code == DoozerErrorCode.LeaseEnded && !_deletes && _newGroup is null)
            {
                // The store's format has no expiring files yet, or the group's lease was revoked or lost in a restore.
                _newGroup = tombstones.CreateGroup();
                return true;
            }

            if (_names is not null && NameRecord.MayCause(refusal))
            {
                _omitsNames = true;
                return true;
            }

            return false;
        }

        public override void OnCommitted(Revision revision)
        {
            if (_newGroup is not null)
            {
                tombstones._last = _newGroup;
            }
        }

        private void AddDeletion(WriteDraft draft)
        {
            draft.AddStorageWrite(new(WriteKind.Delete, path));
            if (_names is not null)
            {
                draft.AddStorageWrite(new(WriteKind.Delete, _names.Path));
            }
        }

        private void AddTombstone(WriteDraft draft)
        {
            var lease = _newGroup?.Lease ?? tombstones.ChooseLease(files: _names is null ? 1 : 2);
            draft.AddStorageWrite(new(WriteKind.Set, path, OrleansFiles.Tombstone.ToArray(), lease));
            if (_names is not null)
            {
                draft.AddStorageWrite(new(WriteKind.Set, _names.Path, _names.Value, lease));
            }

            if (_newGroup is not null)
            {
                draft.AddStorageWrite(tombstones.Grant(_newGroup));
            }
        }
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
