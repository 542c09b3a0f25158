using static Orleans.Doozer.Client.Tests.Watching.Script;

namespace Orleans.Doozer.Client.Tests.Watching;

/// <summary>Tests which of three nodes serves a watch. The store channels lead to A.</summary>
public sealed class NodePickerTests
{
    private readonly ScriptedCluster _cluster = new() { Nodes = ["A", "B", "C"] };

    [Theory]
    [InlineData(null, "", "A")]
    [InlineData("B", "", "A")]
    [InlineData("A", "B", "C")]
    [InlineData("C", "A", "B")]
    [InlineData(null, "AB", "C")]
    [InlineData(null, "ABC", "A")]
    [InlineData("A", "BC", "A")]
    public void Pick_NoNodeIsKnown_UsesTheChannelsNodeUnlessABetterOneRemains(string? failed, string refused, string expected) =>
        Assert.Equal(expected, Pick(failed, refused));

    [Fact]
    public void Pick_WithoutAFailure_FollowsTheChannel()
    {
        Pick();

        _cluster.Nodes = ["C", "A", "B"];

        Assert.Equal("C", Pick());
    }

    [Theory]
    [InlineData("first")]
    [InlineData(null)]
    public void Pick_AfterAFailure_UsesAKnownNodeThatAnswersWithoutAskingTheStore(string? cluster)
    {
        Pick();
        _cluster.StartOutage();
        _cluster.OnProbe = node => node == "B" ? throw new IOException() : Task.CompletedTask;

        Assert.Equal("C", Pick(failed: "A", cluster: cluster));
    }

    [Fact]
    public void Pick_StoreIsUnavailable_ReturnsNoNode()
    {
        _cluster.StartOutage();

        Assert.Null(Pick());
    }

    [Fact]
    public void Pick_KnownNodesBelongToAnotherCluster_ThrowsTooLate()
    {
        Pick();

        Assert.Throws<DoozerTooLateException>(() => Pick(failed: "A", cluster: "earlier"));
    }

    [Theory]
    [InlineData("first", null)]
    [InlineData(null, "first")]
    public void Pick_EitherClusterIsUnknown_UsesTheNode(string? reported, string? watched)
    {
        _cluster.Id = reported;

        Assert.Equal("A", Pick(cluster: watched));
    }

    [Theory]
    [InlineData(0, 9_999, "C")]
    [InlineData(0, 10_000, "B")]
    [InlineData(2, 29_999, "C")]
    [InlineData(2, 30_000, "B")]
    public void Pick_NodeHasFailedAWatch_AvoidsItForTenSecondsPerAttempt(int failures, int ageMs, string expected)
    {
        Pick();

        Observe("B", NodeEvent.WatchFailed, ageMs);

        Assert.Equal(expected, Pick(failed: "A", failures: failures));
    }

    [Fact]
    public void Pick_AllOtherNodesAreExcluded_UsesTheOneWhoseLastFailureIsOldest()
    {
        Pick();
        Observe("C", NodeEvent.RequestFailed, ageMs: 90_000);
        Observe("B", NodeEvent.RequestFailed, ageMs: 80_000);
        Assert.Equal("C", Pick(failed: "A"));

        Observe("C", NodeEvent.WatchFailed, ageMs: 70_000);

        Assert.Equal("B", Pick(failed: "A"));
    }

    [Theory]
    [InlineData("A", "", "direct A")]
    [InlineData("A", "B", "C")]
    [InlineData(null, "", "A")]
    public void Pick_ChannelServesWatches_UsesItOnlyAfterAFailureWithoutRejections(string? failed, string refused, string route)
    {
        _cluster.HasDirectWatches = true;

        Assert.Equal(route, Pick(failed, refused));
    }

    [Theory]
    [InlineData("lost")]
    [InlineData("denied")]
    [InlineData("invalid")]
    public void Pick_ChannelFailsItsProbe_UsesAWatchGrain(string failure)
    {
        _cluster.HasDirectWatches = true;
        _cluster.Nodes = ["A", "B"];
        _cluster.OnProbe = _ => Task.FromException(failure switch
        {
            "denied" => new DoozerException(DoozerErrorCode.AccessDenied, failure),
            "invalid" => new ArgumentException(failure),
            _ => new IOException(failure),
        });

        Assert.Equal("B", Pick(failed: "A"));
    }

    private void Observe(string node, NodeEvent observed, int ageMs) =>
        _cluster.Channels.HealthOf(node).Apply(observed, _cluster.Time.GetTimestamp() - Ms(ageMs).Ticks);

    /// <summary>Picks a node, and returns where its calls arrive.</summary>
    private string? Pick(string? failed = null, string refused = "", int failures = 0, string? cluster = "first")
    {
        var pick = _cluster.Picker.PickAsync(failed, failures, [.. refused.Select(char.ToString)], cluster, default);
        if (ResultOf(pick) is not { } node)
        {
            return null;
        }

        _ = node.Watches.Wait(new("/a", new(1), TimeSpan.Zero, 1), CancellationToken.None);
        return _cluster.Polls.Take().Node;
    }
}
