namespace Orleans.Doozer.Runtime.Watches;

/// <summary>Tracks the revision up to which every directory of a store has applied its changes.</summary>
/// <remarks>
/// A directory with outstanding changes holds its cursor here. A parent releases its hold only after its children have taken
/// theirs, so a change that is still on its way down is never covered.
/// </remarks>
internal sealed class CoverageWatermark
{
    private readonly Lock _lock = new();
    private readonly SortedSet<(long Cursor, long Directory)> _holds = [];
    private long _directories;
    private long _routed;
    private long _covered;

    /// <summary>Gets the last revision whose matching subscribers have all been notified.</summary>
    public Revision Covered => new(Volatile.Read(ref _covered));

    /// <summary>Returns a number that identifies a new directory's hold.</summary>
    public long Register() => Interlocked.Increment(ref _directories);

    /// <summary>Records that the replica has passed on all changes up to a revision.</summary>
    public void Routed(Revision revision)
    {
        lock (_lock)
        {
            _routed = revision.Value;
            Update();
        }
    }

    /// <summary>Moves a directory's hold. Null stands for a directory without outstanding changes.</summary>
    public void Move(long directory, Revision? from, Revision? to)
    {
        lock (_lock)
        {
            if (from is { } released)
            {
                _holds.Remove((released.Value, directory));
            }

            if (to is { } held)
            {
                _holds.Add((held.Value, directory));
            }

            Update();
        }
    }

    private void Update()
    {
        var covered = _holds.Count > 0 ? Math.Min(_routed, _holds.Min.Cursor - 1) : _routed;

        // A duplicate of a timed-out batch can hold a revision that is already covered.
        Volatile.Write(ref _covered, Math.Max(_covered, covered));
    }
}
