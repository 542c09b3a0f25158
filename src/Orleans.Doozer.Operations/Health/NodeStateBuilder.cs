using Orleans.Doozer.Protocol.Wire;

namespace Orleans.Doozer.Operations.Health;

/// <summary>Derives each node's state from its entry in the store and the answer from its address.</summary>
internal sealed class NodeStateBuilder(
    IReadOnlyCollection<string> voters, string leader, long reference, IReadOnlyList<NodeAnswer> answers)
{
    internal NodeState Build(string id, NodeEntry? entry, NodeAnswer? answer)
    {
        bool votes = voters.Contains(id);
        string address = entry is { Address.Length: > 0 } ? entry.Address : answer?.Report?.Address ?? "";
        var node = new NodeState(id, address) { Entry = entry, Report = answer?.Report, Votes = votes };
        if (answer?.Report is not { } report)
        {
            List<NodeAnswer> answersAtAddress = ServerAddress.TryParse(address, out ServerAddress parsed)
                ? [.. answers.Where(other => other.Address == parsed)]
                : [];
            return node with
            {
                Role = RoleOf(id, votes, isGone: !votes, entry),
                Reason = DescribeUnreachable(address),
                IsReplaced = answersAtAddress.Exists(other => other.IsReplaced
                    || (other.Report is { } successor && !voters.Contains(successor.Node))),
                RejectsCredentials = answersAtAddress.Exists(other => other.IsRefusal),
                OtherCluster = answersAtAddress.Find(other => other.OtherCluster.Length > 0)?.OtherCluster ?? "",
            };
        }

        return node with
        {
            Role = RoleOf(id, votes, isGone: false, entry),
            Reason = report.Broken.Length > 0 ? report.Broken : report.DiskProblem.Length > 0 ? report.DiskProblem : report.Waits,
            Lag = Math.Max(0, reference - report.Revision),
        };
    }

    /// <summary>Builds the states for addresses that the user named and that belong to no known node.</summary>
    internal IEnumerable<NodeState> BuildUnknown(IReadOnlyList<NodeState> known) =>
        from answer in answers
        where answer.Report is null && !known.Any(node => node.IsAt(answer.Address))
        select new NodeState("", answer.Address.ToString())
        {
            Role = NodeRole.None,
            Reason = answer.Reason,
        };

    private NodeRole RoleOf(string id, bool votes, bool isGone, NodeEntry? entry) =>
        id == leader ? NodeRole.Leader
        : votes ? NodeRole.Voter
        : isGone ? NodeRole.None
        : entry?.IsStandby == true ? NodeRole.Standby
        : NodeRole.Follower;

    private string DescribeUnreachable(string address)
    {
        if (address.Length == 0)
        {
            return "its address is not known";
        }

        if (!ServerAddress.TryParse(address, out ServerAddress parsed))
        {
            return $"its address \"{address}\" is not valid";
        }

        NodeAnswer? answer = answers.FirstOrDefault(answer => answer.Address == parsed);
        return answer?.Report is { } other ? $"node {other.Node} uses its address now" : answer?.Reason ?? "it was not asked";
    }
}
