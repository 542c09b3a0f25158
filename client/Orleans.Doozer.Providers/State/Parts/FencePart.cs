namespace Orleans.Doozer;

/// <summary>Checks the values of a state's unique keys, and writes the fence of each value that it takes or gives up.</summary>
/// <param name="doozer">The store.</param>
/// <param name="etag">Has the state, and the revision that the write replaces.</param>
/// <param name="holder">Has the caller's ETag.</param>
/// <param name="values">The keys and their values.</param>
internal sealed class FencePart(IDoozer doozer, EtagPart etag, object holder, List<(UniqueKey Key, string? Value)> values)
    : WritePart
{
    // Each repetition follows another grain's successful write of the same fence.
    private const int MaxChecks = 100;

    private readonly List<DoozerCompare> _fences = [];
    private int _conflicts;

    /// <summary>Gets whether a value was taken, or could not be checked.</summary>
    public bool HasRefused { get; private set; }

    public override async ValueTask PrepareAsync(WriteDraft draft, CancellationToken cancellationToken)
    {
        _fences.Clear();
        try
        {
            foreach (var (key, value) in values)
            {
                if (value is null || !key.MayTake(holder, etag.Expected, value))
                {
                    continue;
                }

                var table = await key.CatchUpAsync(cancellationToken).ConfigureAwait(false);
                if (key.Decide(table, etag.State, etag.Expected, value) is { } fence)
                {
                    _fences.Add(fence);
                }
            }
        }
        catch
        {
            HasRefused = true;
            throw;
        }

        _fences.ForEach(draft.Require);
        for (var index = _fences.Count - 1; index >= 0; index--)
        {
            draft.AddStorageWrite(new(WriteKind.Set, _fences[index].Path));
        }

        // One fence is enough to show a rollback that the write has changed a key.
        if (_fences.Count == 0 && FindReleasedFence() is { } released)
        {
            draft.AddStorageWrite(new(WriteKind.Set, released));
        }
    }

    public override async ValueTask<bool> RecoverFromConflictAsync(CancellationToken cancellationToken)
    {
        if (!await _fences.ToAsyncEnumerable().AnyAsync(HasMovedAsync, cancellationToken).ConfigureAwait(false))
        {
            return false;
        }

        _conflicts++;
        if (_conflicts == MaxChecks)
        {
            HasRefused = true;
            throw new DoozerUnavailableException(
                $"the {etag.State} was not written, because other grains took unique keys during each of {MaxChecks} checks; try "
                + "again later");
        }

        return true;
    }

    public override void OnCommitted(Revision revision)
    {
        foreach (var (key, value) in values)
        {
            key.Remember(holder, revision, value);
        }
    }

    private string? FindReleasedFence()
    {
        foreach (var (key, value) in values)
        {
            if (etag.ReplacesState && key.FindReleasedFence(holder, etag.State, etag.Expected, value) is { } fence)
            {
                return fence;
            }
        }

        return null;
    }

    private async ValueTask<bool> HasMovedAsync(DoozerCompare fence, CancellationToken cancellationToken) =>
        (await doozer.StatAsync(fence.Path, default, cancellationToken).ConfigureAwait(false)).Revision > fence.Revision;
}
