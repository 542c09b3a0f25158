using System.Collections.Concurrent;
using System.Diagnostics;
using HdrHistogram;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Bench;

/// <summary>Records the latencies and errors of one phase. It is thread-safe.</summary>
/// <param name="classifyError">Classifies the failures of another protocol; returns null for a failure it does not recognize.</param>
internal sealed class Recorder(Func<Exception, string?>? classifyError = null)
{
    private const long MaxMicroseconds = 120_000_000;
    private const int SignificantDigits = 3;
    private readonly LongConcurrentHistogram _histogram = new(1, MaxMicroseconds, SignificantDigits);
    private readonly ConcurrentDictionary<string, long> _errors = new(StringComparer.Ordinal);
    private long _count;

    /// <summary>The number of successful requests.</summary>
    public long Count => Interlocked.Read(ref _count);

    /// <summary>The number of failed requests, by kind.</summary>
    public IReadOnlyDictionary<string, long> Errors => _errors;

    /// <summary>The message of the last failure.</summary>
    public string? LastError { get; private set; }

    /// <summary>Records a successful request that started at the given timestamp.</summary>
    public void RecordSuccess(long since)
    {
        var microseconds = (long)Stopwatch.GetElapsedTime(since).TotalMicroseconds;
        _histogram.RecordValue(Math.Clamp(microseconds, 1, MaxMicroseconds));
        Interlocked.Increment(ref _count);
    }

    /// <summary>Records a failed request.</summary>
    public void RecordFailure(Exception exception)
    {
        _errors.AddOrUpdate(ErrorKindOf(exception), 1, static (_, count) => count + 1);
        LastError = exception.Message;
    }

    /// <summary>The latencies so far; all 0 if no request succeeded, because an empty histogram has no percentiles.</summary>
    public Latency Latency => Count == 0
        ? new Latency(0, 0, 0, 0)
        : new Latency(
            Milliseconds(_histogram.GetValueAtPercentile(50)),
            Milliseconds(_histogram.GetValueAtPercentile(99)),
            Milliseconds(_histogram.GetValueAtPercentile(99.9)),
            Milliseconds(_histogram.GetMaxValue()))
        { P90 = Milliseconds(_histogram.GetValueAtPercentile(90)) };

    private static double Milliseconds(long microseconds) => microseconds / 1000.0;

    private string ErrorKindOf(Exception exception) => exception is ServerErrorException error
        ? ServerError.Name(error.Code)
        : classifyError?.Invoke(exception) ?? exception.GetType().Name;
}

/// <summary>Percentiles in milliseconds.</summary>
internal sealed record Latency(double P50, double P99, double P999, double Max)
{
    public double P90 { get; init; }
}
