namespace Orleans.Doozer.KeyStore;

/// <summary>A view's <see cref="VersionTable"/>. The default value is the empty table.</summary>
/// <param name="Trail">Rebuilds the table.</param>
/// <param name="Built">The table, or null in a view that the history rebuilt. Only a backup needs the table of such a view.</param>
internal readonly record struct VersionState(VersionTrail? Trail, VersionTable? Built = null)
{
    public VersionTable Table => Built ?? Trail?.Replay() ?? VersionTable.Empty;

    /// <summary>Gets the number of updates since the state was loaded.</summary>
    public long Updates => Trail?.Updates ?? 0;

    public static VersionState Of(VersionTable table) => new(new(table, updates: 0), table);

    public VersionState Apply(VersionUpdate update)
    {
        var table = Table.Apply(update);
        return new(Trail?.TryExtend(update) ?? new(table, Updates + 1), table);
    }
}

/// <summary>
/// An earlier <see cref="VersionTable"/> and the updates since. The history keeps a trail with each revision, because a table for
/// each would retain several kilobytes of index nodes per change.
/// </summary>
internal sealed class VersionTrail
{
    // These limits bound the time of a replay, and the evicted values that a trail keeps in memory.
    private const long MaxBytes = 1 << 20;
    private const long MinUpdateBytes = 1 << 10;

    private readonly VersionTable _start;
    private readonly VersionTrail? _earlier;
    private readonly VersionUpdate? _update;
    private readonly long _bytes;

    public VersionTrail(VersionTable start, long updates) => (_start, Updates) = (start, updates);

    private VersionTrail(VersionTrail earlier, VersionUpdate update, long bytes)
        : this(earlier._start, earlier.Updates + 1) =>
        (_earlier, _update, _bytes) = (earlier, update, bytes);

    /// <summary>Gets the number of updates since the state was loaded.</summary>
    public long Updates { get; }

    /// <summary>Returns the trail after an update, or null if a new trail must start.</summary>
    public VersionTrail? TryExtend(VersionUpdate update)
    {
        // A purge, a new list or new rules scan the table, so they are not replayed.
        var bytes = _bytes + Math.Max(MinUpdateBytes, (update as VersionUpdate.Record)?.Change.Bytes ?? 0);
        var scans = update is VersionUpdate.Purge or VersionUpdate.Configure or VersionUpdate.ChangeRules;
        return bytes > MaxBytes || scans ? null : new(this, update, bytes);
    }

    public VersionTable Replay()
    {
        var updates = new Stack<VersionUpdate>();
        for (var trail = this; trail._earlier is not null; trail = trail._earlier)
        {
            updates.Push(trail._update!);
        }

        return updates.Aggregate(_start, (table, update) => table.Apply(update));
    }
}
