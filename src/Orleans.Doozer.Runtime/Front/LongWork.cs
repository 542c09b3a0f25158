namespace Orleans.Doozer.Runtime.Front;

/// <summary>
/// Work that may take long because of what a client asked: a walk, a look through the history. It is done in short pieces. The first is free; for more, all take
/// turns, as many at once as half the processors. So the consensus finds a thread in time, whatever is asked and by how many.
/// </summary>
/// <remarks>Not safe for concurrent use. Dispose it as soon as the work is done, and never wait for a client in between.</remarks>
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

    /// <summary>Whether it is time to rest. To be asked after each small step.</summary>
    public bool IsRestDue => _time.GetElapsedTime(_begun) > Piece;

    /// <summary>Lets all others go first, and goes on when it is its turn.</summary>
    public async Task RestAsync(CancellationToken cancellationToken)
    {
        Dispose();

        // Whoever was in a grain's queue leaves it here.
        await Places.WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        _hasPlace = true;

        // A thread prefers what it has queued itself. Only this goes behind what the consensus waits for.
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
