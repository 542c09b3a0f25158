namespace Orleans.Doozer.Runtime.Diagnostics;

/// <summary>Since when nodes have not answered, and since when the cluster stands as it does, as far as this node has looked.</summary>
internal sealed class Absences(TimeProvider time)
{
    private readonly Lock _lock = new();
    private readonly Dictionary<string, Absence> _away = new(StringComparer.Ordinal);
    private string? _standing;
    private long? _since;
    private bool _hasLooked;

    /// <summary>Whether somebody was away when it last looked.</summary>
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

    /// <summary>Takes a look at all nodes.</summary>
    /// <param name="away">Those that did not answer.</param>
    /// <param name="standing">How the cluster stands.</param>
    /// <returns>Those that are away, and when the standing began; null when it was so at the first look.</returns>
    public (IReadOnlyDictionary<string, Absence> Away, long? Since) Look(IReadOnlyCollection<string> away, string standing)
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

/// <summary>That a node is away.</summary>
/// <param name="Since">When that was first seen.</param>
/// <param name="IsLonger">It was so at the first look: it may have been before.</param>
internal readonly record struct Absence(long Since, bool IsLonger);
