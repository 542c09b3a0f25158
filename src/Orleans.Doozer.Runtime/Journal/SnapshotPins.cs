namespace Orleans.Doozer.Runtime.Journal;

/// <summary>Counts the readers of each snapshot, so that a replaced one is kept until they finish. It is thread-safe.</summary>
internal sealed class SnapshotPins
{
    private readonly Lock _gate = new();
    private readonly Dictionary<(string Store, long Generation), int> _readers = [];
    private readonly Dictionary<string, long> _retired = new(StringComparer.Ordinal);

    /// <summary>Protects a snapshot from removal, or returns false if its removal has begun.</summary>
    public bool TryPin(string store, long generation)
    {
        lock (_gate)
        {
            if (_retired.TryGetValue(store, out var retired) && generation <= retired)
            {
                return false;
            }

            _readers[(store, generation)] = _readers.GetValueOrDefault((store, generation)) + 1;
            return true;
        }
    }

    public void Unpin(string store, long generation)
    {
        lock (_gate)
        {
            if (--_readers[(store, generation)] == 0)
            {
                _readers.Remove((store, generation));
            }
        }
    }

    /// <summary>Determines whether a snapshot has no readers and may be removed.</summary>
    public bool IsFree(string store, long generation)
    {
        lock (_gate)
        {
            return !_readers.ContainsKey((store, generation));
        }
    }

    /// <summary>Marks a snapshot for removal unless it has readers. Afterwards, it and older ones cannot be pinned.</summary>
    public bool TryRetire(string store, long generation)
    {
        lock (_gate)
        {
            if (_readers.ContainsKey((store, generation)))
            {
                return false;
            }

            _retired[store] = Math.Max(generation, _retired.GetValueOrDefault(store));
            return true;
        }
    }
}
