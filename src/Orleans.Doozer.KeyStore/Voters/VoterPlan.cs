using System.Globalization;
using System.Text;
using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.KeyStore;

/// <summary>
/// Computes the assignment of CAL slots from their current holders, the unresponsive voters and the candidates. Each change is
/// a compare-and-set on its slot, so an operator's earlier change wins.
/// </summary>
/// <remarks>
/// An even number of voters tolerates no more failures than one voter fewer: 2k and 2k+1 voters both need a majority of k+1. A
/// silent voter is therefore replaced if there is a candidate, and otherwise removed only if an odd number remains. Removing
/// one of three voters would not lower the majority, and would lose the store if another disk failed before the silent node
/// returned. A new voter may have just failed unnoticed, so votes are added only if the store keeps its quorum without one of
/// the new voters. For example, three voters with one silent do not become four: if the new voter were dead too, nothing could
/// ever be decided again.
/// </remarks>
internal static class VoterPlan
{
    /// <summary>Plans the next change.</summary>
    /// <param name="view">The state from which <see cref="VoteEligibility"/> follows.</param>
    /// <param name="slots">All CAL slots, in order.</param>
    /// <param name="answering">Voters that answered a moment ago.</param>
    /// <param name="silent">Voters that were silent for too long, in order.</param>
    /// <param name="candidates">Responsive non-voters, the best first.</param>
    /// <param name="count">The number of slots up to which new ones are created.</param>
    /// <returns>The writes, which are empty if no change is needed.</returns>
    public static List<Command> Make(
        StoreView view,
        IReadOnlyList<VoterSlot> slots,
        IReadOnlyList<NodeId> answering,
        IReadOnlyList<NodeId> silent,
        IReadOnlyList<NodeId> candidates,
        int count)
    {
        var writes = new List<Command>();
        var unused = candidates.ToList();
        var held = slots.Where(slot => !slot.Voter.IsNone).DistinctBy(slot => slot.Voter).ToList();
        var lost = held.FindAll(slot => silent.Contains(slot.Voter));
        var voters = held.Count;

        // Durable votes choose first, because fewer nodes may take them.
        var replaced = new List<VoterSlot>();
        foreach (var slot in lost.OrderBy(slot => VoteEligibility.IsInMemory(view, slot.Voter)))
        {
            var successor = unused.Find(node => VoteEligibility.MayTake(view, node, slot.Voter));
            if (!successor.IsNone)
            {
                unused.Remove(successor);
                replaced.Add(slot);
                writes.Add(Assign(slot, successor));
            }
        }

        var removable = lost.Except(replaced).Where(slot => VoteEligibility.MayDrop(view, slot.Voter)).ToList();
        var emptied = StepsToOdd(voters, -1, removable.Count);
        writes.AddRange(removable.Take(emptied).Select(slot => Assign(slot, NodeId.None)));
        voters -= emptied;

        // A node with two slots has one vote. Its second slot counts as free, and must be cleared if the node loses the first.
        var duplicates = slots.Where(slot => !slot.Voter.IsNone && !held.Contains(slot))
            .ToLookup(slot => writes.Exists(write => write.Write.Path == held.Find(first => first.Voter == slot.Voter).Path));
        writes.AddRange(duplicates[true].Select(slot => Assign(slot, NodeId.None)));
        var empty = slots.Where(slot => slot.IsEmpty || duplicates[false].Contains(slot)).ToList();
        var waiting = new Queue<NodeId>(unused.Where(node => VoteEligibility.MayTake(view, node)));
        var room = Math.Max(count - slots.Count, 0);
        var (filled, added) = Growth(voters, empty.Count, waiting.Count, room, answering.Count + replaced.Count);
        empty.Take(filled).ToList().ForEach(slot => writes.Add(Assign(slot, waiting.Dequeue())));
        var taken = new SortedSet<string>(slots.Select(slot => slot.Path), StringComparer.Ordinal);
        for (; added > 0; added--)
        {
            writes.Add(Assign(new VoterSlot(FreePath(taken), Revision.Missing, NodeId.None, true), waiting.Dequeue()));
        }

        if (writes.Count == 0 && lost.Count == 0 && answering.Count == slots.Count)
        {
            return GrowIntoMemory(view, slots, candidates, room);
        }

        return writes;
    }

