namespace Orleans.Doozer.Client.Tests;

public sealed class ClusterPinTests
{
    private readonly ClusterPin _pin = new(requiredName: null);

    [Theory]
    [InlineData("b", "one~5", true, false)]
    [InlineData("b", "one~9", true, false)]
    [InlineData("b", "", true, false)]
    [InlineData("a", "one", false, false)]
    [InlineData("a", "two", false, true)]
    [InlineData("b", "two", false, false)]
    public void Pin_AfterTheFirstCluster_FollowsLineageAndAddress(string address, string cluster, bool isOwn, bool mayReplace)
    {
        var answer = Answer(address, cluster, revision: 1);
        Assert.True(_pin.IsOwn(answer.Node));

        _pin.Accept("a", "one~5");

        Assert.Equal((isOwn, mayReplace), (_pin.IsOwn(answer.Node), _pin.MayBeReplacement(answer)));
    }

    [Fact]
    public void TryReplace_RevisionsWereBehindOnce_RejectsThatClusterPermanently()
    {
        _pin.Accept("a", "one");

        Assert.False(_pin.TryReplace(Answer("a", "new", revision: 9), seen: new(9)));
        Assert.False(_pin.MayBeReplacement(Answer("a", "new", revision: 10)));
        Assert.True(_pin.TryReplace(Answer("a", "restored", revision: 10), seen: new(9)));
        Assert.False(_pin.MayBeReplacement(Answer("a", "one", revision: 11)));
    }

    [Theory]
    [InlineData(11, 0, true)]
    [InlineData(11, 11, false)]
    [InlineData(1_800_000_000_000_000, 0, false)]
    public void Replacement_IsNotAhead_IsUsedUnlessACallOrARestorePrecededIt(long handshake, long called, bool isUsed)
    {
        var endpoint = new NodeEndpoint("a", "a");
        var policy = new ConnectionPolicy([endpoint], new(IsOnDemand: false), new Random(1));
        policy.Connect([], asksAll: true);
        policy.OnConnected(endpoint, Answer("a", "one", handshake).Node);
        policy.SeenRevision = new(called);
        policy.OnClosed(endpoint, TimeSpan.FromMinutes(1));

        policy.OnConnected(endpoint, Answer("a", "two", revision: 11).Node);

        Assert.Equal(isUsed, endpoint.State == EndpointState.Used);
    }

    private static NodeEndpoint Answer(string address, string cluster, long revision) =>
        new(address, address) { Node = new(cluster, "local", "", new(revision), []) };
}
