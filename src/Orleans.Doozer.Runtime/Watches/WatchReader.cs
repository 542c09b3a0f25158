using Orleans.Doozer.Grains;
using Orleans.Doozer.Runtime.Replication;

namespace Orleans.Doozer.Runtime.Watches;

/// <summary>
/// Serves a watch from the history, starting at the requested revision. The revision is the cursor and no state is kept between
/// replies, so any node can continue the watch without losing or duplicating an event.
/// </summary>
internal sealed class WatchReader(StoreHost host, TimeProvider time)
{
    private const int MaxEvents = 1000;

    public async Task<WatchReply> ReadAsync(WatchRequest request, CancellationToken cancellationToken)
    {
        if (!Glob.TryParse(request.Glob, out var glob))
        {
            return Reject(DoozerErrorCode.BadPath, $"invalid glob pattern: {request.Glob}");
        }

        if (host.Machine is null)
        {
            return Reject(DoozerErrorCode.Unavailable, host.UnavailableReason);
        }

        var from = Revision.Max(request.From, new(1));
        var subscriber = new Subscriber(from);
        Subscription? subscription = null;
        try
        {
            if (request.MaxWait > TimeSpan.Zero)
            {
                subscription = host.Directories.Subscribe(subscriber, glob, from);
            }
            else
            {
                // A request that does not wait only reads the history, so it needs no directory.
                subscriber.Rewind(from);
            }

            return await ReadAsync(subscriber, glob, request, cancellationToken);
        }
        catch (DoozerException exception)
        {
            return Reject(exception.Code, exception.Message);
        }
        finally
        {
            if (subscription is not null)
            {
                host.Directories.Unsubscribe(subscription);
            }
        }
    }

    private async Task<WatchReply> ReadAsync(
        Subscriber subscriber, Glob glob, WatchRequest request, CancellationToken cancellationToken)
    {
        var started = time.GetTimestamp();
        var limit = Math.Clamp(request.Limit, 1, MaxEvents);
        Func<DoozerEvent, bool> matches = change => glob.IsMatch(change.Path);
        for (var isLast = request.MaxWait <= TimeSpan.Zero; ;)
        {
            var (from, through, woken) = host.Directories.Take(subscriber);

            // A local variable for the state would keep it in memory while the watch waits, even after a snapshot replaced it.
            var page = await HistoryRange.ReadAsync(host.RequiredMachine, from, through, limit, matches, time, cancellationToken);
            if (isLast || page.TooLate || page.Events.Count > 0)
            {
                return new(page.StatusOf(host.RequiredMachine, from), [.. page.Events], page.Next);
            }

            // A linked token source would allocate five more objects per watch, and 100,000 watches may be waiting.
            var remaining = TimeSpan.FromTicks(Math.Max(0, (request.MaxWait - time.GetElapsedTime(started)).Ticks));
            await woken.WaitAsync(remaining, time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            cancellationToken.ThrowIfCancellationRequested();
            isLast = remaining == TimeSpan.Zero || !woken.IsCompleted;
        }
    }

    private WatchReply Reject(DoozerErrorCode error, string detail) =>
        new(HistoryRange.StatusOf(host.Machine, error, detail), [], default);
}
