using System.ComponentModel;

namespace Orleans.Doozer.Consensus;

/// <summary>
/// The accepted entries, indexed by slot in constant time. The log may have holes. The oldest decided entries are released from
/// memory and remain only in the journal, until it is truncated too.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class AcceptedLog
{
    private const int EntryOverhead = 64;
    private AcceptedEntry?[] _ring = new AcceptedEntry?[1024];

    /// <summary>Gets the last slot that was removed from both memory and the journal.</summary>
    public Slot TruncatedTo { get; private set; }

    /// <summary>
    /// Gets the last slot released from memory, which is at least <see cref="TruncatedTo"/>. All slots up to it are decided.
    /// </summary>
    public Slot ReleasedTo { get; private set; }

    /// <summary>Gets the approximate size of the entries in memory, in bytes.</summary>
    public long Bytes { get; private set; }

    /// <summary>The highest slot that holds an entry, or <see cref="ReleasedTo"/>.</summary>
    public Slot Highest { get; private set; }

    /// <summary>The entry of a slot; null when there is none in memory.</summary>
    public AcceptedEntry? this[Slot slot] => slot > ReleasedTo && slot <= Highest ? _ring[Index(slot)] : null;

    /// <summary>Puts an entry in its slot.</summary>
    public void Put(AcceptedEntry entry)
    {
        Invariant.Require(entry.Slot > ReleasedTo, "an entry must not be added to a released or truncated slot");
        while (entry.Slot - ReleasedTo > _ring.Length)
        {
            Grow();
        }

        ref var place = ref _ring[Index(entry.Slot)];
        Bytes += SizeOf(entry) - SizeOf(place);
        place = entry;
        Highest = Slot.Max(Highest, entry.Slot);
    }

    /// <summary>Removes the slots up to <paramref name="slot"/>.</summary>
    public void Truncate(Slot slot)
    {
        ReleaseAll(slot);
        TruncatedTo = Slot.Max(TruncatedTo, slot);
    }

    /// <summary>Releases the slots up to <paramref name="slot"/>, which are decided, whether or not they hold entries.</summary>
    public void ReleaseAll(Slot slot)
    {
        Release(slot, 0);
        ReleasedTo = Slot.Max(ReleasedTo, slot);
        Highest = Slot.Max(Highest, slot);
    }

    /// <summary>
    /// Releases the oldest entries until the rest fit in <paramref name="keepBytes"/>. Entries above <paramref name="to"/>
    /// stay, because they may be undecided.
    /// </summary>
    public void Release(Slot to, long keepBytes)
    {
        while (Bytes > keepBytes && ReleasedTo < to && ReleasedTo < Highest)
        {
            ReleasedTo = ReleasedTo.Next;
            ref var place = ref _ring[Index(ReleasedTo)];
            Bytes -= SizeOf(place);
            place = null;
        }
    }

    /// <summary>
    /// Returns the entries from <paramref name="from"/> to <paramref name="to"/> in order, limited to about
    /// <paramref name="maxBytes"/>.
    /// </summary>
    /// <returns>The entries, and whether others follow.</returns>
    public (AcceptedEntry[] Entries, bool More) Page(Slot from, Slot to, int maxBytes)
    {
        var page = new List<AcceptedEntry>();
        long bytes = 0;
        var last = Slot.Min(to, Highest);
        for (var slot = Slot.Max(from, ReleasedTo.Next); slot <= last; slot = slot.Next)
        {
            if (this[slot] is not { } entry)
            {
                continue;
            }

            bytes += SizeOf(entry);
            if (page.Count > 0 && bytes > maxBytes)
            {
                return ([.. page], true);
            }

            page.Add(entry);
        }

        return ([.. page], false);
    }

    private static int SizeOf(AcceptedEntry? entry) => entry is null ? 0 : entry.Batch.Length + EntryOverhead;

    private int Index(Slot slot) => (int)(slot.Value & (_ring.Length - 1));

    private void Grow()
    {
        var old = _ring;
        _ring = new AcceptedEntry?[old.Length * 2];
        foreach (var entry in old)
        {
            if (entry is not null)
            {
                _ring[Index(entry.Slot)] = entry;
            }
        }
    }
}
