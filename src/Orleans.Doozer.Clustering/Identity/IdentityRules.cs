using Orleans.Doozer.Consensus;
using static Orleans.Doozer.Clustering.IdentityOutcome;
using static Orleans.Doozer.Clustering.IdentityReason;

namespace Orleans.Doozer.Clustering;

/// <summary>
/// Every decision about cluster identity, as pure functions. A data directory belongs to one cluster for life. A node bootstraps
/// a cluster only when every source it was given reports none. When two clusters meet, <see cref="Decide"/> says what each node
/// does.
/// </summary>
/// <remarks>
/// The Runtime project does not reference this one, because a store also runs on other membership providers. Its
/// <c>NodeJournal</c> stores the id of a cluster that these rules bootstrap and never replaces one. Its <c>StoreFounding</c>
/// decides a separate question: which silo of an existing Orleans cluster creates each store.
/// </remarks>
internal static class IdentityRules
{
    /// <summary>
    /// After this long, a cluster of one node is assumed to be intended: it has been used, and addresses get reused.
    /// </summary>
    public static readonly TimeSpan Probation = TimeSpan.FromDays(1);

    /// <summary>
    /// How much evidence there is that an operator wants a cluster. A single mistake can create the first two kinds.
    /// </summary>
    private enum Standing
    {
        /// <summary>Bootstrapped, and never joined by a second node.</summary>
        Lone,

        /// <summary>Restored from a backup, and not yet joined by a majority of its node list.</summary>
        Provisional,

        /// <summary>Joined by other nodes, or recovered with an operator's confirmation.</summary>
        Established,
    }

    /// <summary>Decides how a doozerd node finds its cluster. An empty node with neither source bootstraps at once.</summary>
    /// <param name="hasCluster">Whether the node's data already belongs to a cluster.</param>
    /// <param name="hasNodeList">Whether the node was given <c>-a</c>.</param>
    /// <param name="hasBootCluster">Whether the node was given <c>-b</c>.</param>
    public static ClusterSource ChooseSource(bool hasCluster, bool hasNodeList, bool hasBootCluster) =>
        hasNodeList ? ClusterSource.NodeList
        : hasBootCluster && !hasCluster ? ClusterSource.BootCluster
        : ClusterSource.Self;

    /// <summary>Decides the next step of an empty node that looks up its cluster's name in a boot cluster.</summary>
    /// <remarks>
    /// A node publishes its address first, and bootstraps only if it then sees no other address. Of two nodes that publish, at
    /// least one sees the other, so a name never gets two clusters, even if nodes crash or the name's file is deleted.
    /// </remarks>
    /// <param name="self">The deciding node.</param>
    /// <param name="published">The nodes whose addresses are published, read before <paramref name="first"/>.</param>
    /// <param name="first">The node that took the name, if any.</param>
    public static Naming ClaimName(string self, IReadOnlyCollection<string> published, string? first) =>
        published.Any(node => node != self) || (first is not null && first != self)
            ? published.Contains(self) ? Naming.Withdraw : Naming.Join
        : first is null ? Naming.TakeName
        : published.Contains(self) ? Naming.Found : Naming.Publish;

    /// <summary>Determines whether an empty node may give its <see cref="FoundingPledge"/> to a candidate, or be one.</summary>
    /// <remarks>
    /// A cluster that expects a member at this address shows that the disk was replaced. A new cluster would abandon that
    /// cluster's data, even if none of its nodes is on the node list.
    /// </remarks>
    /// <param name="claimant">The cluster that has sent a request for another node to this address, if any.</param>
    public static bool MayPledge(string? claimant) => claimant is null;

    /// <summary>Decides whether a node without a cluster joins, bootstraps or waits.</summary>
    /// <param name="addresses">The node list, in order.</param>
    /// <param name="self">The deciding node. Its own address is the one at which it answers itself.</param>
    /// <param name="answers">The answers by address. Unreachable addresses are missing.</param>
    /// <returns>The step, and the addresses that it concerns.</returns>
    public static (Founding Step, IReadOnlyList<string> About) Bootstrap(
        IReadOnlyList<string> addresses, NodeId self, IReadOnlyDictionary<string, WelcomeReply> answers)
    {
        bool IsOwn(string address) => answers.TryGetValue(address, out var answer) && answer.Node == self;

        var members = addresses.Where(address => answers.TryGetValue(address, out var answer) && answer.ClusterId.Length > 0
            && !answers.Values.Any(other => ClusterIncarnation.Succeeds(other.ClusterId, answer.ClusterId))).ToList();
        var silent = addresses.Where(address => !answers.ContainsKey(address)).ToList();
        var rivals = RivalFounders(self, answers).Select(rival => rival.Address).Distinct().ToList();
        return members.Count > 0 ? (Founding.Join, members)
            : !addresses.Any(IsOwn) ? (Founding.AwaitCluster, addresses)
            : silent.Count > 0 ? (Founding.AwaitAnswers, silent)
            : !IsOwn(addresses[0]) ? (Founding.AwaitFounder, [addresses[0]])
            : rivals.Count > 0 ? (Founding.AwaitFounder, rivals)
            : (Founding.Found, addresses);
    }

