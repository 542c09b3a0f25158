using System.Globalization;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Runtime.Paxos;

namespace Orleans.Doozer.Runtime.Requests;

/// <summary>Describes a node's catch-up for <c>doozer status</c> and the web UI.</summary>
internal static class CatchUpNotice
{
    /// <summary>Returns the notice of a node whose first copy has failed and is not running, or null.</summary>
    public static string? DescribeFailure(string address, SnapshotTransfer? transfer) =>
        transfer is { JoinFailure: { } failure, Progress: null } ? $"{address} cannot copy the store: {failure}." : null;

    /// <summary>Returns the notice, or null if the node is neither copying a snapshot nor far behind.</summary>
    public static string? Describe(string address, long slotsBehind, CatchUpProgress? log, SnapshotProgress? snapshot)
    {
        if (log is null && snapshot is null)
        {
            return null;
        }

        var state = snapshot is null
            ? string.Create(CultureInfo.InvariantCulture, $"{slotsBehind} log slots remain")
            : string.Create(
                CultureInfo.InvariantCulture,
                $"it has copied {snapshot.CopiedBytes / 1e6:0.0} MB of the snapshot of node {snapshot.Source}, "
                    + $"whose files have {snapshot.StoreBytes / 1e6:0.0} MB");
        if (log is { CannotFinish: true })
        {
            return $"{address} cannot catch up, because writes arrive faster than it copies them: {state}. "
                + "Check its network link and its disk, or reduce the writes.";
        }

        return (log?.RemainingMs / 1000) + 1 is { } seconds
            ? string.Create(CultureInfo.InvariantCulture, $"{address} is catching up: {state}, about {seconds} s.")
            : $"{address} is catching up: {state}.";
    }
}
