namespace Orleans.Doozer.Streaming;

/// <summary>Deletes the batches and the pointers of the timeouts that a write replaces, cancels or clears.</summary>
/// <remarks>
/// The invariant: a state has at most one scheduled batch for each name. Pointers are added only together with their state, so the
/// state's condition proves that they are still complete. The deletions need no condition: a batch that has moved to its queue was
/// due, and is delivered.
/// </remarks>
internal sealed class TimeoutsPart : WritePart
{
    private readonly IDoozer _doozer;
    private readonly Task<List<TimeoutPointer>> _pointers;
    private readonly Dictionary<string, bool>? _names;
    private readonly KnownTimeouts _known;
    private List<TimeoutPointer> _kept = [];
    private WriteDraft? _draft;

    /// <param name="doozer">The state's store.</param>
    /// <param name="pointers">The state's pointers, which are read while the other parts prepare.</param>
    /// <param name="names">The names to delete, and whether the write schedules each again. Null deletes all.</param>
    /// <param name="known">Receives the state's pointers after the write.</param>
    public TimeoutsPart(IDoozer doozer, Task<List<TimeoutPointer>> pointers, Dictionary<string, bool>? names, KnownTimeouts known)
    {
        _doozer = doozer;
        _pointers = pointers;
        _names = names;
        _known = known;

        // An earlier part can fail the write before this one is prepared.
        pointers.Abandon();
    }

    public override async ValueTask PrepareAsync(WriteDraft draft, CancellationToken cancellationToken)
    {
        var pointers = await _pointers.WaitAsync(cancellationToken).ConfigureAwait(false);
        var hashes = _names?.Keys.Select(TimeoutPointer.HashName).ToHashSet();
        var isDeleted = pointers.ToLookup(pointer => hashes?.Contains(pointer.NameHash) != false);
        foreach (var pointer in isDeleted[true])
        {
            draft.AddStreamWrite(new(WriteKind.Delete, pointer.Batch));
            draft.AddStreamWrite(new(WriteKind.Delete, pointer.Path));
        }

        _draft = draft;
        _kept = [.. isDeleted[false]];
        var added = _names?.Count(static name => name.Value) ?? 0;
        if (added > 0)
        {
            await MakeRoomAsync(draft, [.. _kept], added, cancellationToken).ConfigureAwait(false);
        }
    }

    public override void OnCommitted(Revision revision) =>
        _known.Pointers = [.. _kept, .. _draft!.ListAppended(revision).Select(TimeoutPointer.TryParse).OfType<TimeoutPointer>()];

    // The pointer of a delivered timeout stays until the next cleanup, and must not count.
    private async Task MakeRoomAsync(WriteDraft draft, List<TimeoutPointer> kept, int added, CancellationToken cancellationToken)
    {
        var count = kept.Count + added;
        if (count <= TimeoutPointer.MaxPerState)
        {
            return;
        }

        var batches = await Task.WhenAll(kept.Select(pointer => _doozer.StatAsync(pointer.Batch, default, cancellationToken)))
            .ConfigureAwait(false);
        foreach (var (pointer, _) in kept.Zip(batches).Where(static each => !each.Second.Exists))
        {
            draft.AddStreamWrite(new(WriteKind.Delete, pointer.Path));
            _kept.Remove(pointer);
            count--;
        }

        if (count > TimeoutPointer.MaxPerState)
        {
            throw new DoozerException(
                DoozerErrorCode.LimitExceeded,
                $"the state would have {count} named timeouts, and the limit is {TimeoutPointer.MaxPerState}; cancel some, or "
                    + "schedule only the earliest, and the next one in its handler");
        }
    }
}
