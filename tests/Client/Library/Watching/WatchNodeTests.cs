using static Orleans.Doozer.Client.Tests.Watching.Script;

namespace Orleans.Doozer.Client.Tests.Watching;

/// <summary>Tests when a watch probes its node, and when it gives the node up. The silence timeout is 600 ms.</summary>
public sealed class WatchNodeTests
{
    private readonly ScriptedCluster _cluster = new();
    private readonly PendingCall<int, int> _call = new("A", 0);
    private readonly List<int> _probedAtMs = [];
    private readonly PageClock _pushed;
    private Task _probeReply = Task.CompletedTask;
    private int _nowMs;

    public WatchNodeTests()
    {
        _pushed = new(_cluster.Time);
        _cluster.OnProbe = _ =>
        {
            _probedAtMs.Add(_nowMs);
            return _probeReply;
        };
    }

    [Theory]
    [InlineData(600, 2000, new[] { 600, 1200, 1800 })]
    [InlineData(600, 1200, new[] { 600 })]
    [InlineData(1500, 3200, new[] { 1500, 3000 })]
    public void Wait_ReplyIsLost_ProbesAfterEachSilenceUntilTheTimeout(int silenceMs, int timeoutMs, int[] probes)
    {
        AssertTimesOutAt(timeoutMs, WaitAsync(timeoutMs, silenceMs));

        Assert.Equal(probes, _probedAtMs);
    }

    [Theory]
    [InlineData(1000, new[] { 800 })]
    [InlineData(400, new int[0])]
    public void Wait_PageIsPushed_RestartsTheSilenceAndTheTimeout(int timeoutMs, int[] probes)
    {
        var wait = WaitAsync(timeoutMs);
        AdvanceTo(200);

        _pushed.Record();

        AssertTimesOutAt(200 + timeoutMs, wait);
        Assert.Equal(probes, _probedAtMs);
    }

    [Fact]
    public void Wait_ProbeIsUnanswered_FailsTheNode()
    {
        _probeReply = new TaskCompletionSource().Task;

        AssertTimesOutAt(1200, WaitAsync(5000));

        Assert.True(_cluster.HasFailedAWatch("A"));
    }

    [Fact]
    public void Wait_ReplyOvertakesAProbe_ReturnsAtOnce()
    {
        _probeReply = new TaskCompletionSource().Task;
        var wait = WaitAsync(5000);
        AdvanceTo(700);

        _call.Reply(7);

        Assert.Equal(7, ResultOf(wait));
    }

    [Fact]
    public void Wait_TransportReportsATimeout_FailsWithoutAProbe()
    {
        var wait = WaitAsync(5000);

        _call.Fail(new TimeoutException());

        Assert.Throws<TimeoutException>(() => ResultOf(wait));
        Assert.Empty(_probedAtMs);
    }

    [Fact]
    public void Wait_NodeLosesItsMajority_LeavesItAfterOneSilence()
    {
        var wait = WaitAsync(2000);

        Isolate();

        AssertTimesOutAt(600, wait);
    }

    [Fact]
    public void Wait_IsolatedNodeWasTheLastResort_StaysThere()
    {
        Isolate();

        AssertTimesOutAt(2000, WaitAsync(2000));
    }

    [Theory]
    [InlineData(299, 16384, 600)]
    [InlineData(300, 16384, 2400)]
    [InlineData(299, 16385, 2400)]
    public void Silence_WasLengthened_ShrinksAfterAQuickReplyAndASmallPage(int roundTripMs, int pageBytes, int silenceMs)
    {
        var node = _cluster.CreateNode(2400);
        var measured = node.Measure(_call.Task);
        _cluster.Time.Advance(Ms(roundTripMs));
        _call.Reply(7);

        node.RecordPage([Sized(1, 0), Sized(2, pageBytes - (2 * "/a".Length))]);
        node.RecordPage([Sized(3, 20_000)]);

        Assert.Equal(7, ResultOf(measured));
        Assert.Equal(Ms(silenceMs), node.Silence);
    }

    [Theory]
    [InlineData(600, 0, 1500)]
    [InlineData(600, 3500, 4500)]
    [InlineData(600, 5000, 5600)]
    [InlineData(1200, 5000, 6200)]
    public void PollTimeout_AnyWait_AllowsARoundTripBetweenAProbeAndTheMargin(int silenceMs, int waitMs, int timeoutMs) =>
        Assert.Equal(Ms(timeoutMs), _cluster.CreateNode(silenceMs).PollTimeout(Ms(waitMs)));

    [Fact]
    public void Failure_HasAnotherCauseThanTheNode_IsNotRecorded()
    {
        var node = _cluster.CreateNode();

        node.RecordFailure(new GatewayLostException());
        node.RecordFailure(new PageLostException());
        _cluster.Connection.Close();
        node.RecordFailure(new IOException());

        Assert.False(_cluster.HasFailedAWatch("A"));
    }

    private void Isolate() => _cluster.Channels.HealthOf("A").Apply(NodeEvent.MajorityMissed, _cluster.Time.GetTimestamp());

    private Task<int> WaitAsync(int timeoutMs, int silenceMs = 600) =>
        _cluster.CreateNode(silenceMs).WaitAsync(_call.Task, Ms(timeoutMs), _pushed, CancellationToken.None);

    private void AssertTimesOutAt(int ms, Task<int> wait)
    {
        AdvanceTo(ms - 100);
        Assert.False(wait.IsCompleted);
        AdvanceTo(ms);
        Assert.Throws<TimeoutException>(() => ResultOf(wait));
    }

    private void AdvanceTo(int ms)
    {
        while (_nowMs < ms)
        {
            _nowMs += 100;
            _cluster.Time.Advance(Ms(100));
        }
    }
}
