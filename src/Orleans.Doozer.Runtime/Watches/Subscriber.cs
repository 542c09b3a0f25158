using Orleans.Doozer.KeyStore;

namespace Orleans.Doozer.Runtime.Watches;

/// <summary>
/// The cursor of one watch or watch stream. Directories report where its first match is, and the watch reads the events from the
/// history at its own pace, so nothing is buffered for a slow one.
/// </summary>
/// <param name="next">The first revision of interest.</param>
internal sealed class Subscriber(Revision next)
{
    private readonly Lock _lock = new();
    private Revision _next = next;
    private Revision? _firstMatch;
    private TaskCompletionSource? _woken;

    /// <summary>Reports that a range of revisions may contain a match. Revisions that were already read are ignored.</summary>
    public void Notify(Revision from, Revision through)
    {
        lock (_lock)
        {
            if (through >= _next)
            {
                Mark(Revision.Max(from, _next));
            }
        }
    }

    /// <summary>Makes the watch read from a revision on, even if it has passed that revision.</summary>
    public void Rewind(Revision from)
    {
        lock (_lock)
        {
            Mark(from);
        }
    }

    /// <summary>Wakes the watch without reporting a match.</summary>
    public void Wake()
    {
        lock (_lock)
        {
            Signal();
        }
    }

    /// <summary>
    /// Returns the range that the watch must read, and moves the cursor past it. Only revisions that every directory has covered
    /// without a match are skipped, so a directory that is slow or unreachable never causes a lost event.
    /// </summary>
    public UnreadRange Take(CoverageWatermark coverage, Func<History?> history)
    {
        lock (_lock)
        {
            // Both are read under the lock, so no match or wake-up can fall between these reads and the new signal.
            var uncovered = Revision.Max(_next, coverage.Covered.Next);
            if (history()?.Head is not { } head)
            {
                return new(_next, default, Task.CompletedTask);
            }

            var from = _firstMatch is { } match && match < uncovered ? match : uncovered;
            (_next, _firstMatch) = (Revision.Max(_next, head.Next), null);
            _woken ??= new(TaskCreationOptions.RunContinuationsAsynchronously);
            return new(from, head, _woken.Task);
        }
    }

    private void Mark(Revision revision)
    {
        _firstMatch = _firstMatch is { } first && first < revision ? first : revision;
        Signal();
    }

    private void Signal()
    {
        _woken?.SetResult();
        _woken = null;
    }
}

/// <summary>The revisions that a watch must read from the history.</summary>
/// <param name="From">The first revision. The range is empty if it is after <paramref name="Through"/>.</param>
/// <param name="Through">The last revision.</param>
/// <param name="Woken">Completes when there may be more to read.</param>
internal readonly record struct UnreadRange(Revision From, Revision Through, Task Woken);
