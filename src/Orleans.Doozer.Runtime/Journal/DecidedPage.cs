using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.Runtime.Journal;

/// <summary>Collects consecutive entries for <see cref="IJournal.ReadDecided"/>, up to a size limit.</summary>
internal sealed class DecidedPage(Slot from, int maxBytes)
{
    private readonly List<AcceptedEntry> _entries = [];
    private Slot _next = from;
    private long _bytes;

    public IReadOnlyList<AcceptedEntry> Entries => _entries;

    /// <summary>Adds an entry, or returns false if it is not the next slot or the page is full.</summary>
    public bool TryAdd(AcceptedEntry entry)
    {
        _bytes += entry.Batch.Length;
        if (entry.Slot != _next || (_entries.Count > 0 && _bytes > maxBytes))
        {
            return false;
        }

        _entries.Add(entry);
        _next = _next.Next;
        return true;
    }
}
