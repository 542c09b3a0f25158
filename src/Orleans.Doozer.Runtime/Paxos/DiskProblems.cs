using Orleans.Doozer.KeyStore;

namespace Orleans.Doozer.Runtime.Paxos;

/// <summary>Explains a request's timeout from what this node already knows about the voters' disks.</summary>
internal static class DiskProblems
{
    /// <summary>Describes the disks that may keep the store from deciding, or returns null if none is known.</summary>
    public static string? Describe(ReplicaHost host, ReplicaServices services)
    {
        if (services.Journal.Suspension is not null)
        {
            return $"the journal of node {services.Self} is damaged or unreadable; see 'doozer status'";
        }

        if (services.Journal.IsFull)
        {
            return $"the disk of node {services.Self} is full, and other disks may be too";
        }

        return host.Machine?.Current is { } view && ControlFiles.VotersWithBadDisks(view) is { Count: > 0 } bad
            ? $"no quorum accepts writes: the disk of {string.Join(" and ", bad)} is full or failing, and other disks may be too"
            : null;
    }
}
