namespace Orleans.Doozer.TestingHost;

/// <summary>Measures the time in which this process has run. A pause, such as a breakpoint, counts as at most a second.</summary>
/// <remarks>A timer takes the samples, because a slow poll of the caller could not be told from a pause.</remarks>
internal sealed class RunningTime : IDisposable
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan MaxStep = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private readonly TimeProvider _time;
    private readonly ITimer _timer;
    private long _sampledAt;
    private TimeSpan _elapsed;

    public RunningTime(TimeProvider time)
    {
        _time = time;
        _sampledAt = time.GetTimestamp();
        _timer = time.CreateTimer(_ => Sample(), null, Interval, Interval);
    }

    /// <summary>Returns the running time since this object was created.</summary>
    public TimeSpan Sample()
    {
        lock (_lock)
        {
            var now = _time.GetTimestamp();
            var step = _time.GetElapsedTime(_sampledAt, now);
            _sampledAt = now;
            _elapsed += step < MaxStep ? step : MaxStep;
            return _elapsed;
        }
    }

    public void Dispose() => _timer.Dispose();
}
