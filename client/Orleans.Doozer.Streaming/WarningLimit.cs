using Microsoft.Extensions.Logging;

namespace Orleans.Doozer.Streaming;

/// <summary>Lets a message that repeats be a warning once a minute.</summary>
internal sealed class WarningLimit(TimeProvider time)
{
    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(1);

    private readonly Lock _lock = new();
    private long? _warnedAt;

    public LogLevel NextLevel()
    {
        lock (_lock)
        {
            if (_warnedAt is { } last && time.GetElapsedTime(last) < Interval)
            {
                return LogLevel.Debug;
            }

            _warnedAt = time.GetTimestamp();
            return LogLevel.Warning;
        }
    }
}
