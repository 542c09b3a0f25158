namespace Orleans.Doozer.Operations.Health;

/// <summary>Two voters that both answer the observer, although at least one of them cannot reach the other.</summary>
internal sealed record CutLink(NodeState One, NodeState Other)
{
    internal const string Remedy = "Check the network and the firewalls between them.";

    /// <summary>Returns each cut link among some voters once.</summary>
    internal static IEnumerable<CutLink> Among(IEnumerable<NodeState> voters)
    {
        List<NodeState> answering = [.. voters.Where(voter => voter.IsReachable)];
        return
            from one in answering
            from other in answering
            where string.CompareOrdinal(one.Id, other.Id) < 0
            where one.Report!.UnreachablePeers.Contains(other.Id) || other.Report!.UnreachablePeers.Contains(one.Id)
            select new CutLink(one, other);
    }

    /// <summary>Determines whether some voters include a quorum whose members all reach each other.</summary>
    internal static bool HaveConnectedQuorum(List<NodeState> voters, int quorum)
    {
        if (voters.Count < quorum)
        {
            return false;
        }

        if (Among(voters).FirstOrDefault() is not { } cut)
        {
            return true;
        }

        return HaveConnectedQuorum(voters.FindAll(voter => voter.Id != cut.One.Id), quorum)
            || HaveConnectedQuorum(voters.FindAll(voter => voter.Id != cut.Other.Id), quorum);
    }

    internal string Describe(Func<NodeState, string> nameOf) => $"{nameOf(One)} and {nameOf(Other)} cannot reach each other";
}
