using System.Globalization;
using Orleans.Doozer.Protocol.Wire;

namespace Orleans.Doozer.Protocol.Cluster;

/// <summary>The whole cluster as it was found: every known node, who votes, who leads, and whether it can decide.</summary>
internal sealed class ClusterState
{
    private readonly IdPrefixes prefixes;
    private readonly bool decides;
    private readonly IReadOnlyList<NodeAnswer> refusals;

    private ClusterState(MemberFiles control, StatusReport? newest, IReadOnlyList<NodeState> nodes, string leader, bool decides, IReadOnlyList<NodeAnswer> refusals)
    {
        this.refusals = refusals;
        this.decides = decides;
        Name = newest?.ClusterName ?? "";
        ClusterId = newest?.ClusterId ?? "";
        Revision = newest?.Revision ?? 0;
        SlotsRevision = control.Revision;
        Slots = control.Slots;
        Voters = [.. newest?.Voters ?? []];
        RegisterKeepers = [.. (nodes.FirstOrDefault(node => node.Id == leader)?.Report ?? newest)?.Register ?? []];
        Nodes = nodes;
        Leader = leader;
        prefixes = new IdPrefixes(nodes.Select(node => node.Id).Where(id => id.Length > 0));
    }

    internal string Name { get; }

    internal string ClusterId { get; }

    /// <summary>The newest revision that any node told.</summary>
    internal long Revision { get; }

    /// <summary>The CAL slots: who will vote once the change is in force.</summary>
    internal IReadOnlyList<VoteSlot> Slots { get; }

    /// <summary>The revision as of which the slots were read.</summary>
    internal long SlotsRevision { get; }

    /// <summary>Who votes on the next slot of the log.</summary>
    internal IReadOnlyList<string> Voters { get; }

    /// <summary>Who keeps the membership register, by the word of the leader, which makes the voters keep it. None where the silos have another membership table.</summary>
    internal IReadOnlyList<string> RegisterKeepers { get; }

    /// <summary>Voters first, in the order of their slots; then those that follow, then those that are gone.</summary>
    internal IReadOnlyList<NodeState> Nodes { get; }

    /// <summary>Who leads, by the word of the node with the highest ballot; empty when none knows a leader.</summary>
    internal string Leader { get; }

    /// <summary>How many votes the leader gives by itself (<c>--voters</c>); 0 when it gives none, or does not say.</summary>
    internal int VotersWanted => Find(Leader)?.Report?.VotersWanted ?? 0;

    /// <summary>Whether that node says so itself: others may still believe in one that has just died.</summary>
    internal bool LeaderAnswers => Leader.Length > 0 && Find(Leader)?.Report?.Leader == Leader;

    internal int Quorum => (Voters.Count / 2) + 1;

    internal int VotersReachable => Voters.Count(IsReachable);

    /// <summary>Voters that answer, but have no room to keep a vote.</summary>
    internal int VotersFull => Voters.Count(voter => Find(voter)?.Health == NodeHealth.DiskFull);

    internal bool HasQuorum => decides || (Voters.Count > 0 && Voters.Count(CanVote) >= Quorum);

    /// <summary>A majority answers a node, though not whoever asks here.</summary>
    internal bool IsSeenByOthersOnly => decides;

    /// <summary>Whether one more voter may fail.</summary>
    internal VoterReserve Reserve => VoterReserve.Of(this);

    /// <summary>What the nodes want their operator to know, each sentence once.</summary>
    internal IEnumerable<string> Notices =>
        Nodes.SelectMany(NoticesOf).Distinct(StringComparer.Ordinal).Concat(IsMixed
            ? ["The nodes run different versions. Upgrade all of them: what only the newer one can write is refused until then."] : []);

    private int VotersWaiting => Voters.Count(voter => Find(voter)?.Waits == true);

    private int VotersBroken => Voters.Count(voter => Find(voter)?.Health == NodeHealth.Broken);

    private bool IsMixed => Nodes.Select(node => node.Version).Where(version => version.Length > 0).Distinct(StringComparer.Ordinal).Count() > 1;

