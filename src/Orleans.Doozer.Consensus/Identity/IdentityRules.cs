using static Orleans.Doozer.Consensus.Identity.ClusterStanding;
using static Orleans.Doozer.Consensus.Identity.IdentityOutcome;
using static Orleans.Doozer.Consensus.Identity.IdentityReason;

namespace Orleans.Doozer.Consensus.Identity;

/// <summary>
/// Every decision about a node's cluster identity, as pure functions. A data directory belongs to one cluster for life. A node
/// bootstraps a cluster only when every source it was given reports none. When two clusters meet, <see cref="Decide"/> says what
/// each node does.
/// </summary>
internal static class IdentityRules
{
    /// <summary>After this long, a one-node cluster counts as intended: it has been used, and addresses get reused.</summary>
    public static readonly TimeSpan Probation = TimeSpan.FromDays(1);

    /// <summary>Determines whether a node may take on an identity: a node ID, a cluster ID or a cluster name.</summary>
    /// <remarks>Once stored or configured, none of them changes. Null or empty means that the node has none yet.</remarks>
    public static bool MayAdopt(string? own, string offered) => string.IsNullOrEmpty(own) || own == offered;

    // ----- A node without a cluster -----

    /// <summary>Decides whether a node may create a cluster if it finds none.</summary>
    /// <param name="mustJoin">Whether the node has no store, or has moved its damaged journal aside.</param>
    /// <param name="hasDoubts">Whether it has a misspelled setting or an unmounted disk, which could hide its cluster.</param>
    /// <param name="hasCluster">Whether its journal already belongs to a cluster.</param>
    public static ClusterCreation MayCreateCluster(bool mustJoin, bool hasDoubts, bool hasCluster)
    {
        if (mustJoin)
        {
            return ClusterCreation.JoinOnly;
        }

        return hasDoubts && !hasCluster ? ClusterCreation.Doubtful : ClusterCreation.Allowed;
    }

    /// <summary>Decides how a node finds its cluster, given its data, <c>-a</c> and <c>-b</c>.</summary>
    public static ClusterSource ChooseSource(bool hasCluster, bool hasNodeList, bool hasBootCluster)
    {
        if (hasNodeList)
        {
            return ClusterSource.NodeList;
        }

        return hasBootCluster && !hasCluster ? ClusterSource.BootCluster : ClusterSource.Self;
    }

    /// <summary>Determines whether a node is the bootstrap node. One that crashed while joining never becomes it.</summary>
    public static bool IsBootstrapNode(bool hasBootstrapRecord, bool hasCluster, bool mustJoin) =>
        hasBootstrapRecord || (!hasCluster && !mustJoin);

    /// <summary>Determines whether a node delays serving, so that a running cluster can first claim its address.</summary>
    public static bool AwaitsClaim(bool isNew, bool hasSource) => isNew && !hasSource;

    /// <summary>Decides the next step of an empty node that looks up its cluster's name in a boot cluster.</summary>
    /// <remarks>
    /// A node publishes its address first, and bootstraps only if it then sees no other address. Of two nodes that publish, at
    /// least one sees the other, so a name never gets two clusters, even if nodes crash or the name's file is deleted. The
    /// <paramref name="published"/> nodes must be read before <paramref name="first"/>, the node that took the name.
    /// </remarks>
    public static NamingStep ClaimName(string self, IReadOnlyCollection<string> published, string? first)
    {
        var hasPublished = published.Contains(self);
        if (published.Any(node => node != self) || (first is not null && first != self))
        {
            return hasPublished ? NamingStep.Withdraw : NamingStep.Join;
        }

        if (first is null)
        {
            return NamingStep.TakeName;
        }

        return hasPublished ? NamingStep.Bootstrap : NamingStep.Publish;
    }

    /// <summary>Determines whether an empty node may promise to support a bootstrap candidate, or be one.</summary>
    /// <remarks>A cluster that expects a member here shows that the disk was replaced, and must not be abandoned.</remarks>
    public static bool MayPromise(string? claimant) => claimant is null;

    /// <summary>Determines whether a node may support a candidate. It supports only one at a time.</summary>
    public static bool MaySupport(NodeId? promisedTo, NodeId candidate) => promisedTo is null || promisedTo == candidate;

    /// <summary>Determines whether an answer from the candidate's address releases the promise given to that candidate.</summary>
    /// <remarks>An answer to a probe that was sent before the candidate's request may predate its candidacy.</remarks>
    public static bool ReleasesPromise(bool probedAfterRequest, bool isSameNode, bool isStillCandidate) =>
        probedAfterRequest && !(isSameNode && isStillCandidate);

