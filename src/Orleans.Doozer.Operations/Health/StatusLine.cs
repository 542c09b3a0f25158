namespace Orleans.Doozer.Operations.Health;

/// <summary>The summary line of <c>doozer status</c>. Scripts parse it, so its wording must stay.</summary>
internal static class StatusLine
{
    internal static string Of(ClusterState state)
    {
        string voters = $"{state.VotersReachable} of {state.Voters.Count} voters reachable";
        string leader = state.Short(state.Leader);
        return state switch
        {
            { Split: { } split } => $"SPLIT BRAIN: {split}",
            { IsHealthy: true, IsStoreFull: true } when state.Find(state.Leader) is { NeedsDiskSpace: true } =>
                $"STORE FULL: deletes free no space; give the nodes more disk space; {voters}",
            { IsHealthy: true, IsStoreFull: true, DiskSpaceRemedy: not null } =>
                $"STORE FULL: it takes only deletes; first give the nodes more disk space; {voters}",
            { IsHealthy: true, IsStoreFull: true } =>
                $"STORE FULL: it takes only deletes; delete files, or give the nodes more {state.LackingResource}; {voters}",
            { IsQuorumConfirmed: true } => $"{voters} from here, leader {leader}, quorum ok{state.Reserve.Text}",
            { Voters.Count: 0 } when state.Nodes.Any(node => node.IsWaiting) =>
                "NO QUORUM: no node serves; those that run wait for others",
            { Voters.Count: 0 } => "NO QUORUM: none of the nodes that answered has joined a cluster",
            { HasQuorum: false } => $"NO QUORUM: {voters}{DescribeUnableVoters(state)}",
            { Leader.Length: 0 } => $"NO LEADER: {voters}, none of them knows a leader",
            { LeaderAnswers: false } => $"NO LEADER: {voters}, the last known leader {leader} is unreachable or no longer leads",
            _ => $"{voters}, leader {leader}, quorum ok{state.Reserve.Text}",
        };
    }

    private static string DescribeUnableVoters(ClusterState state) =>
        (state.CountVoters(NodeProblems.DiskFull) is > 0 and var full ? $", the disks of {full} are full" : "")
        + (state.CountVoters(NodeProblems.DiskDamaged) is > 0 and var damaged ? $", the disks of {damaged} are damaged" : "")
        + (state.CountVoters(NodeProblems.DiskHung) is > 0 and var hung ? $", the disks of {hung} do not respond" : "")
        + (state.CountVoters(NodeProblems.Broken) is > 0 and var broken ? $", {broken} of them broken" : "")
        + (state.CountVoters(NodeProblems.Waiting) is > 0 and var waiting ? $", {waiting} of them cannot serve yet" : "");
}