    /// <summary>
    /// Decides when a candidate bootstraps. Nodes with different lists may both be first, so a candidate announces itself and
    /// then asks every node for its <see cref="FoundingPledge"/>. Of two candidates that wait for each other, the lower id
    /// continues.
    /// </summary>
    /// <returns>Whether the node is a candidate from now on, and whether it bootstraps now.</returns>
    public static (bool IsFounder, bool Founds) Announce(
        Founding step, NodeId self, IReadOnlyDictionary<string, WelcomeReply> answers, bool isFounder, bool hasAsked) =>
        step == Founding.Found ? (true, isFounder && hasAsked)
        : (isFounder && step == Founding.AwaitFounder
            && RivalFounders(self, answers).All(rival => rival.Node.CompareTo(self) > 0), false);

    /// <summary>Chooses the node to join when nodes of several clusters answer.</summary>
    public static PeerFacts ChooseCluster(IReadOnlyList<PeerFacts> peers) => Group(peers)
        .OrderByDescending(side => side.Standing != Standing.Lone).ThenByDescending(side => side.HasQuorum)
        .ThenByDescending(side => side.Rank).ThenBy(side => side.Id.Text, StringComparer.Ordinal).First().Peer;

    /// <summary>Decides what a node that has a cluster does: at startup, periodically, and after a pause.</summary>
    /// <param name="self">The node's own facts.</param>
    /// <param name="peers">The other nodes that answer on its node list or at its acceptors' addresses, of any cluster.</param>
    public static IdentityDecision Decide(NodeFacts self, IReadOnlyList<PeerFacts> peers)
    {
        var own = OwnSide(self, peers);
        return Group(peers).Where(other => other.Id.Text != own.Id.Text).Select(other => Resolve(self, own, other))
            .Append(self.DuplicateAt is null ? IdentityDecision.Continue : new(Refuse, Duplicate))
            .MaxBy(decision => decision.Outcome)!;
    }

    /// <summary>
    /// Determines whether a silo with this node's id at another endpoint runs on a copy of its data, in which case this node
    /// refuses to start. If the heartbeat does not advance, that silo was an earlier run of this node.
    /// </summary>
    public static bool IsDuplicate(long firstHeartbeat, long laterHeartbeat) => laterHeartbeat > firstHeartbeat;

    /// <summary>Selects the peers that are told that this cluster expects a member at their address.</summary>
    /// <remarks>
    /// A peer that does not probe this node has no node list, and only a claim makes it aware of the conflict. A restore is meant
    /// to replace stale nodes, so only a cluster with a quorum claims its address.
    /// </remarks>
    public static IEnumerable<PeerFacts> Claims(NodeFacts self, IReadOnlyList<PeerFacts> peers) =>
        Group(peers).Where(other => other.Id.Text != self.Cluster.Id.Text && other.Standing != Standing.Established
            && (other.Standing == Standing.Lone || self.Cluster.HasQuorum)
            && (StandingOf(self.Cluster) > other.Standing || (!self.IsStarting && !other.Peer.ProbesThisNode)))
            .Select(other => other.Peer);

    /// <summary>
    /// Decides what a node does when another cluster sends a request that is meant for a member at its address.
    /// </summary>
    /// <param name="self">The node's own facts.</param>
    /// <param name="claimant">The other cluster.</param>
    /// <param name="isExplicit">Whether <see cref="Claims"/> caused the request. Any stale node can request a vote.</param>
    public static IdentityDecision WhenClaimed(NodeFacts self, ClusterIncarnation claimant, bool isExplicit = false)
    {
        // A restore that was given its peers probes them, and decides in Decide.
        var standing = StandingOf(self.Cluster);
        var isStray = standing == Standing.Lone || (standing == Standing.Provisional && self.Cluster.IsSoleFounder
            && isExplicit && self.NodeList.Count == 0 && !self.UsesDiscovery);
        return isStray && self.Age < Probation && !claimant.Succeeds(self.Cluster.Id)
            ? new(Fence, Displaced) : IdentityDecision.Continue;
    }

