namespace Orleans.Doozer.Integration.Tests;

/// <summary>Tests the status that a node reports.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class StatusTests(OverOrleans shared) : IClassFixture<OverOrleans>
{
    [Fact]
    public async Task Status_EveryNode_AgreesWithItsStateAndTheOthers()
    {
        var leader = await shared.Cluster.LeaderAsync();
        var written = await shared.Client.CreateAsync(SharedCluster.NewDirectory() + "/file", Bytes.Of("abc"));
        foreach (var node in shared.Cluster.Nodes)
        {
            await shared.Cluster.UntilAsync(
                () => node.Store.Current.Revision >= written, $"node {node.Index} does not have the write");
            var before = node.Store.Current;
            var status = node.Store.Status;

            Assert.Equal((node.Id, "default", true, true), (status.Node, status.Store, status.HasJoined, status.IsVoter));
            Assert.Equal(leader.Id, status.Leader);
            Assert.Equal(shared.Cluster.Nodes.Select(other => other.Id).Order(), status.Voters);
            Assert.Equal(shared.Cluster.GetService<Runtime.Node.OpenStores>(0).ClusterId, status.ClusterId);
            Assert.True(status.BallotRound > 0);
            Assert.True(status.Revision >= before.Revision, $"revision {status.Revision} after {before.Revision}");
            Assert.InRange(status.Applied.Value, 1, status.Accepted.Value);
            Assert.True(status.OldestRevision <= status.Revision);
            Assert.True(status.Files > 5 && status.Bytes > status.Files);
            Assert.True(status.Uptime > TimeSpan.Zero);
        }
    }
}
