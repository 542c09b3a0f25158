using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;

namespace Orleans.Doozer.Operations.Health;

/// <summary>One observation of a cluster: its nodes, voters and leader, and whether it has a quorum.</summary>
internal sealed class ClusterState
{
    private readonly IdPrefixes _prefixes;

    private ClusterState(MemberFiles members, StatusReport? newest, IReadOnlyList<NodeState> nodes, string leader)
    {
        Name = newest?.ClusterName ?? "";
        ClusterId = newest?.ClusterId ?? "";
        Revision = newest?.Revision ?? 0;
        SlotsRevision = members.Revision;
        Slots = members.Slots;
        Voters = [.. newest?.Voters ?? []];
        RegisterAcceptors = [.. (nodes.FirstOrDefault(node => node.Id == leader)?.Report ?? newest)?.Register ?? []];
        Nodes = nodes;
        Leader = leader;
        DisplayName = newest is { HasDisplayName: true } ? newest.DisplayName : Name;
        Difference = StateDifference.Find(Reports);
        _prefixes = new IdPrefixes(nodes.Select(node => node.Id).Where(id => id.Length > 0));
    }

    internal string Name { get; }

    /// <summary>Gets the name for operators, which is the application's <c>ClusterId</c> for most embedded stores.</summary>
    internal string DisplayName { get; }

    internal string ClusterId { get; }

    /// <summary>Gets the name of the observed store, or an empty string if no node answered.</summary>
    internal string Store => Reports.FirstOrDefault()?.Store ?? "";

    /// <summary>Gets the names of the other stores that the nodes serve.</summary>
    internal IEnumerable<string> OtherStores =>
        Reports.SelectMany(report => report.Stores).Except([Store]).Order(StringComparer.Ordinal);

    /// <summary>Gets whether the nodes are silos of an application.</summary>
    internal bool IsEmbedded => Nodes.Any(node => node.Entry?.EmbeddedAs is not null);

    /// <summary>Gets whether the leader moves the membership register, which older embedded silos do not support.</summary>
    internal bool MovesRegister => Nodes.All(node => node.Entry?.HasRegister != false);

    /// <summary>Gets the revision of the node with the highest applied slot.</summary>
    internal long Revision { get; }

    /// <summary>Gets the CAL slots, which name the voters once all pending changes have taken effect.</summary>
    internal IReadOnlyList<VoteSlot> Slots { get; }

    /// <summary>Gets the revision at which the slots were read.</summary>
    internal long SlotsRevision { get; }

    /// <summary>Gets the ids of the voters of the next log slot.</summary>
    internal IReadOnlyList<string> Voters { get; }

    internal IEnumerable<NodeState> VoterNodes => Voters.Select(Find).OfType<NodeState>();

    /// <summary>Gets the nodes that store the membership register. Empty if the silos use another membership table.</summary>
    internal IReadOnlyList<string> RegisterAcceptors { get; }

    /// <summary>Gets the voters in slot order, then the reachable non-voters, then the unreachable ones.</summary>
    internal IReadOnlyList<NodeState> Nodes { get; }

    /// <summary>Gets the leader according to the node with the highest ballot, or an empty string.</summary>
    internal string Leader { get; }

    /// <summary>Gets the answers of the nodes that rejected the observer's credentials.</summary>
    internal IReadOnlyList<NodeAnswer> Refusals { get; private init; } = [];

    /// <summary>Gets whether a node confirmed a quorum that the observer cannot reach itself.</summary>
    internal bool IsQuorumConfirmed { get; private init; }

    /// <summary>Gets the leader's <c>--voters</c> setting, or 0 if it is unknown.</summary>
    internal int VotersWanted => Find(Leader)?.Report?.VotersWanted ?? 0;

    /// <summary>Gets whether the leader itself reports that it leads. Other nodes may still name a crashed leader.</summary>
    internal bool LeaderAnswers => Leader.Length > 0 && Find(Leader)?.Report?.Leader == Leader;

    internal int Quorum => (Voters.Count / 2) + 1;

