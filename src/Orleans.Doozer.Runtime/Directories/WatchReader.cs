using Orleans.Doozer.Grains;
using Orleans.Doozer.Runtime.Paxos;

namespace Orleans.Doozer.Runtime.Directories;

/// <summary>
/// Serves one long poll. It resumes from the history at the requested revision, and then waits for its directory. No state is
/// kept between replies, so any node can continue the watch without losing or duplicating an event.
/// </summary>
internal sealed class WatchReader(ReplicaHost host, DirectoryTree tree, TimeProvider time)
{
    private const int MaxEvents = 1000;

    public Task<WatchReply> ReadAsync(WatchRequest request, CancellationToken cancellationToken) =>
        ReadAsync(default, request, cancellationToken);

    public Task<WatchReply> ReadAsync(WatchOwner owner, WatchRequest request, CancellationToken cancellationToken) =>
        ReadAsync(owner, request, last: null, cancellationToken);

    /// <summary>Serves a poll. One that does not wait ends at <paramref name="last"/>, or else at the newest revision.</summary>
    public async Task<WatchReply> ReadAsync(
        WatchOwner owner, WatchRequest request, Revision? last, CancellationToken cancellationToken)
    {
        if (!Glob.TryParse(request.Glob, out var glob))
        {
            return Reject(DoozerErrorCode.BadPath, $"invalid glob pattern: {request.Glob}");
        }

        await host.WaitUntilLoadedAsync(cancellationToken);
        if (host.Machine is null)
        {
            return Reject(DoozerErrorCode.Unavailable, host.UnavailableReason);
        }

        var poll = new Poll(glob, Math.Clamp(request.Limit, 1, MaxEvents), request.IncludesPurged);
        var from = Revision.Max(request.From, new(1));
        try
        {
            if (request.MaxWait > TimeSpan.Zero)
            {
                return await WaitAsync(owner, poll, from, request.MaxWait, cancellationToken);
            }

            var reply = await ScanAsync(poll, from, last ?? host.RequiredMachine.History.Head, null, cancellationToken);
            return last is null ? WithholdPurges(poll, reply) : reply;
        }
        catch (DoozerException exception)
        {
            return Reject(exception.Code, exception.Message);
        }
    }

    /// <summary>
    /// Refuses the poll with which a view of release 5356f0d8 asks for the purged paths. That view would find none of its states
    /// among the hashes, and keep their rows. After this error, it loads again.
    /// </summary>
    private WatchReply WithholdPurges(Poll poll, WatchReply reply)
    {
        if (poll is not { Glob.Pattern: ControlPaths.PurgedVersions, IncludesPurged: false }
            || reply.Events is not [var first, ..])
        {
            return reply;
        }

        var detail = $"the purged paths cannot be read; 'doozer log {ControlPaths.PurgedVersions}' lists the purges";
        return Reject(DoozerErrorCode.TooLate, detail) with { Next = first.Revision };
    }

    private async Task<WatchReply> WaitAsync(
        WatchOwner owner, Poll poll, Revision from, TimeSpan wait, CancellationToken cancellationToken)
    {
        var started = time.GetTimestamp();
        var subscriber = tree.CreateSubscriber(from);
        subscriber.Owner = owner;
        var subscription = tree.Subscribe(subscriber, poll.Glob, from);
        try
        {
            for (var isLast = false; ;)
            {
                var delivery = tree.Take(subscriber, poll.Limit);
                var remaining = TimeSpan.FromTicks(Math.Max(0, (wait - time.GetElapsedTime(started)).Ticks));
                if (delivery.HistoryFrom is { } first)
                {
                    var scanned = await ScanAsync(poll, first, new(delivery.Next.Value - 1), remaining, cancellationToken);
                    if (isLast || scanned.Next < delivery.Next || scanned.Events.Length > 0)
                    {
                        return scanned;
                    }

                    continue;
                }

                // A local variable for the state would keep it in memory while the watch waits, even after a snapshot replaced
                // it.
                var status = HistoryRange.StatusOf(await host.GetMachineAsync(cancellationToken));
                if (isLast || delivery.Events.Length > 0)
                {
                    return new(status, delivery.Events, delivery.Next);
                }

                // A linked token source would allocate five more objects per watch, and 100,000 watches may be waiting.
                var woken = delivery.Woken;
                await woken.WaitAsync(remaining, time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                cancellationToken.ThrowIfCancellationRequested();
                isLast = remaining == TimeSpan.Zero || !woken.IsCompleted;
            }
        }
        finally
        {
            tree.Unsubscribe(subscription);
            subscriber.Close();
        }
    }

    /// <summary>
    /// Reads a range of the history. After <paramref name="wait"/>, the reply reports how far the scan has come.
    /// </summary>
    private async Task<WatchReply> ScanAsync(
        Poll poll, Revision from, Revision through, TimeSpan? wait, CancellationToken cancellationToken)
    {
        using var deadline = new CancellationTokenSource(wait ?? Timeout.InfiniteTimeSpan, time);
        using var canceled = cancellationToken.UnsafeRegister(
            static source => ((CancellationTokenSource)source!).Cancel(), deadline);
        var machine = await host.GetMachineAsync(cancellationToken);
        var range = await HistoryRange.ReadAsync(
            machine, from, through, poll.Limit, path => poll.Glob.IsMatch(path), time, deadline.Token, host.OldValues,
            poll.IncludesPurged);
        cancellationToken.ThrowIfCancellationRequested();
        return new(range.StatusOf(machine, from), [.. range.Events], range.Next);
    }

    private WatchReply Reject(DoozerErrorCode error, string detail) =>
        new(HistoryRange.StatusOf(host.Machine, error, detail), [], default);

    private readonly record struct Poll(Glob Glob, int Limit, bool IncludesPurged);
}
