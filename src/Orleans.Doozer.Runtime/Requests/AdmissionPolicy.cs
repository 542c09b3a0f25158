using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Operations.Console;
using Orleans.Doozer.Operations.Health;
using Orleans.Doozer.Runtime.Access;

namespace Orleans.Doozer.Runtime.Requests;

/// <summary>Why an access token's quota has no room for a write.</summary>
internal sealed record QuotaRefusal(string Problem, string Remedy);

/// <summary>
/// Decides what a nearly full store or quota admits, from a write's <see cref="Ceiling"/>. It performs no I/O. The leader applies
/// the same table to its memory and its disk, in <see cref="CapacityShare.RoomFor"/>, because only it knows the pending writes.
/// </summary>
internal static class AdmissionPolicy
{
    private const string StreamRemedy =
        "repair the subscribers, and retry or discard failed events ('doozer streams' lists the contents of "
        + OrleansFiles.Streams + ")";

    private const string DelayRemedy = "wait until some are due, or discard some ('doozer streams' lists them)";

    /// <summary>Returns why a store refuses a write whose ceiling lies below its limits, or null if it does not.</summary>
    public static string? CheckCeiling(StoreView view, DoozerTransaction transaction, Ceiling ceiling, StoreUsage usage)
    {
        if (usage.FindReached(ceiling) is not { } capacity)
        {
            return null;
        }

        if (!ceiling.IsForStreams)
        {
            return $"the store is too full to mark state as cleared: {capacity.Description}; delete the file instead";
        }

        if (!EnlargesStreams(view, transaction))
        {
            return null;
        }

        if (capacity.HasReachedByDelays(ceiling))
        {
            return $"the store has no room for more scheduled events: they take "
                + $"{ByteSize.Format(capacity.Streams.DelayedBytes)}, which is half of the room for a backlog; it uses "
                + $"{capacity.Description}; nothing was changed; {DelayRemedy}, or {capacity.Enlargement}";
        }

        var backlog = ceiling.IsProjected && capacity.Backlog is { } clause ? $"; {clause}" : "";
        var share = capacity.LimitsTokens ? $" of the {Ceiling.TokenPercent}% that access tokens may fill" : "";
        return $"the store is too full for stream events: it uses {capacity.Description}{backlog}; such writes stop at "
            + $"{ceiling.Percent}%{share}; nothing was changed; {StreamRemedy}, or {capacity.Enlargement}";
    }

    /// <summary>Determines whether a store that exceeds its size limit by some bytes still admits a write.</summary>
    public static bool IsAdmittedBeyondLimit(
        StoreView? view, DoozerTransaction transaction, CapacityShare memory, long excessBytes)
    {
        if (memory.RoomFor(transaction, -excessBytes) > 0)
        {
            return true;
        }

        return view is not null
            && WriteClasses.Of(transaction) != WriteClass.Tombstone && !NetGrowth.EnlargesSize(view, transaction);
    }

    /// <summary>Returns why a quota has no room for a write, or null if it has.</summary>
    /// <param name="view">The store's current state.</param>
    /// <param name="transaction">The write.</param>
    /// <param name="author">The author name of the access token.</param>
    /// <param name="quota">Its quota.</param>
    /// <param name="measureData">Returns its <see cref="QuotaReserve.DataBytesOf"/>, which takes a scan.</param>
    public static QuotaRefusal? CheckQuota(
        StoreView view, DoozerTransaction transaction, string author, long quota, Func<long> measureData)
    {
        var writeClass = WriteClasses.Of(transaction);
        var growth = QuotaGrowth.In(view, transaction, author);
        if (growth == 0 || Ceiling.Of(writeClass) is not { } ceiling)
        {
            return null;
        }

        // A delayed or a retried batch takes its room with it to its queue.
        if (growth <= QuotaGrowth.FreedByMove(view, transaction, author))
        {
            return null;
        }

        var used = view.BytesOf(author);
        var streams = new StreamUse(view.StreamBytesOf(author), view.DelayedBytesOf(author));
        if (ceiling.IsForStreams && EnlargesStreams(view, transaction))
        {
            if (ceiling.IsReachedByDelays(used, streams, quota))
            {
                return new(
                    $"has {streams.DelayedBytes} bytes of scheduled events, which is half of the room for a backlog in its quota "
                        + $"of {quota} bytes",
                    DelayRemedy);
            }

            if (ceiling.IsReached(used, streams, quota))
            {
                var backlog =
                    ceiling.IsProjected ? $", of which {streams.Bytes} for stream events count {Ceiling.StreamGrowth} times" : "";
                var limit = $"{ceiling.Percent}% of its quota of {quota} bytes";
                return new($"uses {used} bytes{backlog}, and such writes of streams stop at {limit}", StreamRemedy);
            }

            // A move to 'failed' needs no room for a second copy. The ceiling bounds what concurrent writes can claim twice.
            if (writeClass == WriteClass.Mark && transaction.Else is [])
            {
                growth -= QuotaGrowth.Freed(view, transaction, author);
            }
        }

        var reserve = ceiling.QuotaReserveOf(quota);
        var needed = used + growth - reserve;
        if (needed <= quota || (reserve > 0 && needed <= measureData()))
        {
            return null;
        }

        return new($"uses {used} bytes, and {growth} more would exceed its quota of {quota} bytes", "delete some of its files");
    }

    private static bool EnlargesStreams(StoreView view, DoozerTransaction transaction) =>
        NetGrowth.EnlargesSize(view, transaction, OrleansFiles.Streams);
}
