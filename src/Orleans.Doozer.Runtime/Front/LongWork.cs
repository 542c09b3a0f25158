namespace Orleans.Doozer.Runtime.Front;

/// <summary>
/// Divides potentially slow client requests, such as a walk or a history scan, into short time slices. The first slice runs
/// immediately. Later slices need a permit, and there are half as many permits as processors. Consensus therefore gets a thread
/// in time, regardless of the requests and the number of clients.
/// </summary>
/// <remarks>Not thread-safe. Dispose it as soon as the work is done, and never wait for a client before that.</remarks>
public sealed class LongWork : IDisposable
{
    private static readonly TimeSpan Piece = TimeSpan.FromMilliseconds(0.5);
    private static readonly SemaphoreSlim Places = new(Math.Max(1, Environment.ProcessorCount / 2));
    private readonly TimeProvider _time;
    private long _begun;
    private bool _hasPlace;

    /// <summary>Begins work that is timed by the system's clock.</summary>
    public LongWork()
        : this(TimeProvider.System)
    {
    }

    internal LongWork(TimeProvider time) => (_time, _begun) = (time, time.GetTimestamp());

    /// <summary>Gets whether the current time slice is used up. Check it after each small step.</summary>
    public bool IsRestDue => _time.GetElapsedTime(_begun) > Piece;

    /// <summary>Yields to other work, and waits for a permit for the next time slice.</summary>
    public async Task RestAsync(CancellationToken cancellationToken)
    {
        Dispose();

        // A caller that runs on a grain's scheduler leaves that scheduler here.
        await Places.WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        _hasPlace = true;

        // A pool thread prefers its local queue. Only Task.Yield queues this work behind pending consensus work.
        await Task.Yield();
        _begun = _time.GetTimestamp();
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        if (_hasPlace)
        {
            _hasPlace = false;
            Places.Release();
        }
    }
}
