namespace Orleans.Doozer.Consensus.Tests;

/// <summary>Short names for the nodes and values of the consensus tests.</summary>
internal static class Paxos
{
    public static NodeId A { get; } = NodeId.Parse("A");

    public static NodeId B { get; } = NodeId.Parse("B");

    public static NodeId C { get; } = NodeId.Parse("C");

    public static NodeId D { get; } = NodeId.Parse("D");

    public static VotingConfiguration Voters(params NodeId[] nodes) => new(nodes);

    public static AcceptedEntry Vote(long slot, long round = 1, int bytes = 1) => new(new(slot), new(round, A), new byte[bytes]);
}
