using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.Runtime.Journal;

/// <summary>
/// Reads a store's log by slot. A scan passes wrong keys that would mislead a search, and a new search passes a lost page that
/// ends a scan, so the cursor tries both. Neither can return a wrong entry, because a row's checksum covers its store and slot.
/// </summary>
internal sealed class LogCursor(SalvageReader reader, AcceptorRow store) : IDisposable
{
    private IEnumerator<LogRow>? _scan;

    /// <summary>Reads a slot's row, which has no entry if it is missing or unreadable. Consecutive slots are fastest.</summary>
    public LogRow Find(Slot slot)
    {
        // Truncated rows are deleted later, and may be votes that a copied snapshot has superseded.
        if (slot <= store.Marks.TruncatedTo)
        {
            return default;
        }

        var row = ReadNext(slot);
        if (row.Entry is not null)
        {
            return row;
        }

        _scan?.Dispose();
        _scan = reader.TryRead(database => database.Rows(store, slot).GetEnumerator());
        return ReadNext(slot);
    }

    public void Dispose() => _scan?.Dispose();

    private LogRow ReadNext(Slot slot)
    {
        if (_scan is { } scan && reader.TryRead(_ => scan.MoveNext()) && scan.Current.Slot == slot)
        {
            return scan.Current;
        }

        return default;
    }
}
