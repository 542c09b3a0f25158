namespace Orleans.Doozer.Runtime.Diagnostics;

/// <summary>Tracks when this node first observed each unreachable node and the cluster's current health status.</summary>
internal sealed class Absences(TimeProvider time)
{
    private readonly Lock _lock = new();
    private readonly Dictionary<string, Absence> _away = new(StringComparer.Ordinal);
    private string? _standing;
    private long? _since;
    private bool _hasLooked;

    /// <summary>Gets whether any node was unreachable in the latest observation.</summary>
    public bool Any
    {
        get
        {
            lock (_lock)
            {
                return _away.Count > 0;
            }
        }
    }

    /// <summary>Records an observation of all nodes.</summary>
    /// <param name="away">The nodes that did not answer.</param>
    /// <param name="standing">The cluster's health status.</param>
    /// <returns>
    /// The unreachable nodes, and when the health status last changed, or null if it has not changed since the first observation.
    /// </returns>
    public (IReadOnlyDictionary<string, Absence> Unreachable, long? Since) Look(
        IReadOnlyCollection<string> away, string standing)
    {
        lock (_lock)
        {
            var now = time.GetUtcNow().ToUnixTimeMilliseconds();
            foreach (var back in _away.Keys.Except(away).ToList())
            {
                _away.Remove(back);
            }

            foreach (var node in away)
            {
                _away.TryAdd(node, new(now, IsLonger: !_hasLooked));
            }

            if (standing != _standing)
            {
                (_standing, _since) = (standing, _hasLooked ? now : null);
            }

            _hasLooked = true;
            return (new Dictionary<string, Absence>(_away), _since);
        }
    }
}

/// <summary>Describes how long a node has been unreachable.</summary>
/// <param name="Since">When it was first observed to be unreachable, in Unix milliseconds.</param>
/// <param name="IsLonger">Whether that was the first observation, so that the outage may have begun earlier.</param>
internal readonly record struct Absence(long Since, bool IsLonger);
