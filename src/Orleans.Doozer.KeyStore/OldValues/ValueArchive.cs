using System.ComponentModel;

namespace Orleans.Doozer.KeyStore;

/// <summary>
/// Moves the replaced values of a store's history from memory to scratch files, and closes each file when no retained state
/// needs it. One thread at a time may call it, which should not be the applying one.
/// </summary>
/// <remarks>
/// The invariant: the current state and every later one are in memory, so applying the log never reads a file. A value leaves
/// memory only after it was written, so a full or failing disk merely leaves it there. After a failed read, the history must
/// forget the revisions that need that file (<see cref="Replica.ForgetHistory"/>).
/// </remarks>
/// <param name="createFile">Creates an empty file, or throws an <see cref="IOException"/>.</param>
/// <param name="onLost">Receives the revision before which states may be unreadable, on the thread whose read has failed.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class ValueArchive(Func<IValueFile> createFile, Action<Revision> onLost)
{
    /// <summary>The largest budget, which keeps every position in a file within 32 bits.</summary>
    public const long MaxBudgetBytes = 8L << 30;

    // Space is freed one file at a time, so this is also the part of the budget that can be wasted.
    private const int SegmentsPerBudget = 16;

    // The buffer of a larger append would be garbage on the large object heap, which only a full collection frees.
    private const int AppendBytes = 32 << 10;

    // The hole that a larger value leaves is reused.
    private const int MaxGatheredBytes = 16 << 10;

    private readonly List<ValueSegment> _segments = [];
    private ValueSegment? _open;
    private long _movedThrough;
    private Revision _gatheredThrough;

    /// <summary>Gets the revision from which all states are in memory. Any thread may read it.</summary>
    public Revision MovedThrough => new(Volatile.Read(ref _movedThrough));

    /// <summary>Gets the size of the files.</summary>
    public long Bytes => _segments.Sum(static segment => segment.Bytes);

    /// <summary>Moves the values that were replaced in the log up to a size, while the files are within a budget.</summary>
    /// <exception cref="IOException">A file could not be written. The next call continues with the same values.</exception>
    public void Move(History history, long throughLogBytes, long budgetBytes)
    {
        ArgumentNullException.ThrowIfNull(history);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(budgetBytes, MaxBudgetBytes);
        var cells = new List<ValueCell>();
        var bytes = 0L;
        var last = MovedThrough;
        foreach (var record in history.RecordsFrom(last.Next).TakeWhile(record => record.LogBytes <= throughLogBytes))
        {
            last = record.Revision;
            if (record.Previous.Cell is { IsArchived: false, IsEmpty: false } cell)
            {
                cells.Add(cell);
                bytes += cell.Length;
            }

            if (bytes >= AppendBytes)
            {
                if (!TryAppend(cells, bytes, last, budgetBytes))
                {
                    return;
                }

                cells.Clear();
                bytes = 0;
            }
        }

        _ = TryAppend(cells, bytes, last, budgetBytes);
    }

    /// <summary>Copies the values that were written since the last call, so that they are adjacent on the heap.</summary>
    /// <remarks>
    /// A value is allocated between its cell and its history record, which both outlive it. The garbage collector does not
    /// reuse holes as small as one value, so emptying that cell would free no memory.
    /// </remarks>
    public void Gather(History history)
    {
        ArgumentNullException.ThrowIfNull(history);
        foreach (var record in history.RecordsFrom(_gatheredThrough.Next))
        {
            _gatheredThrough = record.Revision;
            if (record.File.Cell is { Length: < MaxGatheredBytes } cell)
            {
                cell.Reallocate();
            }
        }
    }

    /// <summary>Closes the files that no state from a revision on needs.</summary>
    public void Release(Revision oldestNeeded)
    {
        while (_segments is [var oldest, ..] && oldest.LastReplaced <= oldestNeeded)
        {
            Close(oldest);
        }
    }

    /// <summary>Reads all values back into memory, and closes the files.</summary>
    public void MoveBack()
    {
        while (_segments is [var oldest, ..])
        {
            oldest.MoveBack();
            Close(oldest);
        }

        Volatile.Write(ref _movedThrough, 0);
    }

    /// <summary>Starts again for another state machine. The next <see cref="Release"/> closes the previous one's files.</summary>
    public void Reset()
    {
        _segments.ForEach(static segment => segment.Abandon());
        _open = null;
        _gatheredThrough = default;
        Volatile.Write(ref _movedThrough, 0);
    }

    private bool TryAppend(List<ValueCell> cells, long bytes, Revision last, long budgetBytes)
    {
        if (cells.Count == 0)
        {
            Volatile.Write(ref _movedThrough, last.Value);
            return true;
        }

        if (Bytes + bytes > budgetBytes)
        {
            return false;
        }

        if (_open is null || _open.Bytes >= budgetBytes / SegmentsPerBudget)
        {
            _open = new(createFile(), onLost);
            _segments.Add(_open);
        }

        _open.Add(cells, last);
        Volatile.Write(ref _movedThrough, last.Value);
        return true;
    }

    private void Close(ValueSegment segment)
    {
        _segments.Remove(segment);
        segment.Close();
        if (segment == _open)
        {
            _open = null;
        }
    }
}
