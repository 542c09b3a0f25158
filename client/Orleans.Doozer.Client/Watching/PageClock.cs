namespace Orleans.Doozer;

/// <summary>
/// Records when the node last pushed a page for one request. The request's timer reads it when it fires, so a page needs no timer
/// of its own.
/// </summary>
internal sealed class PageClock(TimeProvider time)
{
    private long _arrived;
    private volatile bool _hasNewPage;

    /// <summary>Gets whether a page has arrived since the last call to <see cref="TakeAge"/>.</summary>
    public bool HasNewPage => _hasNewPage;

    /// <summary>Records that a page has arrived.</summary>
    public void Record()
    {
        Volatile.Write(ref _arrived, time.GetTimestamp());
        _hasNewPage = true;
    }

    /// <summary>Returns the time since the last page arrived.</summary>
    public TimeSpan TakeAge()
    {
        _hasNewPage = false;
        return time.GetElapsedTime(Volatile.Read(ref _arrived));
    }
}
