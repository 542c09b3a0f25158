using System.Globalization;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Cluster;

/// <summary>Formats the cluster's state as human-readable text.</summary>
internal static class StatusText
{
    internal static string Of(
        StoreStates stores, LockCounts? locks = null, string warningLines = "", Func<string, string>? address = null)
    {
        // The warnings have users' text, which only looks like a suggested command.
        address ??= static text => text;
        ClusterState state = stores.Selected;
        string[] zone = state.Nodes.Any(node => node.Zone.Length > 0) ? ["ZONE"] : [];
        string[] headings = ["ID", "ADDRESS", .. zone, "ROLE", "STATE", "REVISION", "APPLIED", "LAG", "VERSION", "UPTIME"];
        TextTable table = new TextTable(headings).Numeric("REVISION", "APPLIED", "LAG", "UPTIME");
        foreach (NodeState node in state.Nodes)
        {
            bool hasState = node.Report is { Joined: true };
            table.Add([
                state.Short(node.Id),
                node.Address,
                .. zone.Select(_ => node.Zone),
                RoleOf(node),
                NodeProblems.ColumnOf(node),
                hasState ? Number(node.Report!.Revision) : "",
                hasState ? Number(node.Report!.AppliedSlot) : "",
                hasState ? Number(node.Lag) : "",
                node.Version,
                node.Report is { } report ? Uptime(TimeSpan.FromMilliseconds(Math.Max(0, report.UptimeMs))) : "",
            ]);
        }

        // This warning precedes the summary, so that a growing store does not change the last line.
        string? nearlyFull = ClusterNotices.FindNearlyFull(state)?.Warning;
        string warningLine = nearlyFull is null ? "" : nearlyFull + "\n";
        string notices = string.Concat(
            state.Notices.Where(notice => notice != nearlyFull).Select(notice => $"{ServerError.Printable(notice)}\n"));
        IEnumerable<string> problems = state.Nodes
            .Where(node => node.Health is NodeHealth.Broken or NodeHealth.DiskFailing || node.IsWaiting)
            .GroupBy(node => node.IsWaiting ? node.Reason : node.Id)
            .Select(nodes => $"{string.Join(", ", nodes.Select(node => state.Short(node.Id)))}: "
                + $"{ServerError.Printable(nodes.First().Reason)}\n");
        string remedyLine = stores.WorstKnown.Remedy is { } remedy ? remedy + "\n" : "";
        string nodeLines = $"{Heading(state)}{table}{string.Concat(problems)}";
        return address($"{nodeLines}{DataWarningsOf(state)}{CapacityOf(stores)}{warningLine}{Of(locks)}")
            + warningLines + address($"{ListOf(stores)}{stores.Summary}\n{remedyLine}{notices}");
    }

    /// <summary>Lists the voter slots with their holders, then the nodes without a slot.</summary>
    internal static string MembersOf(ClusterState state)
    {
        var table = new TextTable("SLOT", "ID", "ADDRESS", "ROLE", "STATE");
        foreach (VoteSlot slot in state.Slots)
        {
            if (slot.Holder.Length == 0)
            {
                table.Add(slot.Name, "", "", "", "empty");
            }
            else if (state.Find(slot.Holder) is { } holder)
            {
                table.Add(slot.Name, holder.Id, holder.Address, RoleOf(holder), NodeProblems.ColumnOf(holder));
            }
            else
            {
                table.Add(slot.Name, slot.Holder, "", "", "no node has this id");
            }
        }

        foreach (NodeState node in state.Nodes.Where(node => state.Slots.All(slot => slot.Holder != node.Id)))
        {
            table.Add("", node.Id, node.Address, RoleOf(node), NodeProblems.ColumnOf(node));
        }

        return $"{Heading(state)}{table}{state.Summary}\n";
    }

    internal static string RoleOf(NodeState node) => node.Role switch
    {
        NodeRole.Leader => "leader",
        NodeRole.Voter => "voter",
        NodeRole.Follower => "follower",
        NodeRole.Standby => "standby",
        _ => "none",
    };

    /// <summary>Formats an uptime with its two largest units, which is precise enough to reveal a restart.</summary>
    internal static string Uptime(TimeSpan uptime)
    {
        return uptime.Days > 0 ? $"{Number(uptime.Days)}d{Number(uptime.Hours)}h"
            : uptime.Hours > 0 ? $"{Number(uptime.Hours)}h{Number(uptime.Minutes)}m"
            : uptime.Minutes > 0 ? $"{Number(uptime.Minutes)}m{Number(uptime.Seconds)}s"
            : $"{Number(uptime.Seconds)}s";
    }

    private static string DataWarningsOf(ClusterState state) =>
        string.Concat(ClusterNotices.OfDataDirectories(state, node => state.Short(node.Id)).Select(line => $"{line}\n"));

    private static string CapacityOf(StoreStates stores) => string.Concat(stores.All
        .Where(store => store.State?.Capacity is not null)
        .Select(store => $"store {store.Name} uses {store.State!.Capacity!.Description}\n"));

    private static string ListOf(StoreStates stores)
    {
        if (stores.All.Count == 1)
        {
            return "";
        }

        TextTable table = new TextTable("STORE", "REVISION", "SUMMARY").Numeric("REVISION");
        foreach (StoreState store in stores.All)
        {
            table.Add(store.Name, store.State is { ClusterId.Length: > 0 } known ? Number(known.Revision) : "", store.Summary);
        }

        // These lines precede the summary, which scripts expect to be the last line.
        IEnumerable<string> lines = stores.OtherNotices.Concat(ListSurvivors(stores));
        return $"\n{table}\n{string.Concat(lines.Select(line => $"{ServerError.Printable(line)}\n"))}";
    }

    /// <summary>Names each store's best survivor once one store has lost its quorum, because a recovery covers all.</summary>
    private static IEnumerable<string> ListSurvivors(StoreStates stores)
    {
        if (!stores.All.Any(store => store.State is { HasQuorum: false, Voters.Count: > 0 }))
        {
            return [];
        }

        return stores.All.Where(store => store.BestSurvivor is not null)
            .Select(store => $"The best survivor of store {store.Name} is {store.BestSurvivor}.");
    }

    private static string Of(LockCounts? locks) => locks is null or { Leases: 0, Locks: 0 } ? "" : string.Create(
        CultureInfo.InvariantCulture,
        $"{Count(locks.Leases, "lease")}, {Count(locks.Locks, "lock")}, {locks.Waiting} waiting; 'doozer locks' shows who\n");

    private static string Count(int number, string what) => $"{Number(number)} {what}{(number == 1 ? "" : "s")}";

    private static string Heading(ClusterState state) => state.ClusterId.Length == 0 ? "" : string.Create(
        CultureInfo.InvariantCulture,
        $"cluster {ServerError.Printable(state.DisplayName)} ({ServerError.Printable(state.ClusterId)}), "
        + $"revision {state.Revision}\n");

    private static string Number(long number) => number.ToString(CultureInfo.InvariantCulture);
}
