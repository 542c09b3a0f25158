namespace Orleans.Doozer;

/// <summary>
/// Detects work that keeps failing. A report expires, because a process that has handed its work to another may never get the
/// chance to succeed.
/// </summary>
internal sealed class RepeatedFailures(TimeProvider time)
{
    private static readonly TimeSpan SeriesGap = TimeSpan.FromHours(1);
    private static readonly TimeSpan ReportTime = TimeSpan.FromMinutes(5);
    private volatile Series? _series;

    /// <summary>Records a failure. Only one thread at a time may call this method.</summary>
    public void Add(Exception exception)
    {
        var earlier = _series is { } series && time.GetElapsedTime(series.At) < SeriesGap ? series.Count : 0;
        _series = new(earlier + 1, time.GetTimestamp(), ExceptionText.Summarize(exception));
    }

    /// <summary>Describes a recent series of failures, or returns null if there is none.</summary>
    public string? Describe() => _series is { Count: > 1 } series && time.GetElapsedTime(series.At) < ReportTime
        ? $"failed {series.Count} times, most recently with {series.Error}"
        : null;

    private sealed record Series(int Count, long At, string Error);
}
