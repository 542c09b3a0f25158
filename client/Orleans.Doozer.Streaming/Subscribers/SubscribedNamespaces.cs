#pragma warning disable CA2007 // Every continuation must return to the agent's scheduler, which protects the state.

namespace Orleans.Doozer.Streaming;

/// <summary>
/// Tells one reader whether a namespace may have explicit subscriptions. If it has none, one read of the storage replaces a grain
/// call for each stream of a page, and those streams do not depend on the silos of their rendezvous grains.
/// </summary>
/// <remarks>
/// If the subscriptions are in the store of the events, a read at the page's revision finds all that existed when the page was
/// read, and needs no other node. A namespace's first read is still linearizable, because an earlier lookup may have found a
/// subscription that is newer than its page.
/// </remarks>
/// <param name="records">The storage of the subscriptions, or null if it is of another kind, and cannot be listed.</param>
/// <param name="store">The store of the events.</param>
internal sealed class SubscribedNamespaces(IDoozerGrainStorage? records, StreamStore store)
{
    private static readonly TimeSpan Retention = TimeSpan.FromSeconds(10);

    private readonly Dictionary<string, (Task<bool> Result, Revision? Revision)> _dueChecks = [];

    // An outdated "yes" only costs a grain call, but an outdated "no" would lose events.
    private readonly HashSet<string> _subscribed = [];
    private readonly HashSet<string> _lastFoundEmpty = [];
    private bool? _sharesStore;
    private long _clearedAt = store.Time.GetTimestamp();

    /// <summary>Returns false only if a read that is at least as recent as a page has found no record.</summary>
    /// <param name="stream">The stream.</param>
    /// <param name="revision">The revision of that page, or null for a linearizable read.</param>
    public Task<bool> MayHaveSubscriptionsAsync(StreamId stream, Revision? revision)
    {
        if (store.Time.GetElapsedTime(_clearedAt) > Retention)
        {
            _subscribed.Clear();
            _lastFoundEmpty.Clear();
            _sharesStore = null;
            _clearedAt = store.Time.GetTimestamp();
        }

        var space = stream.GetNamespace();
        if (records is null || string.IsNullOrEmpty(space) || _subscribed.Contains(space))
        {
            return Task.FromResult(true);
        }

        if (!_dueChecks.TryGetValue(space, out var check))
        {
            check = (CheckAsync(records, space), revision);
        }

        _dueChecks[space] = (check.Result, Later(check.Revision, revision));
        return check.Result;
    }

    private static Revision? Later(Revision? one, Revision? other) =>
        one is null || other is null ? null : Revision.Max(one.Value, other.Value);

    private async Task<bool> CheckAsync(IDoozerGrainStorage storage, string space)
    {
        // The other lookups of this turn share the read.
        await Task.Yield();
        _dueChecks.Remove(space, out var check);
        using var scope = UnsampledScope.Start();
        var read = DoozerRead.Linearizable;
        if (check.Revision is { } revision && _lastFoundEmpty.Contains(space))
        {
            read = DoozerRead.AtLeast(revision);
        }

        if (await storage.MayHaveStatesAsync($"{OrleansInternals.RendezvousGrain}/{store.Provider}/{space}/", read))
        {
            _subscribed.Add(space);
            return true;
        }

        _sharesStore ??= await storage.SharesStoreAsync(store.Client);
        if (_sharesStore == true)
        {
            _lastFoundEmpty.Add(space);
        }

        return false;
    }
}