    internal int VotersReachable => Voters.Count(IsReachable);

    internal bool HasQuorum => IsQuorumConfirmed || (Voters.Count > 0 && Voters.Count(CanVote) >= Quorum);

    /// <summary>Gets whether the cluster can commit log entries.</summary>
    internal bool IsHealthy => HasQuorum && (IsQuorumConfirmed || LeaderAnswers);

    /// <summary>Gets whether the leader, or else every serving node, has no room, so that the store cannot grow.</summary>
    internal bool IsStoreFull => Find(Leader) is { LacksRoom: true }
        || (Nodes.Any(node => node.LacksRoom)
            && Nodes.All(node => node.LacksRoom || node.Report is not { Joined: true, Broken: "" }));

    /// <summary>Gets how full the store is on the leader, whose limits decide, or else on the fullest node.</summary>
    internal StoreCapacity? Capacity => Find(Leader)?.Capacity ?? Nodes.MaxBy(node => node.Capacity?.Urgency)?.Capacity;

    /// <summary>Gets whether all kinds of writes succeed.</summary>
    internal bool TakesWrites => IsHealthy && !IsStoreFull;

    /// <summary>Gets the only working voter that has enough room for the store, if there are others that do not.</summary>
    internal NodeState? LastWithRoom
    {
        get
        {
            List<NodeState> working = [.. VoterNodes.Where(node => CanVote(node.Id))];
            return working.Count > 1 && working.FindAll(node => !node.LacksRoom) is [var last] ? last : null;
        }
    }

    /// <summary>Gets what the nodes with a full store need more of.</summary>
    internal string LackingResource =>
        Nodes.Any(node => node is { LacksRoom: true, Capacity.Resource: CapacityResource.Disk }) ? "disk space" : "memory";

    /// <summary>Gets the advice that replaces "delete files" while deletes would fill a voter's disk, or else null.</summary>
    internal string? DiskSpaceRemedy
    {
        get
        {
            // The leader also reports the need of its majority, so its own disk may be large.
            List<NodeState> nodes = [.. VoterNodes.Where(node => node.NeedsDiskSpace)];
            if (nodes.Count == 0)
            {
                return null;
            }

            NodeState first = nodes.Find(node => node.Id != Leader) ?? nodes[0];
            return $"First give {NameOf(first)} more disk space: no snapshot fits there, so deletes free no space.";
        }
    }

    /// <summary>Gets whether one more voter may fail.</summary>
    internal VoterReserve Reserve => VoterReserve.Of(this);

    /// <summary>Gets the summary line of <c>doozer status</c>.</summary>
    internal string Summary => StatusLine.Of(this);

    /// <summary>Gets the description of two separate copies of the store, or null if there is one copy.</summary>
    internal string? Split => StoreCopies.Describe(this);

    /// <summary>Gets the difference between the nodes' checksums, or null if they agree.</summary>
    internal StateDifference? Difference { get; }

    /// <summary>Gets the procedure that restores a single quorum, or null if none is needed.</summary>
    internal string? Remedy => Split is null ? QuorumRemedy.Of(this) : StoreCopies.Remedy;

    internal IEnumerable<string> Notices => ClusterNotices.Of(this);

    private IEnumerable<StatusReport> Reports => Nodes.Select(node => node.Report).OfType<StatusReport>();

    /// <summary>
    /// Combines the nodes' answers, and asks <paramref name="witness"/> before reporting an outage. An observer outside the
    /// nodes' network, such as the host of containers, may be unable to reach nodes that reach each other.
    /// </summary>
    /// <param name="members">The member files of the store.</param>
    /// <param name="answers">One answer for each address that was asked.</param>
    /// <param name="reference">The newest revision that any node had before it was asked. Lag is measured from it.</param>
    /// <param name="witness">A node that has joined and knows a leader, or null if there is none.</param>
    /// <param name="cancellationToken">Cancels the witness's read.</param>
    internal static async Task<ClusterState> EvaluateAsync(
        MemberFiles members, IReadOnlyList<NodeAnswer> answers, long reference, INodeProbe? witness,
        CancellationToken cancellationToken)
    {
        ClusterState state = From(members, answers, reference);

        // A read vouches for unreachable voters only if its quorum cannot have included a voter that is unable to write.
        bool needsRecheck = !state.IsHealthy && !state.VoterNodes.Any(node => node.Problem is { AnswersOnlyReads: true });
        return needsRecheck && witness is not null && await witness.ReachesQuorumAsync(cancellationToken)
            ? From(members, answers, reference, isQuorumConfirmed: true)
            : state;
    }

