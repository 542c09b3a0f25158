namespace Orleans.Doozer.KeyStore;

/// <summary>
/// The requests that a peer has not answered, although it has answered a later one. Each may be lost, may wait for the peer's
/// disk, or may be queued on a second connection that has stalled. It counts until it is answered, a connection closes, or the
/// <see cref="StallDetector"/> has had time to close one.
/// </summary>
internal sealed class OvertakenRequests
{
    private readonly SortedDictionary<long, (int Weight, long SinceMs)> _bySequence = [];
    private long _weight;

    public void Add(long sequence, int weight, long nowMs)
    {
        _bySequence.Add(sequence, (weight, nowMs));
        _weight += weight;
    }

    public void Remove(long sequence)
    {
        if (_weight > 0 && _bySequence.Remove(sequence, out var request))
        {
            _weight -= request.Weight;
        }
    }

    public void Clear()
    {
        _bySequence.Clear();
        _weight = 0;
    }

    /// <summary>Determines whether the requests that still count have reached a positive limit.</summary>
    public bool HaveReached(long limit, long nowMs)
    {
        while (_weight >= limit)
        {
            var oldest = _bySequence.First();
            if (nowMs - oldest.Value.SinceMs < StallDetector.TimeoutMs)
            {
                return true;
            }

            Remove(oldest.Key);
        }

        return false;
    }
}
