using System.Collections.Immutable;
using Orleans.Doozer.Consensus.Identity;

namespace Orleans.Doozer.Clustering.Tests.Identity;

/// <summary>A rule of an earlier version, put back to show that the exploration detects it.</summary>
public enum InjectedBug
{
    None,

    /// <summary>A node that starts beside any later restore over its addresses is fenced.</summary>
    UnjoinedRestoreFences,

    /// <summary>A recovery considers only the nodes that its own data lists.</summary>
    RecoveryTrustsItsData,

    /// <summary>A cluster with one voter counts as never joined, and so claims no address.</summary>
    VotersCountAsMembers,
}

/// <summary>
/// What the nodes do on their own. Every decision comes from <see cref="IdentityRules"/>; this class only supplies the facts and
/// carries out the result. A check is atomic, and replication is reduced to the sets of members and voters.
/// </summary>
internal sealed class NodeModel(InjectedBug bug)
{
    private readonly Dictionary<string, ImmutableArray<ClusterIncarnation>> _ids = [];

    /// <summary>Gets each distinct decision that stopped a node.</summary>
    public HashSet<(IdentityOutcome Outcome, IdentityReason Reason)> Stops { get; } = [];

    /// <summary>Gets the first violation of invariant 1.</summary>
    public string? Violation { get; private set; }

    /// <summary>Lists the states that one step of one node leads to. Timeouts expire only when nothing else can happen.</summary>
    public List<World> Steps(World world)
    {
        var next = new List<World>();
        foreach (var isOverdue in (bool[])[false, true])
        {
            for (var index = 0; index < world.Size && (!isOverdue || next.Count == 0); index++)
            {
                if (world.IsUp(index))
                {
                    next.AddRange(world[index].Disk.Cluster == 0 ? [Bootstrap(world, index)]
                        : [Replicate(world, index), .. Check(world, index, isOverdue)]);
                    next.RemoveAll(world.Equals);
                }
            }
        }

        return next;
    }

    /// <summary>Restores a backup onto the empty disk of a node, and starts it.</summary>
    public World Restore(World world, int index) =>
        IdentityRules.Restore(Peers(world, index)).Outcome != IdentityOutcome.Continue ? world.With(index, Phase.Stopped)
        : world.Create(index, world[index].HasList ? World.Restored : World.RestoredWithoutList);

    /// <summary>Recovers a node with a confirmation that is valid for its disk, and starts it.</summary>
    public World Recover(World world, int index)
    {
        var disk = world[index].Disk;
        var members = World.IdsOf(disk.Members);
        var peers = Peers(world, index);
        if (bug == InjectedBug.RecoveryTrustsItsData)
        {
            peers = peers.ConvertAll(peer => peer with { IsVoter = false, Cluster = peer.Cluster with { HasQuorum = false } });
        }

        var survivor = new SurvivorFacts(IdOf(world, index), World.IdOf(disk.Node), members, World.IdsOf(disk.Voters));
        if (IdentityRules.Recover(survivor, peers).Outcome != IdentityOutcome.Continue)
        {
            return world.With(index, Phase.Stopped);
        }

        var isRunning = world.All.Any(other =>
            world.Reaches(index, other) && world[other].Disk.Cluster == disk.Cluster && world.HasQuorum(other));
        var recovered = world.Create(index, World.FirstRecovered + disk.Cluster);
        return recovered with { Uninformed = world.Uninformed | (isRunning ? 1 << recovered[index].Disk.Cluster : 0) };
    }

    private static World Replicate(World world, int index)
    {
        if (!world.Serves(index))
        {
            return world;
        }

        // The votes go to three nodes once three are running, and move with a replaced disk.
        var (newest, running) = (world.Newest(index), world.ReachableMembers(index, runningOnly: true));
        var members = newest.Members | running;
        var voters = world.MaxVoters == 3 && int.PopCount(running) == 3 ? running : newest.Voters;
        var version = (byte)(newest.Version + (members != newest.Members || voters != newest.Voters ? 1 : 0));
        var next = world;
        foreach (var other in world.All.Where(other => (world[other].Disk.Node & running) != 0))
        {
            next = next.With(other, world[other].Disk with { Members = members, Voters = voters, Version = version });
        }

        return next;
    }

    private World Bootstrap(World world, int index)
    {
        if (!world[index].HasList)
        {
            return world.Create(index, World.Bootstrapped);
        }

        var answers = world.All.Where(other => world.Reaches(index, other)).ToDictionary(
            other => World.Addresses[other],
            other => new WelcomeReply(IdOf(world, other).Text, "", World.IdOf(world[other].Disk.Node), 0, [], 0));
        var facts = RegisterFacts.Bootstrap(World.IdOf(world[index].Disk.Node), answers);
        var (step, about) = IdentityRules.Bootstrap(World.Addresses[..world.Size], facts);
        if (step != BootstrapStep.Join)
        {
            return step == BootstrapStep.Bootstrap ? world.Create(index, World.Bootstrapped) : world;
        }

        var chosen = IdentityRules.ChooseCluster([.. Peers(world, index).Where(peer => about.Contains(peer.Address))]);
        var source = world[IndexOf(chosen)].Disk;
        return world.With(index, source with { Node = world[index].Disk.Node, Members = 0, Version = 0 })
            .With(index, Phase.Running);
    }

