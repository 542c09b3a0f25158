using Orleans.Doozer.Grains;

namespace Orleans.Doozer.Client.Tests;

/// <summary>Tests how pings, probes and watches affect the choice among three connected nodes.</summary>
public sealed class NodeHealthTests
{
    private readonly VirtualTime _time = new();
    private readonly FakeConnection _a = new("A");
    private readonly FakeConnection _b = new("B");
    private readonly FakeConnection _c = new("C");
    private readonly ClusterConnection _connection = new() { Retry = RetrySchedule.Default with { Random = new Random(1) } };
    private readonly ChannelPool _pool;
    private readonly NodePicker _picker;
    private readonly WatchNode _watchAtA;

    public NodeHealthTests()
    {
        var options = new DoozerClientOptions();
        var transport = new FakeConnections(_a, _b, _c);
        var retries = new RetryPolicy(options, _connection, _time);
        var starts = new WatchStartResolver(Task.CompletedTask, () => Task.FromResult(default(ReadStatus)));
        var caller = new StoreCaller(transport, options, _connection, retries, starts, new(_time), _time);
        _pool = caller.Channels;
        _picker = new(transport, caller, retries);
        _watchAtA = new("A", () => _a, _pool, retries, options.SilenceTimeout);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Probe_QueuedBehindABurst_StillFindsWhetherTheNodeIsIsolated(bool isIsolated)
    {
        _a.HasLargeTransfer = true;
        _a.IsBlocked = true;
        _a.IsIsolated = isIsolated;

        _pool.Verify(NextChannels()[0]);
        _time.Advance(ProbePlanner.Gap);
        _time.Advance(2 * ProbePlanner.Gap);

        Assert.Equal(isIsolated, _pool.IsInMinority(_pool.HealthOf("A")));
    }

    [Fact]
    public void Connection_MissedAPing_GetsNoCallsUntilItAnswers()
    {
        var channel = NextChannels()[0];
        _a.IsSuspected = true;
        Assert.DoesNotContain(channel, NextChannels());

        _a.IsSuspected = false;
        _pool.RecordReply(channel, _time.GetTimestamp(), isServed: false);
        Assert.Contains(channel, NextChannels());
    }

    [Fact]
    public async Task Pick_NodeRecoveredFromOldFailures_DoesNotWaitForOtherNodes()
    {
        await PickAsync(failed: null);
        var channel = NextChannels()[0];
        _pool.RecordFailure(channel, _time.GetTimestamp());
        _watchAtA.RecordFailure();
        _time.Advance(TimeSpan.FromMinutes(1));
        _pool.RecordReply(channel, _time.GetTimestamp(), isServed: true);
        _b.IsBlocked = true;

        Assert.Equal("A", await PickAsync(failed: "C"));
    }

    [Fact]
    public async Task Pick_NodeHasJustFailedAWatch_PrefersAnother()
    {
        await PickAsync(failed: null);

        _watchAtA.RecordFailure();

        Assert.Equal("C", await PickAsync(failed: "B"));
    }

    [Fact]
    public void Watch_FailsAtAHealthyNode_ProbesOnlyThatNodeAndKeepsItsCalls()
    {
        _watchAtA.RecordFailure();

        Assert.Equal((1, 0, 0), (_a.Routes, _b.Routes, _c.Routes));
        Assert.Equal("A", NextChannels()[0].Node);
    }

    [Fact]
    public async Task Watch_GatewayIsLost_RecordsNothing()
    {
        _a.IsBlocked = true;
        var probe = _watchAtA.IsAliveAsync(CancellationToken.None);

        _connection.OnGatewayLost();

        Assert.False(await probe);
        Assert.Equal(0, _pool.HealthOf("A").WatchFailedAt);
        Assert.Equal(0, _a.Routes);
    }

    private ChannelState[] NextChannels() =>
        [.. Enumerable.Range(0, 3).Select(_ => _pool.Next()).OrderBy(channel => channel.Node, StringComparer.Ordinal)];

    private async Task<string?> PickAsync(string? failed) =>
        (await _picker.PickAsync(failed, 0, [], null, CancellationToken.None).WaitAsync(TestTimes.Hang))?.Id;
}
