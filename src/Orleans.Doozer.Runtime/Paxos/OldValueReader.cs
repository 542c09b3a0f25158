using Orleans.Doozer.KeyStore;

namespace Orleans.Doozer.Runtime.Paxos;

/// <summary>
/// Brings old values back into memory for a few seconds, before a request reads them. An empty cell would otherwise read its
/// file on the request's pool thread. If a value is unreadable, a load completes after the history has forgotten it.
/// </summary>
internal sealed class OldValueReader
{
    private static readonly TimeSpan KeepTime = TimeSpan.FromSeconds(4);

    private readonly OldValueMover _mover;
    private readonly ReplicaServices _services;

    // When each filled cell was last needed. Only the owner of the mover's turn uses it.
    private readonly Dictionary<ValueCell, long> _filled = [];

    // The pages of a walk read one state, and would each search the history again.
    private volatile LoadedState? _lastState;

    public OldValueReader(OldValueMover mover, ReplicaServices services)
    {
        _mover = mover;
        _services = services;
        mover.Passing += EmptyUnusedCells;
    }

    /// <summary>Loads the values of a past state at and below a path.</summary>
    /// <exception cref="DoozerUnavailableException">The disk is too slow.</exception>
    public async ValueTask LoadStateAsync(History history, StoreView view, string scope)
    {
        var movedThrough = _mover.MovedThrough;
        if (view.Revision >= movedThrough)
        {
            return;
        }

        if (!view.Stat(scope).IsDirectory)
        {
            if (NeededCells.OfFile(view, scope) is { IsEmpty: true } cell)
            {
                await LoadAsync([cell], long.MaxValue).ConfigureAwait(false);
            }

            return;
        }

        var state = new LoadedState(scope, view.Revision, movedThrough, _services.Time.GetTimestamp());
        if (_lastState is { } last && last with { Timestamp = state.Timestamp } == state
            && _services.Time.GetElapsedTime(last.Timestamp) < KeepTime / 2)
        {
            return;
        }

        await LoadAsync(NeededCells.OfState(history, view.Revision, movedThrough, scope), long.MaxValue).ConfigureAwait(false);
        _lastState = state with { Timestamp = _services.Time.GetTimestamp() };
    }

    /// <summary>Loads the values of the changes to selected paths in a range of revisions, up to about a size.</summary>
    /// <exception cref="DoozerUnavailableException">The disk is too slow.</exception>
    public Task LoadChangesAsync(History history, Revision from, int revisions, Func<string, bool> includes, long maxBytes) =>
        from > _mover.MovedThrough
            ? Task.CompletedTask
            : LoadAsync(NeededCells.OfChanges(history, from, revisions, includes), maxBytes);

    private async Task LoadAsync(IEnumerable<ValueCell> cells, long maxBytes)
    {
        using var timeout = new CancellationTokenSource(_services.Options.RequestTimeout, _services.Time);
        try
        {
            var load = _mover.RunAsync(() => TryFill(cells, maxBytes), timeout.Token);
            if (!await load.WaitAsync(timeout.Token).ConfigureAwait(false))
            {
                await _mover.Forgetting.WaitAsync(timeout.Token).ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException)
        {
            throw new DoozerUnavailableException(
                $"node {_services.Self} cannot read old values in time, because its disk is slow; use another node");
        }
    }

    private bool TryFill(IEnumerable<ValueCell> cells, long maxBytes)
    {
        var needed = new List<ValueCell>();
        var bytes = 0L;
        var isReadable = true;
        foreach (var cell in cells.TakeWhile(_ => bytes < maxBytes))
        {
            bytes += cell.Length;
            needed.Add(cell);
            if (!cell.TryFill())
            {
                isReadable = false;
                break;
            }
        }

        // The time counts from the end of the load, because a slow one would otherwise expire before its request continues.
        var now = _services.Time.GetTimestamp();
        needed.ForEach(cell => _filled[cell] = now);
        return isReadable;
    }

    private void EmptyUnusedCells()
    {
        foreach (var (cell, neededAt) in _filled)
        {
            if (_services.Time.GetElapsedTime(neededAt) >= KeepTime)
            {
                cell.Empty();
                _filled.Remove(cell);
            }
        }

        if (_filled.Count == 0)
        {
            _filled.TrimExcess();
        }
    }

    private sealed record LoadedState(string Scope, Revision Revision, Revision MovedThrough, long Timestamp);
}
