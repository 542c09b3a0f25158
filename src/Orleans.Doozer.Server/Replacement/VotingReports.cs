using Orleans.Doozer.Clustering;
using Orleans.Doozer.Consensus.Identity;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Runtime.Journal;
using Orleans.Doozer.Runtime.Node;

namespace Orleans.Doozer.Server;

/// <summary>Answers a damaged peer that asks where this node can vote.</summary>
internal static class VotingReports
{
    public static VotingReply Create(
        NodeIdentity identity, IJournal journal, IReadOnlyList<string> listed, IEnumerable<OpenStore> serving)
    {
        var intact = new List<StoreVote>();
        var addresses = new SortedSet<string>(StringComparer.Ordinal);
        foreach (var store in serving)
        {
            var status = store.Node.Status;
            if (status is { CanWrite: true, IsRepairing: false, IsLeaving: false } && store.Host.Machine is { } machine)
            {
                var view = machine.Current;
                var next = ControlFiles.Voters(view);
                intact.Add(new(status.Store, status.Leader, status.Voters, next, machine.SnapshotBytes));
                addresses.UnionWith(
                    status.Voters.Union(next).Select(voter => RegisterPlan.PeerOf(view, voter)?.Address).OfType<string>());
            }
        }

        var canWrite = journal is { Suspension: null, IsFull: false, CommitTime.TotalMilliseconds: < DiskHealth.HungMs };
        return new(new(identity.Self, identity.ClusterId ?? "", canWrite, listed, intact), [.. addresses]);
    }
}
