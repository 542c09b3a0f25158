using System.ComponentModel;

namespace Orleans.Doozer.Runtime.Requests;

/// <summary>
/// Divides potentially slow client requests, such as a walk or a history scan, into short time slices. The first slice runs
/// immediately. Later slices need a permit, and there are half as many permits as processors. Consensus therefore gets a thread
/// in time, regardless of the requests and the number of clients.
/// </summary>
/// <remarks>Not thread-safe. Dispose it as soon as the work is done, and never wait for a client before that.</remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class SlowWorkLimiter : IDisposable
{
    private static readonly TimeSpan TimeSlice = TimeSpan.FromMilliseconds(0.5);
    private static readonly SemaphoreSlim Permits = new(Math.Max(1, Environment.ProcessorCount / 2));
    private readonly TimeProvider _time;
    private long _sliceStart;
    private bool _hasPermit;

    /// <summary>Begins work that is timed by the system's clock.</summary>
    public SlowWorkLimiter()
        : this(TimeProvider.System)
    {
    }

    internal SlowWorkLimiter(TimeProvider time) => (_time, _sliceStart) = (time, time.GetTimestamp());

    /// <summary>Gets whether the current time slice is used up. Check it after each small step.</summary>
    public bool ShouldYield => _time.GetElapsedTime(_sliceStart) > TimeSlice;

    /// <summary>Yields to other work, and waits for a permit for the next time slice.</summary>
    public async Task YieldAsync(CancellationToken cancellationToken)
    {
        Dispose();

        // A caller that runs on a grain's scheduler leaves that scheduler here.
        await Permits.WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        _hasPermit = true;

        // A pool thread prefers its local queue. Only Task.Yield queues this work behind pending consensus work.
        await Task.Yield();
        _sliceStart = _time.GetTimestamp();
    }

    /// <summary>Yields like <see cref="YieldAsync"/>, but returns false if the deadline is canceled first.</summary>
    internal async Task<bool> TryYieldAsync(CancellationToken deadline)
    {
        var yielded = YieldAsync(deadline);
        await yielded.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return yielded.IsCompletedSuccessfully;
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        if (_hasPermit)
        {
            _hasPermit = false;
            Permits.Release();
        }
    }
}
