using System.Collections.Immutable;
using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.Clustering.Tests.Identity;

internal enum Phase : byte
{
    Down,
    Starting,
    Running,
    Paused,

    /// <summary>Exited because of an identity rule.</summary>
    Stopped,
}

/// <summary>A data directory. A set of nodes is a bit mask; a node's bit identifies its address and its disk.</summary>
/// <param name="Node">The node's bit.</param>
/// <param name="Cluster">The index of its cluster in <see cref="World.Ids"/>, or 0 for none.</param>
/// <param name="Members">The nodes that it knows to have joined.</param>
/// <param name="Voters">The voters that it knows.</param>
/// <param name="Version">Counts the membership changes that it knows.</param>
/// <param name="FencedBy">The cluster for which it was fenced, or 0.</param>
internal readonly record struct Disk(
    int Node, byte Cluster = 0, int Members = 0, int Voters = 0, byte Version = 0, byte FencedBy = 0);

/// <summary>The machine at one address, with the disk that was last removed from it.</summary>
internal readonly record struct Machine(Disk Disk, Disk Spare = default, Phase Phase = Phase.Down, bool HasList = true);

/// <summary>One state of the exploration: up to three machines, the network, and how many operator actions remain.</summary>
internal readonly record struct World(int Size, int MaxVoters, int Budget)
{
    /// <summary>The kinds of cluster, in the order of <see cref="Ids"/>.</summary>
    public const int Bootstrapped = 0, Restored = 1, RestoredWithoutList = 2, FirstRecovered = 3;

    public static readonly string[] Addresses = ["a:1", "b:1", "c:1"];

    private static readonly NodeId[] NodeIds = [.. Enumerable.Range(0, 32).Select(bit => NodeId.Parse($"N{bit}"))];

    public Machine A { get; init; }

    public Machine B { get; init; }

    public Machine C { get; init; }

    /// <summary>Gets the address that is partitioned from the others, or -1.</summary>
    public int Isolated { get; init; } = -1;

    /// <summary>
    /// Gets the clusters in order of creation, one digit each: a kind, or <see cref="FirstRecovered"/> plus a parent.
    /// </summary>
    public string History { get; init; } = "";

    /// <summary>
    /// Gets the recovered clusters, as a bit mask, whose predecessor had a reachable quorum at the confirmation.
    /// </summary>
    public int Uninformed { get; init; }

    public IEnumerable<int> All => Enumerable.Range(0, Size);

    public Machine this[int index] => index switch { 0 => A, 1 => B, _ => C };

    public static NodeId IdOf(int node) => NodeIds[int.Log2(node)];

    public static List<NodeId> IdsOf(int nodes) => [.. NodeIds.Where((_, bit) => (nodes & (1 << bit)) != 0)];

    /// <summary>Builds the real ids of the clusters in a history. Index 0 stands for no cluster.</summary>
    public static ImmutableArray<ClusterIncarnation> Ids(string history, int size)
    {
        List<ClusterIncarnation> ids = [ClusterIncarnation.Parse("")];
        foreach (var kind in history.Select(digit => digit - '0'))
        {
            ids.Add(kind switch
            {
                Bootstrapped => ClusterIncarnation.Parse($"c{ids.Count}"),
                Restored => ClusterIncarnation.Restore($"c{ids.Count}", ids.Count, Addresses[..size]),
                RestoredWithoutList => ClusterIncarnation.Restore($"c{ids.Count}", ids.Count, []),
                _ => ids[kind - FirstRecovered].Recover(ids.Count),
            });
        }

        return [.. ids];
    }

    public World With(int index, Machine machine) =>
        index switch { 0 => this with { A = machine }, 1 => this with { B = machine }, _ => this with { C = machine } };

    public World With(int index, Phase phase) => With(index, this[index] with { Phase = phase });

    public World With(int index, Disk disk) => With(index, this[index] with { Disk = disk });

    public bool IsUp(int index) => this[index].Phase is Phase.Starting or Phase.Running;

    public bool Reaches(int from, int to) => IsUp(to) && (from == to || (from != Isolated && to != Isolated));

    /// <summary>Gets the nodes of a node's cluster that it reaches, including itself.</summary>
    public int ReachableMembers(int index, bool runningOnly = false)
    {
        var nodes = 0;
        for (var other = 0; other < Size; other++)
        {
            var counts = Reaches(index, other) && this[other].Disk.Cluster == this[index].Disk.Cluster
                && (!runningOnly || this[other].Phase == Phase.Running);
            nodes |= counts ? this[other].Disk.Node : 0;
        }

        return nodes;
    }

    /// <summary>Gets the newest membership that a node can learn from the members that it reaches.</summary>
    public Disk Newest(int index)
    {
        var newest = this[index].Disk;
        for (var other = 0; other < Size; other++)
        {
            var disk = this[other].Disk;
            newest = Reaches(index, other) && disk.Cluster == newest.Cluster && disk.Version > newest.Version ? disk : newest;
        }

        return newest;
    }

    public bool HasQuorum(int index, bool runningOnly = false) =>
        this[index].Disk.Cluster != 0 && Newest(index).Voters is var voters
        && int.PopCount(voters & ReachableMembers(index, runningOnly)) > int.PopCount(voters) / 2;

    public bool Serves(int index) => this[index].Phase == Phase.Running && HasQuorum(index, runningOnly: true);

    /// <summary>Installs an empty disk with a new node id, and keeps the old disk as the spare.</summary>
    public World ReplaceDisk(int index)
    {
        var machine = this[index];
        var node = Math.Max(machine.Disk.Node, machine.Spare.Node) << Addresses.Length;
        return With(index, new Machine(new(node), machine.Disk));
    }

    /// <summary>Makes a node the only member of a new cluster, and starts it.</summary>
    public World Create(int index, int kind)
    {
        var node = this[index].Disk.Node;
        return (this with { History = History + (char)('0' + kind) })
            .With(index, new Disk(node, (byte)(History.Length + 1), node, node, 1)).With(index, Phase.Starting);
    }
}
