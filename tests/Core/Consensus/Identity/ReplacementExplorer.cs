using System.Numerics;
using Orleans.Doozer.Consensus.Identity;

namespace Orleans.Doozer.Consensus.Tests.Identity;

/// <summary>
/// Explores every order of writes, outages, two damaged disks, confirmations, moves and changes of voters among five nodes with
/// two stores and the register. A write is lost once no journal that is still in place holds it, not even a damaged one.
/// </summary>
/// <param name="layout">The voters of the stores and of the register, such as "012 234 012".</param>
internal sealed class ReplacementExplorer(string layout)
{
    private const string Cluster = "cluster";
    private const int Nodes = 5;
    private const int All = (1 << Nodes) - 1;
    private const int Register = 2;

    private static readonly string[] Stores = ["default", "state"];

    private readonly int[] _voters = [.. layout.Split(' ').Select(group => group.Sum(node => 1 << (node - '0')))];
    private readonly Dictionary<(State, int), bool> _decisions = [];

    public Func<DamagedNode, IReadOnlyList<ReplacementPeer>, ReplacementDecision> Rule { get; init; } = ReplacementRules.Decide;

    /// <summary>Returns the kinds of violations.</summary>
    public SortedSet<string> Explore()
    {
        var violations = new SortedSet<string>(StringComparer.Ordinal);
        var seen = _voters.Select((voters, group) => new State { Group = group, Holders = voters }).ToHashSet();
        var pending = new Queue<State>(seen);
        while (pending.TryDequeue(out var state))
        {
            if (state.Holders == 0)
            {
                violations.Add("lost write");
                continue;
            }

            var canDecide = Enumerable.Range(0, _voters.Length).All(group => IsMajority(Working(state, group), group));
            if (canDecide && Each(state.Damaged).Any(node => !MayReplace(state, node)))
            {
                violations.Add("needless wait");
            }

            foreach (var next in NodeSteps(state).Concat(GroupSteps(state)).Where(seen.Add))
            {
                pending.Enqueue(next);
            }
        }

        return violations;
    }

    private static int Count(int nodes) => BitOperations.PopCount((uint)nodes);

    private static IEnumerable<int> Each(int nodes) =>
        Enumerable.Range(0, Nodes).Select(index => 1 << index).Where(node => (nodes & node) != 0);

    private static NodeId IdOf(int node, int renewed) =>
        NodeId.Parse($"{((renewed & node) == 0 ? "OLD" : "NEW")}{BitOperations.Log2((uint)node)}");

    private bool IsMajority(int nodes, int group) => Count(nodes) > Count(_voters[group]) / 2;

    private int Working(State state, int group) =>
        _voters[group] & ~state.Damaged & ~state.Down & (~state.Moved | state.PromotedIn(group));

    private IEnumerable<State> NodeSteps(State state)
    {
        yield return state with { Down = 0 };
        foreach (var node in Each(All))
        {
            yield return state with { Down = node };
            if ((state.Moved & node) == 0 && Count(state.Damaged | state.Moved) < 2)
            {
                yield return state with { Damaged = state.Damaged | node };
            }
        }

        foreach (var node in Each(state.Damaged).Where(node => MayReplace(state, node)))
        {
            yield return state with { Confirmed = state.Confirmed | node };
        }

        // Any other step can come between a confirmation and its move.
        foreach (var node in Each(state.Confirmed))
        {
            yield return state with
            {
                Damaged = state.Damaged & ~node,
                Confirmed = state.Confirmed & ~node,
                Holders = state.Holders & ~node,
                Moved = state.Moved | node,
            };
        }
    }

    private IEnumerable<State> GroupSteps(State state)
    {
        foreach (var group in Enumerable.Range(0, _voters.Length))
        {
            var working = Working(state, group);
            var smallest = (Count(_voters[group]) / 2) + 1;
            foreach (var quorum in Enumerable.Range(1, All).Where(nodes => (nodes & ~working) == 0 && Count(nodes) == smallest))
            {
                // A change of voters is a write too.
                var written = group == state.Group ? state with { Holders = quorum } : state;
                yield return written;
                foreach (var node in Each(state.Moved & _voters[group] & ~state.Down))
                {
                    yield return written with { Promoted = state.Promoted | (node << (group * Nodes)) };
                }
            }
        }
    }

    private bool MayReplace(State state, int node)
    {
        var key = (state with { Group = 0, Holders = 0, Confirmed = 0 }, node);
        if (!_decisions.TryGetValue(key, out var replaces))
        {
            var self = new DamagedNode(IdOf(node, state.Moved), Cluster, Stores) { ListsOthers = true };
            var answers = Each(All & ~state.Down).Select(peer => Answer(state, peer)).ToList();
            replaces = Rule(self, answers).Step == ReplacementStep.Replace;
            _decisions.Add(key, replaces);
        }

        return replaces;
    }

    /// <summary>Answers as favorably as a node can: reads succeed, and no leader has noticed the loss of its majority.</summary>
    private ReplacementPeer Answer(State state, int node)
    {
        var id = IdOf(node, state.Moved);
        var votes = Stores.Select((name, group) => new StoreVote(name, LeaderOf(group), VotersOf(group), VotersOf(group)));
        return new(id, Cluster, "local", IsListed: true)
        {
            Report = new(id, Cluster, CanWrite: (state.Damaged & node) == 0, Stores, [.. votes]),
            Acceptors = VotersOf(Register),
        };

        NodeId LeaderOf(int group) => Each(Working(state, group)).Select(voter => IdOf(voter, state.Moved)).FirstOrDefault();

        NodeId[] VotersOf(int group) => [.. Each(_voters[group]).Select(voter => IdOf(voter, state.PromotedIn(group)))];
    }

    /// <summary>A state of the cluster. Each set of nodes is a bit mask.</summary>
    /// <param name="Group">The store, or the register, whose last write is followed.</param>
    /// <param name="Holders">The nodes whose journal holds that write.</param>
    /// <param name="Down">The unreachable node, if any.</param>
    /// <param name="Damaged">The nodes whose damaged journal is in place.</param>
    /// <param name="Confirmed">Those of them that have decided to move it.</param>
    /// <param name="Moved">The nodes that run under a new ID.</param>
    /// <param name="Promoted">For each group, the new IDs that have taken over their vote.</param>
    private readonly record struct State(int Group, int Holders, int Down, int Damaged, int Confirmed, int Moved, int Promoted)
    {
        public int PromotedIn(int group) => (Promoted >> (group * Nodes)) & All;
    }
}
