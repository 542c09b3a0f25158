using Orleans.Doozer.Consensus;
using Orleans.Doozer.Consensus.Identity;

namespace Orleans.Doozer.Clustering;

/// <summary>Derives the inputs of <see cref="IdentityRules"/> from messages that every released version sends.</summary>
internal static class RegisterFacts
{
    // The table also has one row for each store, which records its bootstrap node and does not represent a node.
    private const string StoreRowPrefix = "doozer:";

    /// <summary>Derives the facts of a node's cluster.</summary>
    /// <param name="welcome">The node's answer to a hello.</param>
    /// <param name="register">The newest known value of its register, if any.</param>
    /// <param name="hasQuorum">Whether that value was just read from a quorum.</param>
    public static ClusterFacts Cluster(WelcomeReply welcome, RegisterState? register, bool hasQuorum)
    {
        var id = ClusterIncarnation.Parse(welcome.ClusterId);
        var rows = (register?.Rows.Values ?? [])
            .Where(row => row.SiloName is { } name && !name.StartsWith(StoreRowPrefix, StringComparison.Ordinal));

        // A restore needs a majority of addresses, so a node whose disk was replaced must not count twice.
        var newest = rows.OrderByDescending(row => row.StartTicks).DistinctBy(row => row.Silo.Split('@')[0]);
        var silos = (id.IsRestored ? newest : rows).Select(row => row.SiloName!);
        var members = silos.Union(welcome.KnownAcceptors.Select(peer => peer.Node.Value), StringComparer.Ordinal).Count();
        var isSoleAcceptor = welcome.KnownVersion <= 1 && welcome.KnownAcceptors.All(peer => peer.Node == welcome.Node);
        return new(id, Math.Max(members, 1), isSoleAcceptor, hasQuorum);
    }

    /// <summary>Derives a peer's facts from its answers to a hello and to a read; the latter is null if it failed.</summary>
    public static PeerFacts Peer(string address, WelcomeReply welcome, RegisterState? read) =>
        new(address, welcome.Node, Cluster(welcome, read, hasQuorum: read is not null))
        {
            IsVoter = welcome.KnownAcceptors.Any(peer => peer.Node == welcome.Node),
        };

    /// <summary>Derives the facts of a node without a cluster from the answers by address.</summary>
    public static BootstrapFacts Bootstrap(NodeId self, IReadOnlyDictionary<string, WelcomeReply> answers) =>
        new(self, answers.ToDictionary(answer => answer.Key, answer => Answer(answer.Value), StringComparer.Ordinal));

    // A node without a cluster has no acceptors, and uses that field to name the candidate that has its promise.
    private static BootstrapAnswer Answer(WelcomeReply welcome) => new(
        welcome.Node,
        welcome.ClusterId,
        welcome.ClusterId.Length > 0 ? [] : [.. welcome.KnownAcceptors.Select(peer => (peer.Node, peer.Address))]);
}
