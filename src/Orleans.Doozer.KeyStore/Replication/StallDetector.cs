using System.ComponentModel;

namespace Orleans.Doozer.KeyStore;

/// <summary>
/// Decides when to close a connection that keeps sending but receives nothing. Orleans buffers without limit, and with a second
/// connection to the same silo, its own probes still succeed. One thread may report sends while another reports receipts.
/// </summary>
/// <param name="minBytes">How much must be unanswered. A few responses and one-way messages get no answer either.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class StallDetector(long minBytes)
{
    /// <summary>How long a connection may send without receiving. Only seconds in which it sends count.</summary>
    public const long TimeoutMs = 15_000;

    private const long StepMs = 1_000;
    private volatile bool _hasReceived = true;
    private long _bytes;
    private long _silentMs;
    private long _stepStartMs;

    /// <summary>Gets how long the connection had sent without receiving at its last send, in steps of one second.</summary>
    public long SilentMs => _silentMs;

    /// <summary>Records that bytes arrived.</summary>
    public void OnReceived() => _hasReceived = true;

    /// <summary>Records that bytes were sent, and returns whether the connection has stalled.</summary>
    public bool OnSent(long bytes, long nowMs)
    {
        if (_hasReceived)
        {
            _hasReceived = false;
            _bytes = 0;
            _silentMs = 0;
            _stepStartMs = nowMs;
        }

        // An idle connection and a pause of this process must not look like a stall.
        if (nowMs - _stepStartMs >= StepMs)
        {
            _silentMs += StepMs;
            _stepStartMs = nowMs;
        }

        _bytes += bytes;
        return _silentMs >= TimeoutMs && _bytes >= minBytes;
    }
}