    /// <summary>Determines whether a fenced node with nothing on disk restarts and joins the other cluster.</summary>
    /// <remarks>A displaced node would only bootstrap again, as would an in-memory node without <c>-a</c> or <c>-b</c>.</remarks>
    public static bool MayRejoin(IdentityReason reason, bool isInMemory, bool hasSource) =>
        reason != Displaced && (!isInMemory || hasSource);

    /// <summary>
    /// Determines whether a node answers reads of the register. Its peers take an answer as proof that it can serve.
    /// </summary>
    public static bool ReportsQuorum(NodeFacts self) => !self.IsStarting || StandingOf(self.Cluster) != Standing.Provisional;

    /// <summary>Decides whether <c>--restore</c> may fill an empty data directory.</summary>
    /// <remarks>
    /// If the running cluster was restored too, every node was probably given the option. A service manager would retry until the
    /// first node is down and then create a second cluster, so that refusal is permanent.
    /// </remarks>
    public static IdentityDecision Restore(IReadOnlyList<PeerFacts> peers) =>
        peers.FirstOrDefault(peer => peer.Cluster.Id.IsRestored) is { } restored ? new(Fence, RestoredTwice, restored)
        : peers.Count > 0 ? new(Refuse, ClusterIsRunning, peers[0])
        : IdentityDecision.Continue;

    /// <summary>Determines whether <c>--recover</c> was merely left in the start command after a recovery.</summary>
    /// <param name="cluster">The node's cluster.</param>
    /// <param name="self">The node. A recovery gives it a new id, which invalidates the confirmation.</param>
    /// <param name="confirmedNode">The argument of <c>--yes</c>, if any.</param>
    /// <param name="canAsk">Whether an operator is at a terminal.</param>
    public static bool IsLeftoverRecover(ClusterIncarnation cluster, NodeId self, string? confirmedNode, bool canAsk) =>
        cluster.IsRecovered && confirmedNode != self.Value && (confirmedNode is not null || !canAsk);

    /// <summary>Decides whether <c>--recover</c> may ask for the operator's confirmation.</summary>
    public static IdentityDecision Recover(SurvivorFacts self, IReadOnlyList<PeerFacts> peers)
    {
        if (peers.FirstOrDefault(peer => peer.Cluster.Id.Text != self.Cluster.Text) is { } foreign)
        {
            return new(Refuse, OtherCluster, foreign);
        }

        // The data may predate every running node, so the peers' own view counts as much as the voters that the data lists.
        var votes = self.Voters.Count(voter => voter == self.Self || peers.Any(peer => peer.Node == voter));
        var running = peers.FirstOrDefault(peer => peer.Cluster.HasQuorum);
        var survivor = peers.FirstOrDefault(peer => peer.IsVoter || self.Members.Contains(peer.Node));
        return running is not null || votes > self.Voters.Count / 2 ? new(Refuse, ClusterIsRunning, running)
            : survivor is not null ? new(Refuse, OtherSurvivors, survivor)
            : IdentityDecision.Continue;
    }

    private static IdentityDecision Resolve(NodeFacts self, Side own, Side other)
    {
        if (own.Id.Succeeds(other.Id))
        {
            return IdentityDecision.Continue;
        }

        // The address at which they met does not count: a backup that is merely tested there replaces nothing.
        var addresses = self.NodeList.Append(self.Address).Where(address => address != other.Peer.Address);
        var (outcome, reason) = FindFence(self, own, other, other.Id.IsRestoredOver(own.Id, addresses)) is not None and var cause
            ? (Fence, cause)
            : self.IsStarting && self.NodeList.Contains(other.Peer.Address) ? ResolveAtStartup(self, own, other)
            : other.HasQuorum && other.Peer is { ProbesThisNode: true, IsOverdue: true }
                && (other.Outranks(own) || other.WinsStalemate(own))
            ? (Refuse, OtherCluster)
            : (Continue, None);
        return outcome == Continue ? IdentityDecision.Continue : new(outcome, reason, other.Peer);
    }