    /// <summary>What to do when the store cannot decide; null while it can.</summary>
    /// <remarks>Its last line, or a notice, can be the last line of <c>doozer status</c>, which must keep its wording.</remarks>
    internal string? Remedy => HasQuorum || Voters.Count == 0 ? null
        : refusals.Count > 0 ? $"""
            The nodes at {string.Join(", ", refusals.Select(answer => answer.Address))} are running but reject the connection: {refusals[0].Reason}.
            Ask again with the secret or certificate that they have. If the nodes do not all have the same, correct that and restart the others. Nothing is lost: do not use --recover.
            """
        : VotersReachable - VotersBroken >= Quorum ? VotersFull > 0 ? "Free space on the disks that are full; writes then go on by themselves." : null
        : VotersReachable >= Quorum ? "Start the broken nodes again; their logs say why they stopped."
        : $"""
            {(HasLostDisks ? $"Start the old disks of {LostDisks.Join(Replaced)} again if they still exist: then nothing is lost."
                : $"{(Strangers.Count > 0 ? $"{WayHome}. " : "")}Start the voters that are down. With {Quorum - VotersReachable} more of them, writes resume and no data is lost, so wait while that is possible. A node needs a few seconds after it starts.")}
            Only if too many of their disks are permanently lost: {StopOthers}stop the node at {AddressOf(Newest)}, which has the newest data, and start it once at a terminal with --recover and its usual options, such as -d:
                doozerd -l {AddressOf(Newest)} -a {string.Join(',', Addresses)} --recover
            """;

    /// <summary>So many voters came back with new disks that the others are no majority.</summary>
    internal bool HasLostDisks => Replaced.Count > Voters.Count - Quorum;

    /// <summary>The two ways on after that, in a sentence.</summary>
    internal string WayBack => LostDisks.Mend(Replaced, [AddressOf(Newest)]);

    /// <summary>How voters come back at whose addresses another cluster runs; empty when there are none. Without a majority, what they had in this one is needed.</summary>
    internal string WayHome => Strangers.Count == 0 ? ""
        : $"Stop {LostDisks.Join(Strangers)}, and start {(Strangers.Count == 1 ? "it" : "them")} with "
            + (HasQuorum ? $"another, empty data directory and -a {string.Join(',', Addresses)}" : "the data directory that belongs to this cluster");

    private List<string> Strangers => [.. Nodes.Where(node => node.Votes && node.OtherCluster.Length > 0).Select(AddressOf)];

    private List<string> Replaced => [.. Nodes.Where(node => node.Votes && node.IsReplaced).Select(AddressOf)];

    /// <summary>The node that would be the cluster if no majority came back.</summary>
    private NodeState? Newest => Nodes.Where(node => node.Report is { Joined: true }).MaxBy(node => node.Report!.AcceptedSlot);

    /// <summary>A node that recovers makes sure first that it is the only one left with data.</summary>
    private string StopOthers =>
        Nodes.Where(node => node.IsReachable && node != Newest && (node.Votes || node.Entry is not null)).Select(AddressOf).Where(address => address.Length > 0).Order(StringComparer.Ordinal).ToList()
            is { Count: > 0 } others ? $"first stop the other {(others.Count == 1 ? "node" : "nodes")} at {string.Join(", ", others)}; then " : "";

