using System.Diagnostics.Metrics;

namespace Orleans.Doozer.Benchmarks.Features;

/// <summary>The resources that one process has used.</summary>
internal readonly record struct Usage(double CpuMs, long Bytes, long Requests)
{
    public static Usage operator +(Usage left, Usage right) =>
        new(left.CpuMs + right.CpuMs, left.Bytes + right.Bytes, left.Requests + right.Requests);

    public static Usage operator -(Usage left, Usage right) =>
        new(left.CpuMs - right.CpuMs, left.Bytes - right.Bytes, left.Requests - right.Requests);

    public static Usage OfThisProcess(long requests) =>
        new(Environment.CpuUsage.TotalTime.TotalMilliseconds, GC.GetTotalAllocatedBytes(precise: true), requests);
}

/// <summary>The cost of an operation. Each request is counted in only one of the two processes.</summary>
internal readonly record struct Cost(Usage Client, Usage Node)
{
    public static Cost operator -(Cost left, Cost right) => new(left.Client - right.Client, left.Node - right.Node);

    public Usage Total() => Client + Node;
}

/// <summary>Counts the requests that an instrument of this process records.</summary>
internal sealed class RequestCounter : IDisposable
{
    private readonly MeterListener _listener = new();
    private long _count;

    public RequestCounter(string instrumentName)
    {
        _listener.InstrumentPublished = (instrument, listener) =>
        {
            if (instrument.Name == instrumentName)
            {
                listener.EnableMeasurementEvents(instrument);
            }
        };

        // A counter reports a number of requests, and a histogram the duration of one.
        _listener.SetMeasurementEventCallback<long>((_, requests, _, _) => Interlocked.Add(ref _count, requests));
        _listener.SetMeasurementEventCallback<double>((_, _, _, _) => Interlocked.Increment(ref _count));
        _listener.Start();
    }

    public long Count => Interlocked.Read(ref _count);

    public void Dispose() => _listener.Dispose();
}
