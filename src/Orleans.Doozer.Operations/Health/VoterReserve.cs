namespace Orleans.Doozer.Operations.Health;

/// <summary>Whether writes continue if one more voter stops. Rolling restarts rely on this answer.</summary>
/// <param name="MayFail">Null if the observer cannot tell.</param>
/// <param name="Reason">Why no voter may fail, or an empty string if one may.</param>
/// <param name="Zones">If a voter may fail, the sorted zones whose loss would stop writes.</param>
internal sealed record VoterReserve(bool? MayFail, string Reason, IReadOnlyList<string> Zones)
{
    private const string OnlyVoters = "no other voter may fail now";

    /// <summary>Gets the text that follows "quorum ok". Every reason to wait begins with "but".</summary>
    internal string Text => MayFail switch
    {
        true when Zones.Count > 0 => $"; without zone {string.Join(" or ", Zones)} writes would stop",
        true => "",
        false => $", but {Rule}: {Reason}",
        null => $", but {Reason}",
    };

    /// <summary>Gets whether a rolling restart may continue. A lack of room does not stop it, because it is the remedy.</summary>
    internal bool AllowsRestart => MayFail == true || LacksOnlyRoom;

    /// <summary>Gets whether a quorum would remain, but the store could be full.</summary>
    internal bool LacksOnlyRoom { get; private init; }

    private string Rule { get; init; } = OnlyVoters;

    /// <summary>Evaluates a cluster that has a quorum.</summary>
    internal static VoterReserve Of(ClusterState state)
    {
        if (state.IsQuorumConfirmed)
        {
            return new(null, "from here it cannot be seen whether another voter may fail", []);
        }

        if (FindRegisterProblem(state) is { } problem)
        {
            return new(false, problem, []) { Rule = "do not stop a node yet" };
        }

        // A node that stops now may be needed for the quorum of both the old and the new voter set.
        var nextVoters = state.Slots.Select(slot => slot.Holder).Where(holder => state.Find(holder)?.Entry is not null).ToHashSet();
        if (nextVoters.Count > 0 && !nextVoters.SetEquals(state.Voters))
        {
            return new(false, "the voters are changing", []);
        }

        List<NodeState> reliable = [.. state.VoterNodes.Where(voter => ProblemOf(state, voter) is null)];
        if (reliable.Count <= state.Quorum)
        {
            string problems = string.Join(", ", state.VoterNodes.Select(voter => ProblemOf(state, voter)).OfType<string>());
            string tooFew = state.Voters.Count == 1 ? "there is only 1 voter" : $"there are only {state.Voters.Count} voters";
            return new(false, problems.Length > 0 ? problems : tooFew, []);
        }

        if (reliable.Exists(stopped => !KeepsQuorum(voter => voter.Id != stopped.Id)))
        {
            IEnumerable<string> cuts = CutLink.Among(reliable).Select(cut => cut.Describe(voter => state.Short(voter.Id)));
            return new(false, string.Join(", ", cuts), []);
        }

        // The leader's own limits decide whether the store is full, and any voter can become the leader when that one stops.
        // Room on every voter also satisfies the leader's other rule, that a majority of the running voters has disk space.
        if (reliable.Exists(voter => voter.LacksRoom))
        {
            return new(false, DescribeLackOfRoom(state, reliable), []) { LacksOnlyRoom = true };
        }

        IEnumerable<string> zones = reliable.Select(voter => voter.Zone).Distinct()
            .Where(zone => zone.Length > 0 && !KeepsQuorum(voter => voter.Zone != zone));
        return new(true, "", [.. zones.Order(StringComparer.Ordinal)]);

        bool KeepsQuorum(Predicate<NodeState> remains) => CutLink.HaveConnectedQuorum(reliable.FindAll(remains), state.Quorum);
    }

    private static string DescribeLackOfRoom(ClusterState state, List<NodeState> voters)
    {
        List<NodeState> small = voters.FindAll(voter => voter.LacksRoom);
        if (small.Exists(voter => voter.NeedsDiskSpace && voter.Id != state.Leader))
        {
            // The leader also reports the need of its majority, so its own disk may be large.
            small.RemoveAll(voter => voter.NeedsDiskSpace && voter.Id == state.Leader);
        }

        string subject = "not every voter";
        if (state.LastWithRoom is { } last)
        {
            subject = $"only {state.Short(last.Id)}";
        }

        string names = string.Join(" or ", small.Select(state.NameOf));
        return $"{subject} has {state.LackingResource} enough for the store; restart {names} next, with more";
    }

    /// <summary>Returns why the failure of a node could make the membership register unavailable, or null.</summary>
    private static string? FindRegisterProblem(ClusterState state)
    {
        IReadOnlyList<string> acceptors = state.RegisterAcceptors;
        if (acceptors.Count == 0)
        {
            return null;
        }

        if (!state.IsEmbedded)
        {
            // doozerd moves the register to the voters of the default store, which older nodes do not name.
            bool isMoving = state.Store is "default" or "" && !acceptors.ToHashSet().SetEquals(state.Voters);
            string hosts = string.Join(' ', acceptors.Select(state.Short));
            return isMoving ? $"the membership register is still stored on {hosts}" : null;
        }

        if (state.MovesRegister && state.Store == "default" && acceptors.Count - state.Voters.Count is 0 or 1
            && !acceptors.ToHashSet().SetEquals(state.VoterNodes.Select(voter => voter.Entry?.EmbeddedAs ?? "")))
        {
            return "the membership register is still moving to the voters";
        }

        int reachable = state.Nodes.Count(node => node.IsReachable && acceptors.Contains(node.Entry?.EmbeddedAs));
        int majority = (acceptors.Count / 2) + 1;
        return reachable > majority
            ? null
            : $"only {reachable} of the reachable silos store the membership register; run at least three storage silos";
    }

    /// <summary>Returns why the quorum could not rely on a voter if another one failed now, or null if it could.</summary>
    private static string? ProblemOf(ClusterState state, NodeState voter)
    {
        string name = state.Short(voter.Id);
        return voter.Problem?.Brief(new(state, voter, [name]))
            ?? (voter.Report?.Leader == state.Leader ? null : $"{name} does not hear the leader");
    }
}