    /// <summary>Decides whether an empty node with a node list joins, bootstraps or waits, and on which addresses.</summary>
    public static (BootstrapStep Step, IReadOnlyList<string> About) Bootstrap(IReadOnlyList<string> list, BootstrapFacts facts)
    {
        var members = list.Where(address => facts.ClusterAt(address) is { } cluster
            && !facts.Answers.Values.Any(other => ClusterIncarnation.Succeeds(other.ClusterId, cluster))).ToList();
        if (members.Count > 0)
        {
            return (BootstrapStep.Join, members);
        }

        if (!list.Any(facts.IsOwn))
        {
            return (BootstrapStep.AwaitCluster, list);
        }

        var silent = list.Where(address => !facts.Answers.ContainsKey(address)).ToList();
        if (silent.Count > 0)
        {
            return (BootstrapStep.AwaitAnswers, silent);
        }

        if (!facts.IsOwn(list[0]))
        {
            return (BootstrapStep.AwaitCandidate, [list[0]]);
        }

        var rivals = facts.Rivals.Select(rival => rival.Address).Distinct().ToList();
        return rivals.Count > 0 ? (BootstrapStep.AwaitCandidate, rivals) : (BootstrapStep.Bootstrap, list);
    }

    /// <summary>
    /// Decides when a candidate bootstraps. Nodes with different lists may both be first, so a candidate announces itself and
    /// then asks every node for its promise. Of two candidates that wait for each other, the lower id continues.
    /// </summary>
    public static (bool IsCandidate, bool Bootstraps) Announce(
        BootstrapStep step, BootstrapFacts facts, bool isCandidate, bool hasAsked)
    {
        if (step == BootstrapStep.Bootstrap)
        {
            return (true, isCandidate && hasAsked);
        }

        var hasLowestId = facts.Rivals.All(rival => rival.Node.CompareTo(facts.Self) > 0);
        return (isCandidate && step == BootstrapStep.AwaitCandidate && hasLowestId, false);
    }

    /// <summary>Chooses the node to join when nodes of several clusters answer.</summary>
    public static PeerFacts ChooseCluster(IReadOnlyList<PeerFacts> peers) => ClusterSide.Group(peers)
        .OrderByDescending(side => side.Standing != Lone).ThenByDescending(side => side.HasQuorum)
        .ThenByDescending(Rank).ThenBy(side => side.Id.Text, StringComparer.Ordinal).First().Peer;

    /// <summary>Decides how many voters a store needs for its first write. After a recovery, peers may never return.</summary>
    public static int InitialVoters(int listedNodes, bool isRecovered) => listedNodes >= 3 && !isRecovered ? 3 : 1;

    // ----- Restore and recovery -----

    /// <summary>Decides whether a restore may fill an empty data directory.</summary>
    /// <remarks>
    /// If the running cluster was restored too, the command probably runs on every node. A script would retry until the
    /// first node is down and then create a second cluster, so that refusal is permanent.
    /// </remarks>
    public static IdentityDecision Restore(IReadOnlyList<PeerFacts> peers)
    {
        if (peers.FirstOrDefault(peer => peer.Cluster.Id.IsRestored) is { } restored)
        {
            return new(Fence, RestoredTwice, restored);
        }

        return peers.Count > 0 ? new(Refuse, ClusterIsRunning, peers[0]) : IdentityDecision.Continue;
    }

    /// <summary>Decides whether a recovery may ask for the operator's confirmation.</summary>
    public static IdentityDecision Recover(SurvivorFacts self, IReadOnlyList<PeerFacts> peers)
    {
        if (peers.FirstOrDefault(peer => peer.Cluster.Id.Text != self.Cluster.Text) is { } foreign)
        {
            return new(Refuse, OtherCluster, foreign);
        }

        // The data may predate every running node, so the peers' own view counts as much as the voters that the data lists.
        var votes = self.Voters.Count(voter => (voter == self.Self && !self.IsDamaged) || peers.Any(peer => peer.Node == voter));
        var running = peers.FirstOrDefault(peer => peer.Cluster.HasQuorum);
        if (running is not null || votes > self.Voters.Count / 2)
        {
            return new(Refuse, ClusterIsRunning, running);
        }

        var survivor = peers.FirstOrDefault(peer => peer.IsVoter || self.Members.Contains(peer.Node));
        return survivor is not null ? new(Refuse, OtherSurvivors, survivor) : IdentityDecision.Continue;
    }

    /// <summary>Decides whether a node's stores may be recovered. They are recovered together if one of them needs it.</summary>
    /// <param name="stores">The facts of each store.</param>
    /// <param name="peers">The other nodes that answer.</param>
    /// <param name="mustAllBeStopped">Whether the peers are embedded silos, which notice a recovery only when they start.</param>
    public static IdentityDecision RecoverStores(
        IReadOnlyList<SurvivorFacts> stores, IReadOnlyList<PeerFacts> peers, bool mustAllBeStopped)
    {
        if (mustAllBeStopped && peers.Count > 0)
        {
            return new(Refuse, ClusterIsRunning, peers[0]);
        }

        return stores.Select(store => Recover(store, peers)).MinBy(decision => decision.Outcome)!;
    }

