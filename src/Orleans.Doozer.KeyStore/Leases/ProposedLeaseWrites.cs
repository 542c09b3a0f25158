using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.KeyStore;

/// <summary>
/// Knows which leases the leader's unapplied slots may grant or revoke. A slot without a record may affect any lease.
/// </summary>
internal sealed class ProposedLeaseWrites
{
    // The value is null for a slot that affects no lease.
    private readonly Dictionary<Slot, SortedSet<long>?> _slots = [];     // only ever looked up by key

    /// <summary>Gets the last applied slot.</summary>
    public Slot Applied { get; private set; }

    /// <summary>Records the leases whose files a slot's commands write or delete, in either branch.</summary>
    public void Add(Slot slot, Command[] commands)
    {
        SortedSet<long>? leases = null;
        foreach (var command in commands)
        {
            if (!TryCollect(command.Transaction.Then, ref leases) || !TryCollect(command.Transaction.Else, ref leases))
            {
                return;
            }
        }

        _slots[slot] = leases;
    }

    /// <summary>Returns the last unapplied slot up to <paramref name="reported"/> that may affect a lease, or zero.</summary>
    public Slot FindLast(LeaseId[] leases, Slot reported)
    {
        for (var slot = reported; slot > Applied; slot = new(slot.Value - 1))
        {
            if (!_slots.TryGetValue(slot, out var written) || written?.Overlaps(leases.Select(lease => lease.Value)) == true)
            {
                return slot;
            }
        }

        return Slot.Zero;
    }

    /// <summary>Discards the records of the applied slots.</summary>
    public void OnApplied(Slot applied)
    {
        for (var slot = Applied.Next; slot <= applied && _slots.Count > 0; slot = slot.Next)
        {
            _slots.Remove(slot);
        }

        Applied = applied;
    }

    /// <summary>Discards all records, because another leader may decide other commands in their slots.</summary>
    public void Clear() => _slots.Clear();

    private static bool TryCollect(DoozerWrite[] writes, ref SortedSet<long>? leases)
    {
        foreach (var write in writes)
        {
            // An append grants a lease whose ID is not known yet. New voters could elect a leader without the majority that
            // confirms a renewal.
            if (write.Path == LeaseId.Directory || DoozerPath.IsAtOrBelow(write.Path, ControlFiles.VotersDirectory))
            {
                return false;
            }

            if (LeaseId.TryParsePath(write.Path, out var lease))
            {
                leases ??= [];
                leases.Add(lease.Value);
            }
        }

        return true;
    }
}
