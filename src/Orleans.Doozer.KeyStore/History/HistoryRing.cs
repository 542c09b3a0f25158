namespace Orleans.Doozer.KeyStore;

/// <summary>
/// A ring buffer of the latest revisions' records. One thread writes, and any number read without a lock: a record is
/// immutable, and its revision shows a reader whether the array element was reused.
/// </summary>
internal sealed class HistoryRing(long limit)
{
    private const int InitialLength = 64;

    private HistoryRecord?[] _records = new HistoryRecord?[Math.Min(InitialLength, limit)];

    /// <summary>Gets the record of a revision, or null if the ring does not contain it.</summary>
    public HistoryRecord? this[long revision] =>
        revision >= 0
            && Volatile.Read(ref ElementOf(Volatile.Read(ref _records), revision)) is { } record
            && record.Revision.Value == revision
            ? record
            : null;

    /// <summary>Stores a record, replacing any record of the same revision.</summary>
    public void Put(HistoryRecord record)
    {
        var revision = record.Revision.Value;
        while (ElementOf(_records, revision) is { } held && held.Revision != record.Revision && _records.Length < limit)
        {
            Grow();
        }

        Volatile.Write(ref ElementOf(_records, revision), record);
    }

    /// <summary>Removes a record, unless its array element was reused.</summary>
    public void Remove(long revision)
    {
        if (this[revision] is not null)
        {
            ElementOf(_records, revision) = null;
        }
    }

    private void Grow()
    {
        var longer = new HistoryRecord?[Math.Min(_records.Length * 2L, Math.Min(limit, Array.MaxLength))];
        foreach (var record in _records)
        {
            if (record is not null)
            {
                ElementOf(longer, record.Revision.Value) = record;
            }
        }

        Volatile.Write(ref _records, longer);
    }

    private static ref HistoryRecord? ElementOf(HistoryRecord?[] records, long revision) => ref records[revision % records.Length];
}
