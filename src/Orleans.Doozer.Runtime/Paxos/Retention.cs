namespace Orleans.Doozer.Runtime.Paxos;

/// <summary>A reader's hold on the files of old values. It expires, because a client can stall or vanish in a backup.</summary>
internal sealed class Retention(TimeProvider time) : IDisposable
{
    private static readonly TimeSpan MaxIdleTime = TimeSpan.FromMinutes(10);

    private long _renewedAt = time.GetTimestamp();
    private volatile bool _isDisposed;

    public bool HasEnded => _isDisposed || time.GetElapsedTime(Volatile.Read(ref _renewedAt)) >= MaxIdleTime;

    public void Renew() => Volatile.Write(ref _renewedAt, time.GetTimestamp());

    public void Dispose() => _isDisposed = true;
}
