using static Orleans.Doozer.Consensus.Identity.ReplacementStep;

namespace Orleans.Doozer.Consensus.Identity;

/// <summary>Decides, as pure functions, whether a node that cannot trust its disk replaces itself.</summary>
/// <remarks>
/// A majority of intact voters shares a member with the majority that acknowledged any write, so the damaged disk holds nothing
/// that only a salvage could save. Damaged nodes never count each other, so several may decide at once.
/// </remarks>
internal static class ReplacementRules
{
    // A journal needs room for a snapshot, its successor and the log.
    private const int JournalBytesPerStoreByte = 3;

    /// <summary>Returns why the node must not replace itself whatever its peers answer, or null.</summary>
    public static string? FindObstacle(DamagedNode self) => self switch
    {
        { HasDamagedCopy: true } => "the damaged copy from its last replacement is still there, so the disk is probably failing",
        { ClusterId: null } => "it cannot tell which cluster its data belongs to",
        { IsClusterOver: true } => "another cluster has replaced its own",
        { HasDoubtfulSettings: true } => "it has warned about a setting",
        { ListsOthers: false } => "its node list names no other node",
        { SpareBytes: < 0 } => "its disk is full",
        _ => null,
    };

    /// <summary>Decides from one round of answers. Unreachable nodes are missing from them.</summary>
    public static ReplacementDecision Decide(DamagedNode self, IReadOnlyList<ReplacementPeer> answers)
    {
        if (FindObstacle(self) is { } obstacle)
        {
            return new(Refuse, obstacle);
        }

        var others = answers.Where(peer => peer.RegisterNode != self.Node).ToList();
        var members = others.FindAll(peer => peer.Report?.ClusterId == self.ClusterId);
        if (others.Exists(peer => peer.IsListed && IsForeign(self, peer, members)))
        {
            return new(Refuse, "its node list names a node of another cluster");
        }

        if (!members.Exists(peer => peer.IsListed))
        {
            return new(Wait, "no other node on its list answers as a member of its cluster");
        }

        var writable = members.FindAll(peer => peer.Report!.CanWrite);
        if (!CanRegisterDecide(writable))
        {
            return new(Wait, "the membership register has no majority without it");
        }

        var reports = writable.ConvertAll(peer => peer.Report!);
        var stores = self.Stores.Union(members.SelectMany(peer => peer.Report!.Stores));
        if (stores.FirstOrDefault(store => !CanStoreDecide(store, reports)) is { } blocked)
        {
            return new(
                Wait, $"store '{blocked}' has no leader with a majority of other voters that are intact and have caught up");
        }

        var replicas = reports.SelectMany(report => report.Intact).ToLookup(vote => vote.Name, vote => vote.Bytes);
        if (self.Stores.Sum(store => replicas[store].Max()) > self.SpareBytes / JournalBytesPerStoreByte)
        {
            return new(Refuse, "its disk has no room for a new journal beside the damaged one");
        }

        return new(Replace, "every store and the membership register can decide without it");
    }

    // The empty node would join such a peer's cluster, or fail to join.
    private static bool IsForeign(DamagedNode self, ReplacementPeer peer, List<ReplacementPeer> members) =>
        !IdentityRules.MayAdopt(peer.Report?.ClusterId, self.ClusterId!)
        || !IdentityRules.MayAdopt(self.ClusterName, peer.ClusterName)
        || members.Exists(member => member.RegisterCluster != peer.RegisterCluster);

    // A read alone proves too little, because a running node with a damaged journal still answers it.
    private static bool CanRegisterDecide(List<ReplacementPeer> peers)
    {
        var reads = peers.Select(peer => peer.Acceptors).OfType<IReadOnlyList<NodeId>>().ToList();
        return reads.Count > 0 && reads.TrueForAll(acceptors => IsMajority(peers.Select(peer => peer.RegisterNode), acceptors));
    }

    private static bool CanStoreDecide(string store, List<VotingReport> reports)
    {
        var replicas = reports
            .SelectMany(report => report.Intact, (report, vote) => (report.Node, Vote: vote))
            .Where(replica => replica.Vote.Name == store)
            .ToList();
        foreach (var (leader, vote) in replicas.Where(replica => replica.Vote.Leader == replica.Node))
        {
            var followers = replicas.Where(replica => replica.Vote.Leader == leader).Select(replica => replica.Node).ToList();
            if (IsMajority(followers, vote.Voters) && IsMajority(followers, vote.NextVoters))
            {
                return true;
            }
        }

        return false;
    }

    private static bool IsMajority(IEnumerable<NodeId> nodes, IReadOnlyList<NodeId> voters) =>
        voters.Intersect(nodes).Count() > voters.Count / 2;
}
