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
        const string Elected = @"^Store default: .*leader is A\b.* 1\.A$";
        using var lines = new LogLines();
        var news = new LeaderChangeLogger("default", lines.CreateLogger("log"), voter => voter == A ? "db1:8046" : null);
        var ballot = new Ballot(1, A);

        news.Update(A, ballot, Voters, 0);
        news.Update(NodeId.None, ballot, Voters, 1_000);
        news.Update(A, ballot, Voters, 2_000);            // the leader was lost only briefly
        news.Update(NodeId.None, ballot, Voters, 5_000);
        news.Update(NodeId.None, ballot, Voters, 14_999);
        Assert.Matches(Elected, Assert.Single(lines.Of("log")));

        news.Update(NodeId.None, ballot, Voters, 15_000);
        news.Update(NodeId.None, ballot, Voters, 60_000);
        news.Update(A, ballot, Voters, 61_000);
        Assert.Collection(
            lines.Of("log"),
            line => Assert.Matches(Elected, line),
            line => Assert.Matches(@"^Store default: no leader for 10 s.* \{A B\}.* Start .*: db1:8046, B$", line),
            line => Assert.Matches(Elected, line));
    }
}
