using System.ComponentModel;
using System.Runtime.CompilerServices;

namespace Orleans.Doozer.KeyStore;

/// <summary>
/// A store's current state and its recent revisions, each with the change that created it. One thread writes, and any number of
/// threads read without a lock.
/// </summary>
/// <remarks>
/// At worst, a reader that races with the writer gets "too late" slightly early. The head is published after the records below
/// it. A full state is kept every <c>stride</c> revisions; other states are rebuilt forward or backward from the nearest
/// available one. The ring has one extra stride, so that a slot's writes do not overwrite retained records.
/// </remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class History
{
    // MemoryCost.RevisionBytes covers a shorter path.
    private const int LongPathLength = 128;

    private readonly int _limit;
    private readonly int _stride;
    private readonly StateMachineOptions _options;
    private readonly long _base;
    private readonly HistoryRing _ring;
    private readonly PurgedPaths _purged = new();
    private StoreView _current;
    private StoreView? _rebuilt;
    private long _head;
    private long _floor;        // revisions up to this one are no longer retained
    private long _written;      // the writer's own head: a slot's revisions become visible together

    internal History(StoreView start, StateMachineOptions options)
    {
        _limit = options.History;
        _stride = options.WholeStateRevisions;
        _options = options;
        _base = _head = _written = start.Revision.Value;
        _floor = _base - 1;
        _current = start;
        _ring = new((long)_limit + _stride);
        _ring.Put(HistoryRecord.Start(start));
    }

    /// <summary>The newest revision.</summary>
    public Revision Head => new(Volatile.Read(ref _head));

    /// <summary>
    /// Gets the oldest revision whose changes are retained. A watch from an earlier one is too late. After a start from a
    /// snapshot, it is the revision after the snapshot's. It is a future revision if the store has no changes, or if more than
    /// <see cref="StateMachineOptions.HistoryBytes"/> of the log changed nothing.
    /// </summary>
    public Revision Oldest => new(OldestAt(Volatile.Read(ref _floor)));

    /// <summary>
    /// Gets the newest state. It is published after <see cref="Head"/>, so the history contains every revision that it shows.
    /// </summary>
    internal StoreView Current => Volatile.Read(ref _current);

    /// <summary>
    /// Gets the total size of all commands so far, including rejected ones. A long path counts twice, because each of its
    /// revisions may hold it in UTF-16.
    /// </summary>
    internal long LogBytes { get; private set; }

    /// <summary>Gets the revision of the last purge since the state was loaded, or 0. Only the writer may read it.</summary>
    internal Revision LastPurge { get; private set; }

    /// <summary>
    /// Gets the state at a revision, or returns false if the revision is no longer retained or is in the future. Rebuilding an
    /// old state replays up to half of <see cref="StateMachineOptions.WholeStateRevisions"/> changes. The last rebuilt state is
    /// cached, which speeds up further reads at or after its revision.
    /// </summary>
    public bool TryGetView(Revision revision, [System.Diagnostics.CodeAnalysis.NotNullWhen(true)] out StoreView? view)
    {
        var current = Current;
        var floor = Volatile.Read(ref _floor);
        var kept = revision.Value <= Volatile.Read(ref _head) && revision.Value > floor;
        view = current.Revision == revision ? current : kept ? Rebuild(revision.Value) : null;
        return view is not null;
    }

    /// <summary>
    /// Reads at most <paramref name="limit"/> changes starting at revision <paramref name="from"/>. As in Doozer, a revision of
    /// 0 or less means 1.
    /// </summary>
    public HistoryPage Read(Revision from, int limit)
    {
        var events = new List<DoozerEvent>();
        var authors = Current.Authors;
        var (tooLate, next) = Scan(from, limit, events, record => record.ToEvent(authors.Names));
        return new(tooLate, events, next);
    }

    /// <summary>Reads the changes of selected paths in at most <paramref name="revisions"/> revisions.</summary>
    public HistoryPage Read(Revision from, int revisions, Func<string, bool> includes)
    {
        var events = new List<DoozerEvent>();
        var authors = Current.Authors;
        var (tooLate, next) = Scan(from, revisions, events, record => record.ToEvent(authors.Names), includes);
        return new(tooLate, events, next);
    }

    /// <summary>
    /// Reads the paths changed from a revision on, without allocating per change. Most callers need only the paths.
    /// </summary>
    /// <param name="from">The first revision; 0 or less means 1.</param>
    /// <param name="limit">The maximum number of changes.</param>
    /// <param name="changes">Receives the changes in order.</param>
    /// <returns>Whether the first revision is no longer retained (nothing is added then), and the revision to resume
    /// at.</returns>
    public (bool TooLate, Revision Next) ReadPaths(
        Revision from, int limit, ICollection<(Revision Revision, string Path)> changes) =>
        Scan(from, limit, changes, static record => (record.Revision, record.Path));

    /// <summary>
    /// Determines whether a change was purged. The other methods still return it, and their callers must withhold it from
    /// clients.
    /// </summary>
    public bool IsPurged(string path, Revision change) => _purged.Hides(path, change);

    /// <summary>Returns the last purged change in a scope from a revision on, or null for none.</summary>
    public Revision? FindLastPurged(ReadScope scope, Revision from) => PurgedRecords(scope, from).FirstOrDefault()?.Revision;

    /// <summary>
    /// Returns what a reader may know of a purged change, or null if it is no longer retained. The change must be in the
    /// published state.
    /// </summary>
    public DoozerEvent? ReadPurged(Revision change)
    {
        if (_ring[change.Value] is not { } record)
        {
            return null;
        }

        // A purge leaves the current files. A reader could not find the path of a new one from its hash.
        if (Current.GetEntry(record.Path) is { } file && file.Revision == change)
        {
            return new(DoozerEventKind.Set, file.Path, file.Value, change, Previous: null)
            {
                TimeMs = file.TimeMs,
                Author = file.Author,
                Lease = file.Lease,
            };
        }

        return new(DoozerEventKind.Purged, PurgedPath.Hash(record.Path), default, change, Previous: null);
    }

    /// <summary>Returns the last revision before <paramref name="next"/> that ends a transaction; 0 if none is known.</summary>
    public Revision LastTransactionEndBefore(Revision next)
    {
        var head = Head;
        if (next > head)
        {
            return head;
        }

        var record = _ring[next.Value - 1];
        while (record is { IsContinued: true })
        {
            record = _ring[record.Revision.Value - 1];
        }

        return record?.Revision ?? default;
    }

    /// <summary>Determines whether a change can be read without the disk, or is no longer retained.</summary>
    public bool IsInMemory(Revision change) =>
        _ring[change.Value] is not ({ File.Cell.IsEmpty: true } or { Previous.Cell.IsEmpty: true });

    /// <summary>Enumerates the retained changes from a revision on, without those that are compacted meanwhile.</summary>
    internal IEnumerable<HistoryRecord> RecordsFrom(Revision from)
    {
        var head = Head;
        for (var next = Revision.Max(from, Oldest); next <= head; next = next.Next)
        {
            if (_ring[next.Value] is { } record)
            {
                yield return record;
            }
        }
    }

    /// <summary>
    /// Enumerates the purged changes in a scope from a revision on, newest first. A purge records only its own revision, so the
    /// reader pays for this search, and only if a purge after that revision overlaps its scope.
    /// </summary>
    internal IEnumerable<HistoryRecord> PurgedRecords(ReadScope scope, Revision from)
    {
        var first = Revision.Max(from, Oldest).Value;
        for (var revision = _purged.FindEnd(scope.Path).Value - 1; revision >= first && _ring[revision] is { } record; revision--)
        {
            if (scope.Includes(record.Path) && IsPurged(record.Path, record.Revision))
            {
                yield return record;
            }
        }
    }

    /// <summary>Counts the size of a command, whether it is applied or rejected.</summary>
    internal void CountBytes(int bytes) => LogBytes += bytes;

    /// <summary>Adds a revision.</summary>
    /// <returns>Whether the state after it is kept.</returns>
    [MethodImpl(Compilation.HotInReplay)]
    internal bool Add(HistoryRecord record, StoreView view, bool isContinued)
    {
        _written++;
        if (record.Path.Length > LongPathLength)
        {
            CountBytes(record.Path.Length);
        }

        var keepsState = _written % _stride == 0;
        _ring.Put(record with
        {
            Path = SharePath(record),
            LogBytes = LogBytes,
            IsContinued = isContinued,
            KeepsValue = record.File.IsPersistent && record.Previous.IsPersistent
                && record.File.Value.Span.SequenceEqual(record.Previous.Value.Span),
            ChecksumBits = (ushort)view.FileChecksum,
            Whole = keepsState ? view : null,
            Trail = view.Versions.Trail,
        });
        if (record.Path == ControlPaths.PurgedVersions && PurgeRecord.FindPath(record.File) is { } purged)
        {
            LastPurge = record.Revision;
            _purged.Add(purged, record.Revision);
        }

        return keepsState;
    }

    /// <summary>Advances the newest state's position to a later slot that changed nothing.</summary>
    internal void MoveHead(StoreView view)
    {
        if (_ring[_written] is { } record)
        {
            _ring.Put(record with { Position = view.Position, Whole = record.Whole is null ? null : view });
        }
    }

    /// <summary>Publishes a state, and drops the revisions that exceed the limits or are not after a given one.</summary>
    internal void Publish(StoreView view, Revision? forgetThrough = null)
    {
        var forgotten = _floor;
        var floor = Math.Clamp(forgetThrough?.Value ?? forgotten, forgotten, _written);
        while (_written - floor > _limit || (floor < _written && IsTooLargeAfter(_ring[floor + 1]!, view)))
        {
            floor++;
        }

        // Readers read the floor before the head, so a reader that sees the new floor also sees the matching head.
        Volatile.Write(ref _head, _written);
        Volatile.Write(ref _floor, floor);
        Volatile.Write(ref _current, view);
        while (forgotten < floor)
        {
            _ring.Remove(++forgotten);
        }

        _purged.Forget(new(floor));

        // An expired cached state would keep alive every value that was replaced since.
        if (Volatile.Read(ref _rebuilt)?.Revision.Value <= floor)
        {
            Volatile.Write(ref _rebuilt, null);
        }
    }

    /// <summary>Returns the path string of the file's previous change, so that all its revisions hold one copy.</summary>
    [MethodImpl(Compilation.HotInReplay)]
    private string SharePath(HistoryRecord record)
    {
        if (record.Previous.Exists && _ring[record.Previous.Revision.Value] is { } previous && previous.Path == record.Path)
        {
            return previous.Path;
        }

        return record.Path;
    }

    private bool IsTooLargeAfter(HistoryRecord record, StoreView head) => _options.ExceedsHistoryBytes(
        _written - record.Revision.Value, LogBytes - record.LogBytes, head.Versions.Updates - (record.Trail?.Updates ?? 0));

    private (bool TooLate, Revision Next) Scan<T>(
        Revision from, int limit, ICollection<T> found, Func<HistoryRecord, T> select, Func<string, bool>? includes = null)
    {
        var oldest = OldestAt(Volatile.Read(ref _floor));
        var head = Volatile.Read(ref _head);
        var first = Math.Max(from.Value, 1);
        if (first < oldest)
        {
            return (true, new(first));
        }

        var next = first;
        for (; next <= head && next - first < limit; next++)
        {
            if (_ring[next] is not { } record)
            {
                // The writer overwrote this record meanwhile. The records read so far are valid; the next call reports "too
                // late".
                return (next == first, new(next));
            }

            if (includes is null || includes(record.Path))
            {
                found.Add(select(record));
            }
        }

        return (false, new(next));
    }

    private long OldestAt(long floor) => Math.Max(floor, _base) + 1;

    private StoreView? Rebuild(long revision)
    {
        if (_ring[revision] is not { } wanted || FindNearest(revision) is not { } view)
        {
            return null;
        }

        while (view.Revision != wanted.Revision)
        {
            var isEarlier = view.Revision < wanted.Revision;
            if (_ring[isEarlier ? view.Revision.Value + 1 : view.Revision.Value] is not { } change)
            {
                return null;
            }

            view = isEarlier ? change.ApplyTo(view) : change.UndoIn(view);
        }

        // The source state may have been the head, whose position later slots without changes have advanced since.
        view = view.Position == wanted.Position ? view : view.MoveTo(wanted.Position);
        view = view.Versions.Trail == wanted.Trail ? view : view.With(new VersionState(wanted.Trail));
        if ((ushort)view.FileChecksum != wanted.ChecksumBits)
        {
            // The rebuild has hashed a damaged value. With the original bits, a backup of this view detects the damage.
            view = view.WithChecksum(view.FileChecksum - (ushort)view.FileChecksum + wanted.ChecksumBits);
        }

        Volatile.Write(ref _rebuilt, view);
        return view;
    }

    /// <summary>
    /// Finds the available state nearest to a revision, or null if the writer overwrote the records meanwhile.
    /// </summary>
    private StoreView? FindNearest(long revision)
    {
        var current = Current;
        var rebuilt = Volatile.Read(ref _rebuilt);
        for (var distance = 0L; ; distance++)
        {
            var (later, earlier) = (_ring[revision + distance], _ring[revision - distance]);
            if (later is null && earlier is null)
            {
                return null;
            }

            if ((Known(later) ?? Known(earlier)) is { } view)
            {
                return view;
            }
        }

        StoreView? Known(HistoryRecord? record) =>
            record?.Revision == current.Revision ? current : record?.Revision == rebuilt?.Revision ? rebuilt : record?.Whole;
    }
}