    // ----- Two clusters meet -----

    /// <summary>Decides what a node that has a cluster does: at startup, periodically, and after a pause.</summary>
    /// <param name="self">The node's own facts.</param>
    /// <param name="peers">The other nodes that answer on its node list or at its acceptors' addresses, of any cluster.</param>
    public static IdentityDecision Decide(NodeFacts self, IReadOnlyList<PeerFacts> peers)
    {
        var own = ClusterSide.Of(self, peers);
        return ClusterSide.Group(peers).Where(other => other.Id.Text != own.Id.Text).Select(other => Resolve(self, own, other))
            .Append(self.DuplicateAt is null ? IdentityDecision.Continue : new(Refuse, Duplicate))
            .MaxBy(decision => decision.Outcome)!;
    }

    /// <summary>
    /// Determines whether a silo with this node's id at another endpoint runs on a copy of its data, in which case this node
    /// refuses to start. If the heartbeat does not advance, that silo was an earlier run of this node.
    /// </summary>
    public static bool IsDuplicate(long firstHeartbeat, long laterHeartbeat) => laterHeartbeat > firstHeartbeat;

    /// <summary>Determines whether the process that answers at this node's listed address runs on a copy of its data.</summary>
    public static bool IsDuplicate(NodeId self, long ownProcess, NodeId other, long otherProcess) =>
        other == self && otherProcess != ownProcess;

    /// <summary>Returns the time that another cluster gets to notice a conflict and stop: 10 s by default.</summary>
    public static TimeSpan GracePeriod(TimeSpan operationTimeout) => operationTimeout * 2;

    /// <summary>Determines whether both clusters have a quorum and claim each other's addresses.</summary>
    public static bool IsContested(NodeFacts self, PeerFacts peer) =>
        self.Cluster.HasQuorum && peer is { ProbesThisNode: true, Cluster.HasQuorum: true };

    /// <summary>Determines whether neither side will yield. The lower-ranked one stops within a grace period.</summary>
    public static bool IsStalemate(TimeSpan contestedFor, TimeSpan gracePeriod) => contestedFor >= gracePeriod * 3;

    /// <summary>Selects the peers that are told that this cluster expects a member at their address.</summary>
    /// <remarks>
    /// A peer that does not probe this node has no node list, and only a claim makes it aware of the conflict. A restore is meant
    /// to replace stale nodes, so only a cluster with a quorum claims its address.
    /// </remarks>
    public static IEnumerable<PeerFacts> Claims(NodeFacts self, IReadOnlyList<PeerFacts> peers) =>
        ClusterSide.Group(peers).Where(other => other.Id.Text != self.Cluster.Id.Text && other.Standing != Established
            && (other.Standing == Lone || self.Cluster.HasQuorum)
            && (StandingOf(self.Cluster) > other.Standing || (!self.IsStarting && !other.Peer.ProbesThisNode)))
            .Select(other => other.Peer);

    /// <summary>Decides what a node does when another cluster sends a request meant for a member at its address.</summary>
    /// <remarks>A request is explicit if <see cref="Claims"/> caused it. Any stale node can request a vote.</remarks>
    public static IdentityDecision WhenClaimed(NodeFacts self, ClusterIncarnation claimant, bool isExplicit = false)
    {
        // A restore that was given its peers probes them, and decides in Decide.
        var standing = StandingOf(self.Cluster);
        var isStray = standing == Lone || (standing == Provisional && self.Cluster.IsSoleAcceptor
            && isExplicit && self.NodeList.Count == 0 && !self.UsesDiscovery);
        return isStray && self.Age < Probation && !claimant.Succeeds(self.Cluster.Id)
            ? new(Fence, Displaced) : IdentityDecision.Continue;
    }

    /// <summary>Determines whether a fenced node with nothing on disk restarts and joins the other cluster.</summary>
    /// <remarks>A displaced node would only bootstrap again, as would an in-memory node without <c>-a</c> or <c>-b</c>.</remarks>
    public static bool MayRejoin(IdentityReason reason, bool isInMemory, bool hasSource) =>
        reason != Displaced && (!isInMemory || hasSource);

    /// <summary>Determines whether a node answers reads of the register, which its peers take as proof that it serves.</summary>
    public static bool ReportsQuorum(NodeFacts self) => !self.IsStarting || StandingOf(self.Cluster) != Provisional;

