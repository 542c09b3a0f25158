namespace Orleans.Doozer;

/// <summary>
/// Decides when to try spare grain keys. Orleans routes a key on its first use, and keeps that route until its silo fails, so
/// only an unused key can reach a node that has returned. Every try spends a key, which is why a search needs evidence that it
/// can succeed, and backs off. The range is used cyclically, and by then the keys of failed silos are free again.
/// </summary>
/// <param name="seed">Selects the first key. Clients that share Orleans' routes must not all try the same keys.</param>
/// <param name="time">Converts timestamps to durations.</param>
internal sealed class KeySearch(int seed, TimeProvider time)
{
    private const int KeysPerSearch = 4;

    // Some searches can never succeed: a storage silo serves all keys itself, and a routing silo uses only voters.
    private const int MaxDoublings = 10;

    // The target of a search while no channel responds.
    private const string AnyNode = "";
    private readonly Dictionary<string, int> _searches = new(StringComparer.Ordinal);
    private int _key = seed;
    private long _searchedAt;

    /// <summary>Returns the channel that a working candidate should replace, or null if that would gain nothing.</summary>
    public static ChannelState? FindReplaced(ChannelState[] direct, ChannelState candidate)
    {
        if (Array.Exists(direct, channel => channel.Kind == candidate.Kind && channel.Key == candidate.Key))
        {
            return null;
        }

        var isOnlyRoute = !Array.Exists(direct, channel => channel.Node == candidate.Node && !channel.IsUnresponsive);
        if (isOnlyRoute && Array.Find(direct, channel => channel.IsUnresponsive) is { } unresponsive)
        {
            return unresponsive;
        }

        var crowded = direct.MaxBy(CountAtNodeOf)!;
        return CountAtNodeOf(crowded) > CountAtNodeOf(candidate) + 1 ? crowded : null;

        int CountAtNodeOf(ChannelState channel) => direct.Count(other => other.Node == channel.Node);
    }

    /// <summary>Ends the backoff, because Orleans' routes have changed.</summary>
    public void Reset() => _searches.Clear();

    /// <summary>Determines whether a channel can be spared for a node that has none, and the backoff has passed.</summary>
    public bool IsDue(ChannelState[] direct, string node, long now) =>
        HasBackedOff(node, now) && direct.DistinctBy(channel => channel.Node).Count() < direct.Length;

    /// <summary>
    /// Returns new channels to probe if a node without a channel has just answered through its relay, or if no channel responds.
    /// In the second case, the client cannot learn in any other way which nodes are alive.
    /// </summary>
    public List<ChannelState> TakeCandidates(ChannelState[] direct, List<ChannelState> relays, int spareKeys, long now)
    {
        var alive = relays.FindAll(relay => !relay.IsUnresponsive);
        var targets = alive.ConvertAll(relay => relay.Node!);
        var isDue = alive.Exists(relay => relay.Probes.Running == ProbeDepth.None
            && time.GetElapsedTime(relay.Probes.StartedAt, now) < ProbePlanner.Period
            && IsDue(direct, relay.Node!, now));
        if (Array.TrueForAll(direct, channel => channel.IsUnresponsive))
        {
            targets.Add(AnyNode);
            isDue |= HasBackedOff(AnyNode, now);
        }

        foreach (var past in _searches.Keys.Except(targets).ToArray())
        {
            _searches.Remove(past);
        }

        List<ChannelState> candidates = [];
        if (!isDue)
        {
            return candidates;
        }

        _searchedAt = now;
        foreach (var target in targets)
        {
            _searches[target] = Math.Min(_searches.GetValueOrDefault(target) + 1, MaxDoublings);
        }

        for (var step = 0; step < spareKeys && candidates.Count < KeysPerSearch; step++)
        {
            _key = ((_key % spareKeys) + 1) % spareKeys;
            if (!Array.Exists(direct, channel => channel.Kind == ChannelKind.Spare && channel.Key == _key))
            {
                candidates.Add(new(ChannelKind.Spare, _key));
            }
        }

        return candidates;
    }

    private bool HasBackedOff(string target, long now) =>
        time.GetElapsedTime(_searchedAt, now) >= ProbePlanner.Gap * (1 << _searches.GetValueOrDefault(target));
}