    /// <summary>Finds the proof, if any, that this node's cluster is obsolete.</summary>
    private static IdentityReason FindFence(NodeFacts self, Side own, Side other, bool isRestoredOver) =>
        (own.Standing, other.Standing) switch
        {
            _ when other.Id.Succeeds(own.Id) => Recovered,
            (Standing.Lone, Standing.Provisional) when isRestoredOver && other.HasQuorum => Restored,
            (Standing.Lone, Standing.Established) when isRestoredOver => Restored,
            (Standing.Established, Standing.Established) when isRestoredOver && other.HasQuorum && other.Outranks(own) =>
                Restored,

            // Without a quorum, a node cannot know whether its cluster is still provisional.
            (Standing.Provisional, _) when !own.HasQuorum => None,

            // A restored cluster that has shrunk counts as provisional again, and an unrelated one may reuse its old addresses.
            (Standing.Provisional, Standing.Established) when other.HasQuorum && (self.IsStarting || other.Peer.ProbesThisNode) =>
                RestoreAbandoned,

            // A serving node beats a starting one, which has acknowledged nothing in this run and reports no quorum.
            (Standing.Provisional, Standing.Provisional) when other.HasQuorum =>
                self.IsStarting || other.Outranks(own) ? RestoredTwice : None,
            (Standing.Provisional, Standing.Provisional) when self.IsStarting && other.Peer.Cluster.IsSoleFounder =>
                other.IsNewerThan(own) ? RestoredTwice : None,
            _ => None,
        };

    /// <summary>
    /// Decides whether a node starts beside another cluster on its list. It waits where that cluster may yield.
    /// </summary>
    private static (IdentityOutcome, IdentityReason) ResolveAtStartup(NodeFacts self, Side own, Side other)
    {
        var waitBriefly = (other.Peer.IsOverdue ? Refuse : Wait, OtherCluster);
        return (own.Standing, other.Standing) switch
        {
            // This needs no timeout. Either this cluster regains its quorum or a majority joins the restored one.
            (Standing.Established, Standing.Provisional) => other.HasQuorum ? (Wait, RestorePending) : (Continue, None),
            (Standing.Established, Standing.Lone) or (Standing.Provisional, _) => waitBriefly,
            (Standing.Established, _) when own.Id.IsRestoredOver(other.Id, [self.Address, other.Peer.Address]) =>
                other.HasQuorum ? waitBriefly : (Continue, None),
            _ => (Refuse, OtherCluster),
        };
    }

    private static Standing StandingOf(ClusterFacts cluster) =>
        cluster.Id.IsRecovered ? Standing.Established
        : !cluster.Id.IsRestored ? cluster is { Members: 1, IsSoleFounder: true } ? Standing.Lone : Standing.Established
        : cluster.Members > Math.Max(1, cluster.Id.RestoredListLength / 2) ? Standing.Established
        : Standing.Provisional;

    private static IEnumerable<RegisterPeer> RivalFounders(NodeId self, IReadOnlyDictionary<string, WelcomeReply> answers) =>
        answers.Values.Where(answer => answer.ClusterId.Length == 0).SelectMany(answer => answer.KnownAcceptors)
            .Where(founder => founder.Node != self);

    private static Side OwnSide(NodeFacts self, IReadOnlyList<PeerFacts> peers) => new(
        new(self.Address, NodeId.None, self.Cluster), StandingOf(self.Cluster), self.Cluster.HasQuorum,
        1 + peers.Where(peer => peer.Cluster.Id.Text == self.Cluster.Id.Text).DistinctBy(peer => peer.Node).Count());

    private static IEnumerable<Side> Group(IReadOnlyList<PeerFacts> peers) => peers.GroupBy(peer => peer.Cluster.Id.Text).Select(
        nodes => new Side(
            nodes.MaxBy(peer => (peer.ProbesThisNode, peer.Cluster.IsSoleFounder))!, nodes.Max(peer => StandingOf(peer.Cluster)),
            nodes.Any(peer => peer.Cluster.HasQuorum), nodes.DistinctBy(peer => peer.Node).Count()));

    /// <summary>One cluster in a conflict, summarized over those of its nodes that answer.</summary>
    private sealed record Side(PeerFacts Peer, Standing Standing, bool HasQuorum, int Running)
    {
        public ClusterIncarnation Id => Peer.Cluster.Id;

        public (Standing, bool, int, long) Rank => (Standing, HasQuorum, Running, Id.Epoch);

        /// <summary>Compares by a total order, so that of two clusters with the same facts exactly one yields.</summary>
        public bool Outranks(Side other) => Rank == other.Rank ? IsNewerThan(other) : Rank.CompareTo(other.Rank) > 0;

        /// <summary>Compares without <see cref="Running"/>, which sides with different node lists count differently.</summary>
        public bool WinsStalemate(Side other) => Peer.IsStalemate && Standing == other.Standing && IsNewerThan(other);

        public bool IsNewerThan(Side other) =>
            Id.Epoch == other.Id.Epoch ? string.CompareOrdinal(Id.Text, other.Id.Text) < 0 : Id.Epoch > other.Id.Epoch;
    }
}
