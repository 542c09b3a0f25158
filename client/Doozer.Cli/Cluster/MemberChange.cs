using System.Globalization;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Cluster;

/// <summary>A validated change of the voters: the slots to write, and their expected revisions.</summary>
/// <param name="Node">The node to promote or demote.</param>
/// <param name="Seen">All slots at the time of the validation.</param>
/// <param name="Slots">The slots to write, as they were read. A slot to create has revision 0.</param>
/// <param name="Voters">The voters after the change.</param>
/// <param name="Warning">A warning for the operator, or null.</param>
internal sealed record MemberChange(
    NodeState Node, IReadOnlyList<VoteSlot> Seen, IReadOnlyList<VoteSlot> Slots, IReadOnlyList<string> Voters, string? Warning)
{
    /// <summary>The voter that the node replaces; null if it replaces none.</summary>
    internal string? Replaced { get; private init; }

    /// <summary>Validates and plans the promotion of a node to voter.</summary>
    /// <exception cref="CommandException">The change is rejected. The message gives the cause and the remedy.</exception>
    internal static MemberChange Add(ClusterState state, string nodeName, int? number, bool force)
    {
        NodeState node = NodeFinder.Find(state, nodeName);
        string shortId = state.Short(node.Id);
        if (state.Slots.FirstOrDefault(slot => slot.Holder == node.Id) is { } held)
        {
            // A standby node may have regained a slot. In that case, only its standby file remains to be deleted.
            return node.Entry?.IsStandby == true
                ? new MemberChange(node, state.Slots, [], HoldersOf(state.Slots), Warning: null)
                : throw new CommandException($"node {shortId} is already a voter: it has the slot {held.Path}");
        }

        VoteSlot target = ChooseSlot(state, node, number);
        if (!force)
        {
            RequireHealthy(state);
            RequireNoProblem(state, node);
        }

        List<string> voters = [.. HoldersOf(state.Slots).Where(holder => holder != target.Holder), node.Id];
        RequireQuorum(state, voters, "with", shortId, force);
        return new MemberChange(node, state.Slots, [target], voters, WarnIfEven(voters.Count))
        {
            Replaced = target.Holder.Length > 0 ? target.Holder : null,
        };
    }

    /// <summary>Validates and plans the demotion of a voter.</summary>
    /// <exception cref="CommandException">The change is rejected. The message gives the cause and the remedy.</exception>
    internal static MemberChange Remove(ClusterState state, string nodeName, bool force)
    {
        NodeState node = NodeFinder.Find(state, nodeName);
        string shortId = state.Short(node.Id);
        List<VoteSlot> held = [.. state.Slots.Where(slot => slot.Holder == node.Id)];
        if (held.Count == 0)
        {
            throw new CommandException($"node {shortId} is not a voter; 'doozer members' lists the voters");
        }

        List<string> voters = HoldersOf(state.Slots);
        voters.Remove(node.Id);
        if (voters.Count == 0)
        {
            throw new CommandException(
                $"node {shortId} is the last voter: without it the cluster could never write again; add another voter first");
        }

        if (!force)
        {
            RequireHealthy(state);
        }

        RequireQuorum(state, voters, "without", shortId, force);
        bool hasSuccessor = voters.Count < state.VotersWanted && state.SuccessorsOf(node.Id).Any(other => other.Problem is null);
        return new MemberChange(node, state.Slots, held, voters, hasSuccessor ? null : WarnIfEven(voters.Count));
    }

    private static List<string> HoldersOf(IReadOnlyList<VoteSlot> slots) =>
        [.. slots.Select(slot => slot.Holder).Where(holder => holder.Length > 0).Distinct()];

    private static VoteSlot ChooseSlot(ClusterState state, NodeState node, int? number)
    {
        if (number is null)
        {
            // After an operator demotes a voter, the cluster promotes another node. Adding a slot after each repair would
            // therefore exceed the configured number of voters.
            bool areEnough = state.VotersWanted > 0 && HoldersOf(state.Slots).Count >= state.VotersWanted;
            int next = state.Slots.Max(slot => slot.Number) + 1 ?? 0;
            return state.Slots.FirstOrDefault(slot => slot.Holder.Length == 0)
                ?? (areEnough ? ChooseReplaced(state, node) : Unused(next));
        }

        VoteSlot chosen = state.Slots.FirstOrDefault(slot => slot.Number == number) ?? Unused(number.Value);
        return chosen.Holder.Length == 0
            ? chosen
            : throw new CommandException(
                $"the slot {chosen.Path} belongs to node {state.Short(chosen.Holder)}; "
                + "remove that node first, or leave out --slot");
    }

    /// <summary>
    /// Chooses the least useful voter to replace. In order, it prefers a node that cannot vote, one that shares a zone, one that
    /// is not the leader, and the most recently added.
    /// </summary>
    private static VoteSlot ChooseReplaced(ClusterState state, NodeState node) => state.Slots
        .OrderBy(slot => state.CanVote(slot.Holder))
        .ThenBy(slot => SharedZones(
            [node, .. state.Slots.Where(other => other.Holder != slot.Holder).Select(other => state.Find(other.Holder))]))
        .ThenBy(slot => slot.Holder == state.Leader)
        .ThenByDescending(slot => slot.Revision)
        .First();

    private static int SharedZones(IEnumerable<NodeState?> nodes) => nodes
        .Where(node => node is { Zone.Length: > 0 })
        .GroupBy(node => node!.Zone, StringComparer.Ordinal)
        .Sum(zone => zone.Count() * (zone.Count() - 1));

    private static VoteSlot Unused(int number) => new(number.ToString(CultureInfo.InvariantCulture), "", DoozerRevision.Missing);

    private static void RequireHealthy(ClusterState state)
    {
        if (!state.IsHealthy)
        {
            throw new CommandException(
                $"the cluster cannot change its voters now ({state.Summary}); "
                + "start the voters that are down, or use --force to try anyway");
        }
    }

    private static void RequireNoProblem(ClusterState state, NodeState node)
    {
        if (node.Problem is { } problem)
        {
            string explanation = problem.Explain(AffectedNodes.ByAddress(state, [node]));
            throw new CommandException($"cannot add node {state.Short(node.Id)} without --force: {explanation}");
        }
    }

    private static void RequireQuorum(ClusterState state, List<string> voters, string preposition, string shortId, bool force)
    {
        int able = voters.Count(state.CanVote);
        if (!force && able < (voters.Count / 2) + 1)
        {
            string qualifier = able < voters.Count(state.IsReachable) ? " and able to vote" : "";
            throw new CommandException(
                $"{preposition} node {shortId} only {able} of {voters.Count} voters would be reachable{qualifier}: "
                + "without a majority no client could write; start the other voters first, or use --force to do it anyway");
        }
    }

    private static string? WarnIfEven(int count) =>
        count % 2 == 0 ? $"{count} voters tolerate no more failures than {count - 1}; use an odd number" : null;
}
