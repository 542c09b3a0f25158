using Orleans.Doozer.Consensus;
using Orleans.Doozer.Runtime.Paxos;

namespace Orleans.Doozer.Runtime.Tests;

/// <summary>Tests the log messages about leader changes.</summary>
public sealed class LeaderChangeLoggerTests
{
    private static readonly NodeId A = NodeId.Parse("A");
    private static readonly VotingConfiguration Voters = new([A, NodeId.Parse("B")]);

    [Fact]
    public void Update_NoLeader_IsLoggedOnceIfItPersists()
    {
        using var lines = new LogLines();
        var news = new LeaderChangeLogger("default", lines.CreateLogger("log"), voter => voter == A ? "db1:8046" : null);
        var ballot = new Ballot(1, A);

        news.Update(A, ballot, Voters, 0);
        news.Update(NodeId.None, ballot, Voters, 1_000);
        news.Update(A, ballot, Voters, 2_000);            // the leader was lost only briefly
        news.Update(NodeId.None, ballot, Voters, 5_000);
        news.Update(NodeId.None, ballot, Voters, 14_999);
        Assert.Equal(["Store default: the leader is A, ballot 1.A"], lines.Of("log"));

        news.Update(NodeId.None, ballot, Voters, 15_000);
        news.Update(NodeId.None, ballot, Voters, 60_000);
        news.Update(A, ballot, Voters, 61_000);
        Assert.Equal(
            [
                "Store default: the leader is A, ballot 1.A",
                "Store default: no leader for 10 s; writes wait until one is elected. A majority of {A B} must be able to reach "
                    + "each other. Start any of these nodes that are down: db1:8046, B",
                "Store default: the leader is A, ballot 1.A",
            ],
            lines.Of("log"));
    }
}
