namespace Orleans.Doozer.Streaming;

/// <summary>
/// Detects two subscriptions of one activation that apply an event to one state under the same name. The mark would make the
/// second change look like a repetition. The mark cannot name its subscription, because a grain that subscribes again would then
/// apply the event twice.
/// </summary>
internal sealed class EventClaims
{
    // The subscriptions of a stream get each batch at about the same time.
    private const int MaxClaims = 16;

    private readonly List<Claim> _claims = [];

    // A subscription that fails falls behind, so its conflict must outlast the claim.
    private readonly Dictionary<(Guid Subscription, string? Name), Guid> _rivals = [];

    /// <summary>Claims an event, or returns the subscription with which this one is in conflict.</summary>
    public Guid? FindRival(Guid subscription, string? name, long sequenceNumber, int index)
    {
        if (_rivals.TryGetValue((subscription, name), out var rival))
        {
            return rival;
        }

        var claims = _claims.FindAll(each => each.SequenceNumber == sequenceNumber && each.Name == name);
        if (claims.Find(each => each.Subscription != subscription && each.Indexes.Contains(index)) is { } other)
        {
            _rivals.Add((subscription, name), other.Subscription);
            return other.Subscription;
        }

        var own = claims.Find(each => each.Subscription == subscription) ?? Add(new(subscription, name, sequenceNumber));
        own.Indexes.Add(index);
        return null;
    }

    /// <summary>Forgets a subscription that has ended, so that its successor is no second handler.</summary>
    public void Release(Guid subscription)
    {
        _claims.RemoveAll(each => each.Subscription == subscription);
        foreach (var (key, rival) in _rivals)
        {
            if (rival == subscription)
            {
                _rivals.Remove(key);
            }
        }
    }

    private Claim Add(Claim claim)
    {
        if (_claims.Count == MaxClaims)
        {
            _claims.RemoveAt(0);
        }

        _claims.Add(claim);
        return claim;
    }

    private sealed record Claim(Guid Subscription, string? Name, long SequenceNumber)
    {
        public HashSet<int> Indexes { get; } = [];
    }
}
