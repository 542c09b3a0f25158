using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.KeyStore;

/// <summary>References to the state after a slot, which suffice to create a snapshot of that slot later.</summary>
/// <param name="View">The files.</param>
/// <param name="TimeMs">The store's time.</param>
/// <param name="Authors">The author ids.</param>
/// <param name="ChainHash">The hash over the log.</param>
/// <param name="Requests">The remembered requests.</param>
/// <param name="LogBytes">The total size of all commands since this node started. Only differences are meaningful.</param>
internal readonly record struct SlotState(
    StoreView View, long TimeMs, AuthorNames Authors, ulong ChainHash, RequestWindow Requests, long LogBytes)
{
    public Slot Slot => View.Position;

    public long SnapshotBytes => SnapshotCodec.EstimateSize(View, Requests.Count);
}

/// <summary>
/// The states after selected slots, starting at a base. A state is retained when enough revisions, slots or bytes separate it
/// from the previous one, until it is released. The newest state is always present, but the next one replaces it unless it
/// qualifies for retention.
/// </summary>
internal sealed class SlotLog
{
    private readonly List<SlotState> _states = [];
    private readonly int _stride;
    private readonly long _strideBytes;
    private bool _newestIsKept = true;

    public SlotLog(SlotState first, StateMachineOptions options)
    {
        _stride = options.WholeStateRevisions;
        _strideBytes = options.WholeStateBytes;
        SetBase(first);
        _states.Add(first);
    }

    /// <summary>Gets the base slot.</summary>
    public Slot First { get; private set; }

    /// <summary>Gets the revision after the base slot.</summary>
    public Revision FirstRevision { get; private set; }

    /// <summary>Gets the size of the log up to the base slot.</summary>
    public long FirstBytes { get; private set; }

    /// <summary>Gets the estimated size of the base slot's snapshot.</summary>
    public long FirstSnapshotBytes { get; private set; }

    /// <summary>Gets the revision of the oldest state that is not released.</summary>
    public Revision OldestRevision => _states[0].View.Revision;

    /// <summary>The newest slot.</summary>
    public Slot Last => _states[^1].Slot;

    /// <summary>The state after a slot.</summary>
    /// <exception cref="InvariantViolationException">It is not kept.</exception>
    public SlotState this[Slot slot]
    {
        get
        {
            var index = FindUpTo(slot);
            return index >= 0 && _states[index].Slot == slot
                ? _states[index]
                : throw new InvariantViolationException(
                    $"the state after slot {slot} is not available; slots {First} to {Last} keep one state per {_stride} "
                        + $"revisions");
        }
    }

    public void Add(SlotState state)
    {
        if (!_newestIsKept)
        {
            _states.RemoveAt(_states.Count - 1);
        }

        var last = _states[^1];
        _newestIsKept = state.View.Revision.Value - last.View.Revision.Value >= _stride
            || state.Slot - last.Slot >= _stride
            || state.LogBytes - last.LogBytes >= _strideBytes;
        _states.Add(state);
    }

    /// <summary>Replaces the newest state by another of the same slot.</summary>
    public void Replace(SlotState state) => _states[^1] = state;

    /// <summary>Finds the first retained state after a slot, ignoring a newest state that will be replaced.</summary>
    public bool TryFindRetainedAfter(Slot slot, out SlotState state)
    {
        var index = FindUpTo(slot) + 1;
        var found = index < _states.Count - (_newestIsKept ? 0 : 1);
        state = found ? _states[index] : default;
        return found;
    }

    /// <summary>Retains the first state at or after an applied slot, and returns that state's slot.</summary>
    public Slot RetainFrom(Slot slot)
    {
        var first = _states.First(state => state.Slot >= slot).Slot;
        _newestIsKept |= first == Last;
        return first;
    }

    /// <summary>Moves the base to the newest state up to <paramref name="slot"/>.</summary>
    public void ForgetBefore(Slot slot)
    {
        Release(slot);
        if (_states[0].Slot <= slot)
        {
            SetBase(_states[0]);
        }
    }

    /// <summary>
    /// Releases the states before the newest one up to <paramref name="slot"/>, but not the state after
    /// <paramref name="except"/>. The base does not move.
    /// </summary>
    public void Release(Slot slot, Slot? except = null)
    {
        for (var i = FindUpTo(slot) - 1; i >= 0; i--)
        {
            if (_states[i].Slot != except)
            {
                _states.RemoveAt(i);
            }
        }

        _newestIsKept |= _states.Count == 1;
    }

    private void SetBase(SlotState state)
    {
        First = state.Slot;
        FirstRevision = state.View.Revision;
        FirstBytes = state.LogBytes;
        FirstSnapshotBytes = state.SnapshotBytes;
    }

    /// <summary>Returns the index of the newest state at or before <paramref name="slot"/>, or -1 if all are later.</summary>
    private int FindUpTo(Slot slot)
    {
        var (low, high) = (0, _states.Count);
        while (low < high)
        {
            var middle = (low + high) / 2;
            (low, high) = _states[middle].Slot <= slot ? (middle + 1, high) : (low, middle);
        }

        return low - 1;
    }
}
