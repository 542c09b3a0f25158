using Orleans.Doozer.Protocol;
using Orleans.Doozer.Runtime.Requests;

namespace Orleans.Doozer.Runtime.Diagnostics;

/// <summary>Converts a node's status to the report from which <c>ClusterState</c> evaluates the cluster.</summary>
internal static class StatusReports
{
    public static StatusReport Of(NodeStatus status)
    {
        var report = new StatusReport
        {
            Node = status.Node.Value,
            Store = status.Store,
            Address = status.Address,
            Hostname = status.HostName,
            Version = status.Version,
            UptimeMs = (long)status.Uptime.TotalMilliseconds,
            ClusterName = status.ClusterName,
            DisplayName = status.DisplayName ?? status.ClusterName,
            ClusterId = status.ClusterId,
            Journal = status.Journal,
            Joined = status.HasJoined,
            Leader = status.Leader.Value,
            BallotRound = status.BallotRound,
            Votes = status.IsVoter,
            Behind = status.IsBehind,
            AppliedSlot = status.Applied.Value,
            AcceptedSlot = status.Accepted.Value,
            Revision = status.Revision.Value,
            OldestRevision = status.OldestRevision.Value,
            Files = status.Files,
            Bytes = status.Bytes,
            DiskFull = status.IsDiskFull,
            StoreFull = status.IsStoreFull,
            MaxBytes = status.MaxBytes,
            MemoryBytes = status.MemoryBytes,
            MaxMemoryBytes = status.MaxMemoryBytes,
            DiskBytes = status.DiskBytes,
            MaxDiskBytes = status.MaxDiskBytes,
            NeedsDiskSpace = status.NeedsDiskSpace,
            HasTokens = status.HasTokens,
            StreamBytes = status.StreamBytes,
            StreamMemoryBytes = status.StreamMemoryBytes,
            DelayedBytes = status.DelayedBytes,
            DelayedMemoryBytes = status.DelayedMemoryBytes,
            VersionBytes = status.VersionBytes,
            DiskProblem = status.DiskProblem ?? "",
            DataWarning = status.DataWarning ?? "",
            DiskDamaged = status.IsDiskDamaged,
            DiskHung = status.IsDiskHung,
            Broken = status.Broken ?? "",
            Stopping = status.IsLeaving,
            VotersWanted = status.VotersWanted,
        };
        report.Voters.AddRange(status.Voters.Select(voter => voter.Value));
        if (status.CatchUp is { } catchUp)
        {
            report.Notice.Add(catchUp);
        }

        if (status is { IsRepairing: true, IsDiskDamaged: false })
        {
            report.Notice.Add($"{status.Address} found damaged data on its disk, and is replacing it from memory.");
        }
        else if (status.Repairs > 0)
        {
            report.Notice.Add(
                $"{status.Address} has repaired damaged data (repairs since its start: {status.Repairs}). Check its disk.");
        }

        report.Notice.AddRange(status.Notices ?? []);
        report.Register.AddRange(status.RegisterKeepers ?? []);
        report.UnreachablePeers.AddRange(status.UnreachablePeers ?? []);
        AddChecksums(status, report);
        return report;
    }

    private static void AddChecksums(NodeStatus status, StatusReport report)
    {
        foreach (var (slot, sum) in (status.ChecksumSlots ?? []).Zip(status.Checksums ?? []).Where(pair => pair.First > 0))
        {
            report.Checksums[slot] = sum;
        }

        if (status.ChecksumMismatches > 0)
        {
            var outcome = status.HasAdoptedChecksum ? "has saved such a state" : "did not save that state";
            report.Notice.Add($"The memory of {status.Address} did not match the checksum of store '{status.Store}', and the "
                + $"node {outcome} (mismatches since its start: {status.ChecksumMismatches}). Check its memory.");
        }
    }
}