    /// <summary>Judges how much evidence there is that an operator wants a cluster.</summary>
    public static ClusterStanding StandingOf(ClusterFacts cluster)
    {
        if (cluster.Id.IsRecovered)
        {
            return Established;
        }

        if (cluster.Id.IsRestored)
        {
            return cluster.Members > Math.Max(1, cluster.Id.RestoredListLength / 2) ? Established : Provisional;
        }

        return cluster is { Members: 1, IsSoleAcceptor: true } ? Lone : Established;
    }

    private static IdentityDecision Resolve(NodeFacts self, ClusterSide own, ClusterSide other)
    {
        if (own.Id.Succeeds(other.Id))
        {
            return IdentityDecision.Continue;
        }

        // The address at which they met does not count: a backup that is merely tested there replaces nothing.
        var addresses = self.NodeList.Append(self.Address).Where(address => address != other.Peer.Address);
        var cause = FindFence(self, own, other, other.Id.IsRestoredOver(own.Id, addresses));
        if (cause != None)
        {
            return new(Fence, cause, other.Peer);
        }

        if (self.IsStarting && self.NodeList.Contains(other.Peer.Address))
        {
            var (outcome, reason) = ResolveAtStartup(self, own, other);
            return outcome == Continue ? IdentityDecision.Continue : new(outcome, reason, other.Peer);
        }

        var isContested = other.HasQuorum && other.Peer is { ProbesThisNode: true, IsOverdue: true };
        var yields = isContested && (other.Outranks(own) || other.WinsStalemate(own));
        return yields ? new(Refuse, OtherCluster, other.Peer) : IdentityDecision.Continue;
    }

    /// <summary>Finds the proof, if any, that this node's cluster is obsolete.</summary>
    private static IdentityReason FindFence(NodeFacts self, ClusterSide own, ClusterSide other, bool isRestoredOver) =>
        (own.Standing, other.Standing) switch
        {
            _ when other.Id.Succeeds(own.Id) => Recovered,
            (Lone, Provisional) when isRestoredOver && other.HasQuorum => Restored,
            (Lone, Established) when isRestoredOver => Restored,
            (Established, Established) when isRestoredOver && other.HasQuorum && other.Outranks(own) => Restored,

            // Without a quorum, a node cannot know whether its cluster is still provisional.
            (Provisional, _) when !own.HasQuorum => None,

            // A restored cluster that has shrunk counts as provisional again, and an unrelated one may reuse its old addresses.
            (Provisional, Established) when other.HasQuorum && (self.IsStarting || other.Peer.ProbesThisNode) => RestoreAbandoned,

            // A serving node beats a starting one, which has acknowledged nothing in this run and reports no quorum.
            (Provisional, Provisional) when other.HasQuorum => self.IsStarting || other.Outranks(own) ? RestoredTwice : None,
            (Provisional, Provisional) when self.IsStarting && other.Peer.Cluster.IsSoleAcceptor =>
                other.IsNewerThan(own) ? RestoredTwice : None,
            _ => None,
        };

    /// <summary>Decides whether a node starts beside another cluster on its list. It waits where that one may yield.</summary>
    private static (IdentityOutcome, IdentityReason) ResolveAtStartup(NodeFacts self, ClusterSide own, ClusterSide other)
    {
        var waitBriefly = (other.Peer.IsOverdue ? Refuse : Wait, OtherCluster);
        return (own.Standing, other.Standing) switch
        {
            // This needs no timeout. Either this cluster regains its quorum or a majority joins the restored one.
            (Established, Provisional) => other.HasQuorum ? (Wait, RestorePending) : (Continue, None),
            (Established, Lone) or (Provisional, _) => waitBriefly,
            (Established, _) when own.Id.IsRestoredOver(other.Id, [self.Address, other.Peer.Address]) =>
                other.HasQuorum ? waitBriefly : (Continue, None),
            _ => (Refuse, OtherCluster),
        };
    }

    private static (ClusterStanding, bool, int, long) Rank(ClusterSide side) =>
        (side.Standing, side.HasQuorum, side.Running, side.Id.Epoch);

    /// <summary>Compares by a total order, so that of two clusters with the same facts exactly one yields.</summary>
    private static bool Outranks(this ClusterSide side, ClusterSide other) =>
        Rank(side) == Rank(other) ? side.IsNewerThan(other) : Rank(side).CompareTo(Rank(other)) > 0;

    /// <summary>Compares without the number of running nodes, which sides with different node lists count differently.</summary>
    private static bool WinsStalemate(this ClusterSide side, ClusterSide other) =>
        side.Peer.IsStalemate && side.Standing == other.Standing && side.IsNewerThan(other);

    private static bool IsNewerThan(this ClusterSide side, ClusterSide other) =>
        side.Id.Epoch == other.Id.Epoch ? string.CompareOrdinal(side.Id.Text, other.Id.Text) < 0 : side.Id.Epoch > other.Id.Epoch;
}