    /// <summary>Combines the nodes' answers without further requests.</summary>
    internal static ClusterState From(
        MemberFiles members, IReadOnlyList<NodeAnswer> answers, long reference, bool isQuorumConfirmed = false)
    {
        var reports = new Dictionary<string, NodeAnswer>(StringComparer.Ordinal);
        foreach (NodeAnswer answer in answers.Where(answer => answer.Report is not null))
        {
            reports.TryAdd(answer.Report!.Node, answer);
        }

        List<StatusReport> joined = [.. reports.Values.Select(answer => answer.Report!).Where(report => report.Joined)];
        StatusReport? newest = joined.MaxBy(report => report.AppliedSlot);
        string leader = joined.Where(report => report.Leader.Length > 0).MaxBy(report => report.BallotRound)?.Leader ?? "";
        string[] voters = [.. newest?.Voters ?? []];
        var builder = new NodeStateBuilder(voters, leader, reference, answers);
        var entries = members.Nodes.ToDictionary(node => node.Id, StringComparer.Ordinal);
        List<NodeState> nodes =
        [
            .. entries.Keys.Concat(voters).Concat(reports.Keys).Distinct()
                .Select(id => builder.Build(id, entries.GetValueOrDefault(id), reports.GetValueOrDefault(id))),
        ];
        nodes.AddRange([.. builder.BuildUnknown(nodes)]);
        IEnumerable<NodeState> ordered = nodes
            .OrderBy(node => RankOf(node, members.Slots)).ThenBy(node => node.Id, StringComparer.Ordinal);
        return new ClusterState(members, newest, [.. ordered], leader)
        {
            IsQuorumConfirmed = isQuorumConfirmed,
            Refusals = [.. answers.Where(answer => answer.IsRefusal)],
        };
    }

    internal NodeState? Find(string id) => Nodes.FirstOrDefault(node => node.Id == id);

    internal int CountVoters(NodeProblem problem) => VoterNodes.Count(node => node.Problem == problem);

    internal bool IsReachable(string id) => Find(id)?.IsReachable == true;

    /// <summary>Returns whether a node could vote now if it were a voter.</summary>
    internal bool CanVote(string id) => Find(id) is { Problem: not { PreventsVoting: true } };

    /// <summary>Returns the reachable followers from which the leader would fill the slot of a removed voter.</summary>
    internal IEnumerable<NodeState> SuccessorsOf(string removed)
    {
        bool allowsMemory = VoterNodes.All(voter => voter.Id == removed || voter.IsInMemory);
        return Nodes.Where(node => node is { Votes: false, IsReachable: true, Entry.IsStandby: false } && node.Id != removed
            && (allowsMemory || !node.IsInMemory));
    }

    /// <summary>Returns the shortest prefix that identifies a node.</summary>
    internal string Short(string id) => _prefixes.Of(id);

    /// <summary>Returns a node's address if it is known, because machines cloned from one image share a host name.</summary>
    internal string NameOf(NodeState node) => ServerError.Printable(
        node.Address.Length > 0 ? node.Address : node.HostName.Length > 0 ? node.HostName : Short(node.Id));

    private static int RankOf(NodeState node, IReadOnlyList<VoteSlot> slots)
    {
        int slot = slots.TakeWhile(slot => slot.Holder != node.Id).Count();
        return node.Votes ? slot
            : node.Health == NodeHealth.Gone ? slots.Count + 2
            : slots.Count + 1;
    }
}
