namespace Orleans.Doozer;

/// <summary>Limits a kind of log message to one for each grain in an interval, and to a few grains.</summary>
internal sealed class GrainLogLimit(TimeSpan interval, TimeProvider time)
{
    private const int GrainsPerInterval = 20;

    private readonly Lock _lock = new();
    private readonly HashSet<GrainId> _logged = [];
    private long _since = time.GetTimestamp();

    /// <summary>Returns whether a message about a grain may be logged now, and counts it if so.</summary>
    public bool TryAdd(GrainId grain)
    {
        lock (_lock)
        {
            if (time.GetElapsedTime(_since) >= interval)
            {
                _since = time.GetTimestamp();
                _logged.Clear();
            }

            return _logged.Count < GrainsPerInterval && _logged.Add(grain);
        }
    }
}