    private List<World> Check(World world, int index, bool isOverdue)
    {
        var (self, peers) = (Self(world, index), Peers(world, index, isOverdue));
        var decision = IdentityRules.Decide(self, peers);
        if (bug == InjectedBug.UnjoinedRestoreFences && self.IsStarting
            && peers.Find(peer => peer.Cluster.Id.IsRestoredOver(self.Cluster.Id, [self.Address])) is { } restored)
        {
            decision = new(IdentityOutcome.Fence, IdentityReason.Restored, restored);
        }

        List<World> next = [Apply(world, index, decision, decision.Peer is { } peer ? IndexOf(peer) : index)];

        // Requests for a voter reach whichever node has the voter's address now, and count as claims too.
        var isSilent = bug == InjectedBug.VotersCountAsMembers && self.Cluster is { Members: 1, IsSoleAcceptor: true };
        var claims = isSilent ? [] : IdentityRules.Claims(self, peers).ToList();
        var claimed = claims.Concat(peers.Where(other =>
            other.Cluster.Id.Text != self.Cluster.Id.Text && HasVoterAt(world[index].Disk, IndexOf(other))));
        foreach (var other in claimed.Select(IndexOf).Distinct())
        {
            var isExplicit = claims.Exists(claim => IndexOf(claim) == other);
            var yields = IdentityRules.WhenClaimed(Self(world, other), self.Cluster.Id, isExplicit);
            if (yields.Outcome == IdentityOutcome.Fence)
            {
                next.Add(Apply(world, other, yields, index));
            }
        }

        return next;
    }

    private World Apply(World world, int index, IdentityDecision decision, int other)
    {
        if (decision.Outcome <= IdentityOutcome.Wait)
        {
            return decision.Outcome == IdentityOutcome.Wait ? world : world.With(index, Phase.Running);
        }

        Stops.Add((decision.Outcome, decision.Reason));
        var (isFence, winner) = (decision.Outcome == IdentityOutcome.Fence, world[other].Disk.Cluster);
        var isMajority = world.HasQuorum(index)
            && int.PopCount(world.ReachableMembers(index) & world.Newest(index).Members) > world.Size / 2;
        var isConfirmed = decision.Reason == IdentityReason.Recovered && (world.Uninformed & (1 << winner)) == 0;
        if (isMajority && !isConfirmed && (isFence || world[index].Phase == Phase.Running))
        {
            Violation ??= $"invariant 1: a minority stopped node {index} of a running majority ({decision.Reason})";
        }

        return world.With(index, world[index].Disk with { FencedBy = isFence ? winner : default }).With(index, Phase.Stopped);
    }

    private static int IndexOf(PeerFacts peer) => Array.IndexOf(World.Addresses, peer.Address);

    private static bool HasVoterAt(Disk disk, int index) => (disk.Voters & (0x09249249 << index)) != 0;

    private static bool Probes(World world, int from, int to) => world[from].HasList || HasVoterAt(world[from].Disk, to);

    private ClusterIncarnation IdOf(World world, int index)
    {
        if (!_ids.TryGetValue(world.History, out var ids))
        {
            _ids[world.History] = ids = World.Ids(world.History, world.Size);
        }

        return ids[world[index].Disk.Cluster];
    }

    private ClusterFacts Facts(World world, int index, bool hasQuorum, bool isOwn)
    {
        // A peer learns of non-voters only through a successful read.
        var own = world[index].Disk;
        var known = hasQuorum ? world.Newest(index) : own;
        var knowsRows = bug != InjectedBug.VotersCountAsMembers && (hasQuorum || (isOwn && (own.Voters & own.Node) != 0));
        return new(
            IdOf(world, index), int.PopCount(own.Voters | (knowsRows ? known.Members : 0)), own.Voters == own.Node, hasQuorum);
    }

    private NodeFacts Self(World world, int index) =>
        new(Facts(world, index, world.HasQuorum(index), isOwn: true), World.Addresses[index],
            world[index].HasList ? World.Addresses[..world.Size] : [])
        {
            IsStarting = world[index].Phase == Phase.Starting,
            Age = TimeSpan.Zero,
        };

    private List<PeerFacts> Peers(World world, int index, bool isOverdue = false)
    {
        var peers = new List<PeerFacts>();
        for (var other = 0; other < world.Size; other++)
        {
            var disk = world[other].Disk;
            if (other != index && disk.Cluster != 0 && world.Reaches(index, other) && Probes(world, index, other))
            {
                var hasQuorum = world.HasQuorum(other) && IdentityRules.ReportsQuorum(Self(world, other));
                peers.Add(new(World.Addresses[other], World.IdOf(disk.Node), Facts(world, other, hasQuorum, isOwn: false))
                {
                    IsVoter = (disk.Voters & disk.Node) != 0,
                    ProbesThisNode = Probes(world, other, index),
                    IsOverdue = isOverdue,
                });
            }
        }

        return peers;
    }
}
