using Orleans.Doozer.Consensus;
using Orleans.Doozer.KeyStore;

namespace Orleans.Doozer.Runtime.Journal;

/// <summary>Reads one store of a <see cref="StoppedJournal"/>, and records which of its parts are unreadable.</summary>
internal sealed class StoppedStore : IDisposable
{
    // A search for rows passes this many unreadable slots after the log's known end. A page holds fewer than 100 rows.
    private const int SlotsAfterEnd = 256;

    // Before that end, it passes this many in a row. A lost interior page hides up to about 40,000.
    private const int MaxGapSlots = 1 << 17;

    private readonly string _name;
    private readonly SalvageReader _reader;
    private readonly StoreBound _bound;
    private readonly List<string> _unreadable = [];
    private LogCursor? _cursor;
    private Slot _firstLost;
    private long _lostSlots;

    public StoppedStore(StoppedJournal journal, string name)
    {
        Journal = journal;
        _name = name;
        _bound = journal.ReadBound().Store(name);
        _reader = new(journal.Directory);
    }

    public StoppedJournal Journal { get; }

    /// <summary>Reads the head of the snapshot, or returns null if it is missing or unreadable.</summary>
    public SnapshotHead? ReadHead() =>
        _reader.ReadRows(database => database.Heads(skipsDamaged: true)).Find(head => head.Store == _name);

    /// <summary>Reads the snapshot, or returns null if a part of it is unreadable.</summary>
    public StoreSnapshot? ReadSnapshot()
    {
        StoreSnapshot? snapshot = null;
        if (ReadHead() is { } head)
        {
            snapshot = _reader.TryRead(database =>
                SnapshotCodec.Decode(Enumerable.Range(0, (int)head.Chunks).Select(chunk => database.Chunk(head, chunk))));
        }

        if (snapshot is null)
        {
            _unreadable.Add("the snapshot");
        }

        return snapshot;
    }

    /// <summary>Opens the log for a replay of the slots after a snapshot. It stays open until the disposal.</summary>
    public SurvivingLog OpenLog(Slot after)
    {
        var head = ReadHead();
        var log = new SurvivingLog(Slot.Zero, _ => null) { SnapshotAt = head?.Slot ?? Slot.Zero, Bound = _bound };
        if (ReadMarks(head, after) is not { } row)
        {
            if (log.LastDecided > Slot.Max(after, log.SnapshotAt))
            {
                _unreadable.Add("the log");
            }

            return log;
        }

        _cursor = new(_reader, row);
        log = log with
        {
            DecidedTo = row.Marks.DecidedTo,
            SnapshotAt = Slot.Max(log.SnapshotAt, row.Marks.TruncatedTo),
            Node = Journal.Directory.Node,
            IsSnapshotUnknown = head is null,
            Find = slot => Find(slot, row.Marks),
        };
        if (head is not null && head.Slot <= Slot.Max(after, row.Marks.TruncatedTo))
        {
            return log;
        }

        return log with { WasApplied = new RetainedLog(row.Marks, log.SnapshotAt, ReadRows(row, after)).WasApplied };
    }

    /// <summary>Describes the parts that were needed and could not be read.</summary>
    public IEnumerable<string> DescribeUnreadable()
    {
        foreach (var part in _unreadable)
        {
            yield return $"{part} in '{Journal.Directory.Path}' cannot be read";
        }

        if (_lostSlots > 0)
        {
            yield return $"unreadable slots in '{Journal.Directory.Path}': {_lostSlots}, starting at slot {_firstLost}";
        }
    }

    public void Dispose()
    {
        _cursor?.Dispose();
        _reader.Dispose();
    }

    private Slot KnownEnd(StoreMarks marks) =>
        _bound.Votes.Select(run => run.To).Append(_bound.DecidedTo).Aggregate(marks.DecidedTo, Slot.Max);

    private AcceptedEntry? Find(Slot slot, StoreMarks marks)
    {
        var entry = _cursor!.Find(slot).Entry;
        if (entry is null && WasStored(slot, marks))
        {
            _lostSlots++;
            if (_lostSlots == 1)
            {
                _firstLost = slot;
            }
        }

        return entry;
    }

    private bool WasStored(Slot slot, StoreMarks marks) => slot > marks.TruncatedTo
        && (slot <= marks.DecidedTo || slot <= _bound.DecidedTo || _bound.Votes.Any(run => run.From <= slot && slot <= run.To));

    private AcceptorRow? ReadMarks(SnapshotHead? head, Slot after)
    {
        if (Journal.Directory.Damage is null)
        {
            return _reader.TryRead(database => database.Marks(_name));
        }

        if (_reader.ReadRows(database => database.AcceptorRows(skipsDamaged: true)).Find(row => row.Store == _name) is { } own)
        {
            return WithMarksOfLog(own, after);
        }

        // Without either record, truncated votes cannot be told from decisions.
        if (head is null)
        {
            return null;
        }

        // The log is never truncated beyond the snapshot, and only the store's own number yields rows with matching checksums.
        var marks = new StoreMarks(Ballot.Zero, TruncatedTo: head.Slot, DecidedTo: Slot.Zero);
        return Enumerable.Range(0, Math.Max(Journal.ListStores().Count, Journal.ReadBound().Stores.Count))
            .Select(number => WithMarksOfLog(new(_name, number, marks, Slot.Zero), after))
            .FirstOrDefault(row => row.Highest > Slot.Zero);
    }

    /// <summary>Finds the highest decided mark. It is in the newest readable row, which may lie behind lost pages.</summary>
    private AcceptorRow WithMarksOfLog(AcceptorRow row, Slot after)
    {
        foreach (var found in ReadRows(row, after))
        {
            row = row with { Highest = found.Slot, Marks = row.Marks.With(new DecidedWrite(found.Decided)) };
        }

        return row;
    }

    private IEnumerable<LogRow> ReadRows(AcceptorRow row, Slot after)
    {
        using var cursor = new LogCursor(_reader, row);
        var end = KnownEnd(row.Marks);
        var last = Slot.Max(after, row.Marks.TruncatedTo);
        for (var slot = last.Next; slot - Slot.Max(last, end) <= SlotsAfterEnd && slot - last <= MaxGapSlots; slot = slot.Next)
        {
            if (cursor.Find(slot) is { Entry: not null } found)
            {
                last = slot;
                yield return found;
            }
        }
    }
}
