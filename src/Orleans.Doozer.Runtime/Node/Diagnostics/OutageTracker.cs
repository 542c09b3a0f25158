namespace Orleans.Doozer.Runtime.Diagnostics;

/// <summary>Tracks when this node first observed each unreachable node and the cluster's current health status.</summary>
internal sealed class OutageTracker(TimeProvider time)
{
    private readonly Lock _lock = new();
    private readonly Dictionary<string, NodeOutage> _unreachable = new(StringComparer.Ordinal);
    private string? _health;
    private long? _since;
    private bool _hasObserved;

    /// <summary>Gets whether any node was unreachable in the latest observation.</summary>
    public bool Any
    {
        get
        {
            lock (_lock)
            {
                return _unreachable.Count > 0;
            }
        }
    }

    /// <summary>Records an observation of all nodes.</summary>
    /// <param name="unreachable">The nodes that did not answer.</param>
    /// <param name="health">The cluster's health status.</param>
    /// <returns>
    /// The unreachable nodes, and when the health status last changed, or null if it has not changed since the first observation.
    /// </returns>
    public (IReadOnlyDictionary<string, NodeOutage> Unreachable, long? Since) Observe(
        IReadOnlyCollection<string> unreachable, string health)
    {
        lock (_lock)
        {
            var now = time.GetUtcNow().ToUnixTimeMilliseconds();
            foreach (var recovered in _unreachable.Keys.Except(unreachable).ToList())
            {
                _unreachable.Remove(recovered);
            }

            foreach (var node in unreachable)
            {
                _unreachable.TryAdd(node, new(now, MayBeOlder: !_hasObserved));
            }

            if (health != _health)
            {
                (_health, _since) = (health, _hasObserved ? now : null);
            }

            _hasObserved = true;
            return (new Dictionary<string, NodeOutage>(_unreachable), _since);
        }
    }
}

/// <summary>Describes how long a node has been unreachable.</summary>
/// <param name="Since">When it was first observed to be unreachable, in Unix milliseconds.</param>
/// <param name="MayBeOlder">Whether that was the first observation, so that the outage may have begun earlier.</param>
internal readonly record struct NodeOutage(long Since, bool MayBeOlder);
