using Orleans.Doozer.Grains;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Runtime.Requests;

namespace Orleans.Doozer.Runtime.Watches;

/// <summary>The changes that a watch finds in a range of the history.</summary>
/// <param name="TooLate">Whether the range begins before the retained history.</param>
/// <param name="Events">The matching changes.</param>
/// <param name="Next">The revision to continue from.</param>
internal readonly record struct HistoryRange(bool TooLate, IReadOnlyList<DoozerEvent> Events, Revision Next)
{
    private const int PageEvents = 1024;
    private const int MaxBytes = 1 << 20;

    /// <summary>Reads a range of revisions, and stops early at the limit of events or bytes.</summary>
    public static async ValueTask<HistoryRange> ReadAsync(
        StateMachine machine, Revision from, Revision to, int limit, Func<DoozerEvent, bool> matches, TimeProvider time,
        CancellationToken cancellationToken)
    {
        using var work = new SlowWorkLimiter(time);
        var events = new List<DoozerEvent>();
        long bytes = 0;
        var next = from;
        while (next <= to)
        {
            var page = machine.History.Read(next, PageEvents);
            if (page.TooLate)
            {
                return new(events.Count == 0, events, next);
            }

            foreach (var change in page.Events)
            {
                if (work.ShouldYield)
                {
                    await work.YieldAsync(cancellationToken).ConfigureAwait(false);
                }

                // A range ends only between revisions, so all changes of one revision are returned together.
                if (change.Revision > to || (change.Revision > next && (events.Count >= limit || bytes > MaxBytes)))
                {
                    return new(false, events, change.Revision);
                }

                next = change.Revision;
                if (matches(change))
                {
                    events.Add(change);
                    bytes += change.Value.Length + (change.Previous?.Value.Length ?? 0);
                }
            }

            next = page.Next;
            if (events.Count >= limit)
            {
                break;
            }
        }

        return new(false, events, next);
    }

    /// <summary>Returns the status of a reply that was read starting at <paramref name="from"/>.</summary>
    public ReadStatus StatusOf(StateMachine machine, Revision from) =>
        TooLate ? StatusOf(machine, DoozerErrorCode.TooLate, TooLateDetail(machine, from)) : StatusOf(machine);

    /// <summary>Returns the error message for a revision that is no longer in the history.</summary>
    public static string TooLateDetail(StateMachine machine, Revision from) =>
        $"revision {from} is no longer in the history, which starts at revision {machine.History.Oldest}";

    /// <summary>Returns a reply's status, with the store's revision and position and an optional error.</summary>
    public static ReadStatus StatusOf(
        StateMachine? machine, DoozerErrorCode error = DoozerErrorCode.None, string? detail = null) =>
        new(error, detail, machine?.Current.Revision ?? default, machine?.Current.Position.Value ?? 0);
}
