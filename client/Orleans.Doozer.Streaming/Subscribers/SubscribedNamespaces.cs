#pragma warning disable CA2007 // Every continuation must return to the agent's scheduler, which protects the state.

namespace Orleans.Doozer.Streaming;

/// <summary>
/// Tells one reader whether a namespace may have explicit subscriptions. If it has none, one read of the storage replaces a grain
/// call for each stream of a page, and those streams do not depend on the silos of their rendezvous grains.
/// </summary>
/// <param name="records">The storage of the subscriptions, or null if it is of another kind, and cannot be listed.</param>
/// <param name="provider">The provider's name.</param>
/// <param name="time">The clock.</param>
internal sealed class SubscribedNamespaces(IDoozerGrainStorage? records, string provider, TimeProvider time)
{
    private static readonly TimeSpan Retention = TimeSpan.FromSeconds(10);

    private readonly Dictionary<string, Task<bool>> _dueChecks = [];

    // An outdated "yes" only costs a grain call, but an outdated "no" would lose events.
    private readonly HashSet<string> _subscribed = [];
    private long _clearedAt = time.GetTimestamp();

    /// <summary>Returns false only if a read that began after this call has found no record.</summary>
    public Task<bool> MayHaveSubscriptionsAsync(StreamId stream)
    {
        if (time.GetElapsedTime(_clearedAt) > Retention)
        {
            _subscribed.Clear();
            _clearedAt = time.GetTimestamp();
        }

        var space = stream.GetNamespace();
        if (records is null || string.IsNullOrEmpty(space) || _subscribed.Contains(space))
        {
            return Task.FromResult(true);
        }

        if (!_dueChecks.TryGetValue(space, out var check))
        {
            check = CheckAsync(records, space);
            _dueChecks.Add(space, check);
        }

        return check;
    }

    private async Task<bool> CheckAsync(IDoozerGrainStorage storage, string space)
    {
        // The other lookups of this turn share the read.
        await Task.Yield();
        _dueChecks.Remove(space);
        using var scope = UnsampledScope.Start();
        if (!await storage.MayHaveStatesAsync($"{OrleansInternals.RendezvousGrain}/{provider}/{space}/"))
        {
            return false;
        }

        _subscribed.Add(space);
        return true;
    }
}
