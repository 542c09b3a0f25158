using System.Diagnostics;

namespace Orleans.Doozer;

/// <summary>The clock of a client's first connection, by which calls extend their deadlines.</summary>
internal sealed class ConnectionProgress
{
    private static readonly TimeSpan StallCheckInterval = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan StallTolerance = TimeSpan.FromMilliseconds(20);
    private int _step;
    private long _advancedAt;
    private long _stalledTicks;

    /// <summary>
    /// Gets when the first connection last completed a step. Call timeouts restart from then, because a slow start on a busy
    /// machine is not an outage.
    /// </summary>
    public long AdvancedAt => Volatile.Read(ref _advancedAt);

    /// <summary>Gets how long the process was starved of CPU before the first connection. Timeouts exclude this time.</summary>
    public TimeSpan StalledTime => new(Interlocked.Read(ref _stalledTicks));

    /// <summary>Records a step of the first connection. Each step counts only once, so no call can wait forever.</summary>
    public void Advance(ConnectionStep step, long now)
    {
        var before = Volatile.Read(ref _step);
        if (before < (int)step && Interlocked.CompareExchange(ref _step, (int)step, before) == before)
        {
            Volatile.Write(ref _advancedAt, now);
        }
    }

    /// <summary>Measures CPU starvation until the first connection, by how late a short delay completes.</summary>
    public async Task MeasureStallsAsync(Func<bool> isConnecting)
    {
        while (isConnecting())
        {
            var started = Stopwatch.GetTimestamp();
            await Task.Delay(StallCheckInterval).ConfigureAwait(false);
            var late = Stopwatch.GetElapsedTime(started) - StallCheckInterval;
            if (late > StallTolerance)
            {
                RecordStall(late);
            }
        }
    }

    /// <summary>Records a period in which this process did not run.</summary>
    public void RecordStall(TimeSpan time) => Interlocked.Add(ref _stalledTicks, time.Ticks);
}

/// <summary>The steps of a client's first connection.</summary>
internal enum ConnectionStep
{
    Begun,

    /// <summary>A node has identified its cluster.</summary>
    Found,

    /// <summary>The Orleans client's services have been created.</summary>
    Prepared,

    /// <summary>A gateway has answered.</summary>
    Reached,

    /// <summary>Calls can be made.</summary>
    Open,
}