    /// <summary>Where the nodes are to be found. Without a majority nobody tells the address of a voter that is down: then those that the user named count.</summary>
    private IEnumerable<string> Addresses =>
        Nodes.Where(node => node.Votes || node.IsReachable || node.Id.Length == 0).Select(AddressOf).Where(address => address.Length > 0)
            .Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal);

    /// <summary>No node takes more than deletes. While one does, the store is merely too large for the others.</summary>
    internal bool IsStoreFull => Nodes.Any(IsCrowded) && Nodes.All(node => IsCrowded(node) || node.Report is not { Joined: true, Broken: "" });

    /// <summary>The voter without which the store would be too large for all that can lead; null when there is no such one.</summary>
    internal NodeState? LastWithRoom =>
        Nodes.Where(node => node.Votes && CanVote(node.Id)).ToList() is var voters && voters.Exists(IsCrowded) && voters.FindAll(node => !IsCrowded(node)) is [var last] ? last : null;

    /// <summary>All can be written that a user may want to.</summary>
    internal bool TakesWrites => IsHealthy && !IsStoreFull;

    /// <summary>The cluster can decide.</summary>
    internal bool IsHealthy => HasQuorum && (decides || LeaderAnswers);

    /// <summary>One line about all of it.</summary>
    internal string Summary
    {
        get
        {
            string voters = $"{VotersReachable} of {Voters.Count} voters reachable";
            return IsHealthy && IsStoreFull ? $"STORE FULL: it takes only deletes; delete files, or give the nodes more memory; {voters}"
                : decides ? $"{voters} from here, leader {Short(Leader)}, quorum ok{Reserve.Text}"
                : Voters.Count == 0 && Nodes.Any(node => node.Waits) ? "NO QUORUM: no node serves; those that run wait for others"
                : Voters.Count == 0 ? "NO QUORUM: none of the nodes that answered has joined a cluster"
                : !HasQuorum ? $"NO QUORUM: {voters}{(VotersFull > 0 ? $", the disks of {VotersFull} are full" : "")}{(VotersBroken > 0 ? $", {VotersBroken} of them broken" : "")}{(VotersWaiting > 0 ? $", {VotersWaiting} of them cannot serve yet" : "")}"
                : Leader.Length == 0 ? $"NO LEADER: {voters}, none of them knows a leader"
                : !LeaderAnswers ? $"NO LEADER: {voters}, the last known leader {Short(Leader)} is unreachable or no longer leads"
                : $"{voters}, leader {Short(Leader)}, quorum ok{Reserve.Text}";
        }
    }

    /// <summary>Puts together what the nodes said.</summary>
    /// <param name="control">What the store says about its members.</param>
    /// <param name="answers">The nodes' own words; one per address that was asked.</param>
    /// <param name="reference">The newest revision that any node had before these answers were asked for.</param>
    /// <param name="decides">Whether a node has shown that a majority answers it, whoever answers here.</param>
    internal static ClusterState From(MemberFiles control, IReadOnlyList<NodeAnswer> answers, long reference, bool decides = false)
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
        var entries = control.Nodes.ToDictionary(node => node.Id, StringComparer.Ordinal);
        List<NodeState> nodes =
        [
            .. entries.Keys.Concat(voters).Concat(reports.Keys).Distinct()
                .Select(id => builder.Build(id, entries.GetValueOrDefault(id), reports.GetValueOrDefault(id))),
        ];
        nodes.AddRange([.. builder.BuildStrangers(nodes)]);
        IEnumerable<NodeState> ordered = nodes
            .OrderBy(node => RankOf(node, control.Slots)).ThenBy(node => node.Id, StringComparer.Ordinal);
        return new ClusterState(control, newest, [.. ordered], leader, decides, [.. answers.Where(answer => answer.IsRefusal)]);
    }

    internal NodeState? Find(string id) => Nodes.FirstOrDefault(node => node.Id == id);

    /// <summary>What a node wants its operator to know, and what the others show about it.</summary>
    internal IEnumerable<string> NoticesOf(NodeState node) => (IsCrowded(node) && !IsStoreFull ? [DescribeCrowded(node.Report!)] : Array.Empty<string>()).Concat(node.Report?.Notice ?? []);

    /// <summary>What a node lacks that has less memory than others.</summary>
    internal static string DescribeCrowded(StatusReport report) => string.Create(CultureInfo.InvariantCulture,
        $"{ServerError.Printable(report.Address)} has too little memory: the store has {report.Bytes} bytes, and this node takes {report.MaxBytes} (MaxStoreBytes, at most an eighth of the memory it may use). Give it more.");

    internal bool IsReachable(string id) => Find(id)?.IsReachable == true;

    /// <summary>Whether a node would give its vote now, if it had one.</summary>
    internal bool CanVote(string id) => Find(id) is { IsReachable: true, Waits: false, Health: not (NodeHealth.DiskFull or NodeHealth.Broken) };

    /// <summary>So much of an id that no other node's begins with it.</summary>
    internal string Short(string id) => prefixes.Of(id);

    private static bool IsCrowded(NodeState node) => node.Report is { StoreFull: true };

    private static string AddressOf(NodeState? node) => ServerError.Printable(node?.Address ?? "");

    private static int RankOf(NodeState node, IReadOnlyList<VoteSlot> slots)
    {
        int slot = slots.TakeWhile(slot => slot.Holder != node.Id).Count();
        return node.Votes ? slot
            : node.Health == NodeHealth.Gone ? slots.Count + 2
            : slots.Count + 1;
    }
}