    /// <summary>Returns the command that assigns a slot to a node, or clears it.</summary>
    public static Command Assign(VoterSlot slot, NodeId node) =>
        new(null, WriteKind.Set, slot.Path, node.IsNone ? default : Encoding.UTF8.GetBytes(node.Value), slot.Revision);

    /// <summary>Moves one vote, provided that no voter changed since the move was planned. A move by an earlier leader or by a
    /// client may still be undecided, and the two together could replace a majority or give one node two slots.</summary>
    public static Command Move(IReadOnlyList<VoterSlot> slots, NodeId from, NodeId to) => new(null, new(
        [.. slots.OrderBy(slot => slot.Voter != from).ThenBy(slot => slot.Voter.IsNone).Take(DoozerTransaction.MaxParts - 1)
            .Select(slot => new DoozerCompare(slot.Path, CompareKind.At, slot.Revision))],
        [new(WriteKind.Set, slots.First(slot => slot.Voter == from).Path, Encoding.UTF8.GetBytes(to.Value))],
        []));

    /// <summary>
    /// Completes a healthy store with in-memory voters when there are too few disks. The change is one transaction, because a
    /// part of it could leave the durable voters without a quorum.
    /// </summary>
    private static List<Command> GrowIntoMemory(
        StoreView view, IReadOnlyList<VoterSlot> slots, IReadOnlyList<NodeId> candidates, int room)
    {
        var needed = 1 + (slots.Count % 2);
        var joining = candidates.Take(Math.Min(needed, room)).ToList();
        if (joining.Count < needed || !VoteEligibility.MayJoin(view, joining))
        {
            return [];
        }

        var taken = new SortedSet<string>(slots.Select(slot => slot.Path), StringComparer.Ordinal);
        var writes = joining.ConvertAll(
            node => new DoozerWrite(WriteKind.Set, FreePath(taken), Encoding.UTF8.GetBytes(node.Value)));
        var unchanged = taken.Select(path => new DoozerCompare(path, CompareKind.At, view.Get(path).Revision));
        return [new(null, new([.. unchanged], [.. writes], []))];
    }

    /// <summary>How many empty slots to fill and how many slots to add.</summary>
    /// <param name="voters">How many voters there are, the newcomers that replace one included.</param>
    /// <param name="empty">How many slots are empty.</param>
    /// <param name="candidates">How many nodes could take one.</param>
    /// <param name="room">How many slots may be added.</param>
    /// <param name="alive">How many of the voters answered a moment ago.</param>
    private static (int Filled, int Added) Growth(int voters, int empty, int candidates, int room, int alive)
    {
        // Prefer filling all empty slots if there are enough candidates, because the slots' creator wanted that many voters.
        var odd = StepsToOdd(voters, 1, Math.Min(candidates, empty));
        foreach (var filled in candidates >= empty ? (int[])[empty, odd] : [odd])
        {
            var added = StepsToOdd(voters + filled, 1, Math.Min(room, candidates - filled));
            if (alive + filled + added - 1 > (voters + filled + added) / 2)
            {
                return (filled, added);
            }
        }

        return (0, 0);
    }

    /// <summary>
    /// Returns the largest number of steps, up to <paramref name="possible"/>, that leaves an odd number of voters, or 0 if
    /// there is none.
    /// </summary>
    private static int StepsToOdd(int voters, int step, int possible)
    {
        var steps = (voters + (step * possible)) % 2 == 0 ? possible - 1 : possible;
        return Math.Max(steps, 0);
    }

    private static string FreePath(SortedSet<string> taken)
    {
        for (var number = 0; ; number++)
        {
            var path = ControlFiles.VotersDirectory + "/" + number.ToString(CultureInfo.InvariantCulture);
            if (taken.Add(path))
            {
                return path;
            }
        }
    }
}
