using Orleans.Doozer.Grains;
using Orleans.Doozer.Runtime.Access;
using Orleans.Doozer.Runtime.Requests;
using Orleans.Doozer.Viewer.Access;
using Orleans.Doozer.Viewer.Api;

namespace Orleans.Doozer.Viewer.Live;

/// <summary>
/// A page's position in the store's history. Events are not queued per page; they are read from the history when the page is
/// ready for more, so a slow page costs only this cursor. With an access token, it skips the changes of other files.
/// </summary>
internal sealed class HistoryCursor(ServingNode serving, PathSearch search, Principal? token, Revision next, TimeProvider time)
{
    private long _caughtUpAt = time.GetTimestamp();
    private long _progressSentAt = time.GetTimestamp();

    /// <summary>Gets the first revision that has not been sent to the page.</summary>
    public Revision Next { get; private set; } = next;

    /// <summary>Gets the first revision from which the cursor can read.</summary>
    public Revision Oldest => ChangeLog.CompleteFrom(serving.Store, search.Candidates.Scope);

    /// <summary>Gets the number of revisions by which the page lags.</summary>
    public long Behind => Math.Max(0, serving.Store.Current.Revision.Value - Next.Value + 1);

    /// <summary>Gets whether it is time to notify the page of its position again.</summary>
    public bool IsProgressDue => time.GetElapsedTime(_progressSentAt) > TimeSpan.FromSeconds(5);

    /// <summary>Returns the time since the page was last seen to be caught up. It is called at least once a second.</summary>
    public TimeSpan MeasureLag()
    {
        if (Behind == 0)
        {
            _caughtUpAt = time.GetTimestamp();
        }

        return time.GetElapsedTime(_caughtUpAt);
    }

    /// <summary>Returns the next matching changes without waiting, and advances past them.</summary>
    /// <exception cref="DoozerTooLateException">The changes have been compacted.</exception>
    public async Task<DoozerEvent[]> ReadAsync(int limit, CancellationToken cancellationToken)
    {
        if (Behind == 0)
        {
            return [];
        }

        var request = new WatchRequest(search.Candidates.Pattern, Next, TimeSpan.Zero, limit);
        var reply = await serving.Store.WatchAsync(request, cancellationToken);
        if (reply.Status.Error != DoozerErrorCode.None)
        {
            throw DoozerException.From(reply.Status.Error, reply.Status.Detail);
        }

        Next = reply.Next;
        MeasureLag();
        return Array.FindAll(reply.Events, change => search.Selects(change.Path) && token.Shows(change.Path));
    }

    /// <summary>Moves the cursor forward or backward.</summary>
    public void MoveTo(Revision revision) => Next = revision;

    /// <summary>Records that the page has been notified of its position.</summary>
    public void MarkProgressSent() => _progressSentAt = time.GetTimestamp();
}
