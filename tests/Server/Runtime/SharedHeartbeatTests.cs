using Microsoft.Extensions.Time.Testing;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.Runtime.Grains;
using Orleans.Doozer.Runtime.Node;
using Orleans.Doozer.Runtime.Paxos;
using Orleans.Doozer.TestingHost;

namespace Orleans.Doozer.Runtime.Tests;

/// <summary>Tests that the stores of a node share their timers and heartbeat calls.</summary>
public sealed class SharedHeartbeatTests
{
    private readonly FakeTimeProvider _time = new();
    private readonly List<string> _calls = [];
    private Exception? _failure;

    [Fact]
    public void Ticks_StoresStartAtRandomTimes_MergeAndAreNeverEarlyOrMuchLate()
    {
        var wakeups = 0;
        var shared = new SharedTicks(_time, new(), ticks =>
        {
            wakeups++;
            ticks();
        });
        var random = new Random(1);
        List<long> intervals = [];
        for (var store = 0; store < 100; store++)
        {
            StartClock(shared, 300, intervals);
            Advance(random.Next(10));
        }

        Advance(3_000);
        Assert.All(intervals, interval => Assert.InRange(interval, 300, 379));
        intervals.Clear();
        wakeups = 0;
        Advance(3_040);

        Assert.Equal(Enumerable.Repeat(304L, 1_000), intervals);
        Assert.InRange(wakeups, 10, 40);
    }

    [Fact]
    public void Tick_DeadlineReplacesAPeriod_IsExact()
    {
        List<long> intervals = [];
        using var clock = StartClock(new(_time, new(), ticks => ticks()), 300, intervals);

        clock.SetNextTick(200);
        Advance(500);

        Assert.Equal([200], intervals);
    }

    [Theory]
    [InlineData("a@X b@X c@Y", "a+b@X c@Y")]
    [InlineData("a@X busy@X c@X", "a+busy+c@X busy@X")]
    public async Task Collect_SeveralHeartbeats_SendsOneCallForEachNodeAndTheRestAlone(string heartbeats, string calls)
    {
        var replies = await SendAsync(heartbeats);

        Assert.Equal([0, 1, 2], replies.Select(reply => ((HeartbeatReply)reply).Round));
        Assert.Equal(calls, string.Join(' ', _calls));
    }

    [Fact]
    public async Task Collect_CallTimesOut_QueuesNothingMore()
    {
        _failure = new TimeoutException();

        await Assert.ThrowsAsync<TimeoutException>(() => SendAsync("a@X b@X"));

        Assert.Equal(["a+b@X"], _calls);
    }

    [Fact]
    [Trait(Tier.Name, Tier.Ci)]
    public async Task Cluster_IdleStores_AnswerSharedHeartbeats()
    {
        var answered = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var cluster = await DoozerTestCluster.StartAsync(3, options =>
        {
            options.StartTimeout = TestTimes.Hang;
            options.ConfigureNode = (_, node) => Enumerable.Range(0, 12).ToList().ForEach(store => node.Stores.Add($"s{store}"));
            options.ConfigureSilo = silo => silo.AddOutgoingGrainCallFilter(async call =>
            {
                await call.Invoke();
                if (call.MethodName == nameof(IHeartbeatGrain.Heartbeats) && call.Result is HeartbeatReply[] and [{ }, { }, ..])
                {
                    answered.TrySetResult();
                }
            });
        });

        await answered.Task.WaitAsync(TestTimes.Hang);

        // An unknown store or an invalid heartbeat must not fail the call of the others.
        var sender = cluster.GetService<OpenStores>(0);
        var grain = cluster.GetService<IGrainFactory>(0).GetGrain<IHeartbeatGrain>(GrainPeers.HeartbeatKeyOf(cluster.Node(1).Id));
        var invalid = new Heartbeat(default, default, default, 0, 0);
        var replies = await grain.Heartbeats(new(sender.ClusterId, sender.Self), ["unknown", "s0"], [invalid, invalid]);
        Assert.Equal(new HeartbeatReply?[2], replies);
    }

    private void Advance(int ms)
    {
        for (var i = 0; i < ms; i++)
        {
            _time.Advance(TimeSpan.FromMilliseconds(1));
        }
    }

    private ReplicaClock StartClock(SharedTicks shared, long periodMs, List<long> intervals)
    {
        ReplicaClock clock = null!;
        var lastMs = 0L;
        clock = new(_time, Tick, shared);
        clock.SetNextTick(0);
        return clock;

        void Tick()
        {
            if (clock.NowMs > 0)
            {
                intervals.Add(clock.NowMs - lastMs);
            }

            lastMs = clock.NowMs;
            clock.TickTaken();
            clock.SetNextTick(periodMs);
        }
    }

    private Task<Message[]> SendAsync(string heartbeats) => Task.Run(() =>
    {
        var routes = heartbeats.Split(' ').Select(name => new Route(this, name[..^2], NodeId.Parse(name[^1..])));
        List<Task<Message>> replies = [];
        HeartbeatBatch.Collect(() => replies.AddRange(
            routes.Select((route, round) => HeartbeatBatch.SendAsync(route, default, new(default, default, default, 0, round)))));
        return Task.WhenAll(replies);
    });

    private sealed record Route(SharedHeartbeatTests Test, string Store, NodeId Node) : IHeartbeatRoute
    {
        public Task<Message> SendAloneAsync(Envelope envelope, Heartbeat heartbeat)
        {
            Test._calls.Add($"{Store}@{Node}");
            return Task.FromResult<Message>(Answer(heartbeat));
        }

        public Task<HeartbeatReply?[]> SendTogetherAsync(Envelope envelope, string[] stores, Heartbeat[] heartbeats)
        {
            Test._calls.Add($"{string.Join('+', stores)}@{Node}");
            if (Test._failure is { } failure)
            {
                throw failure;
            }

            return Task.FromResult(stores.Zip(heartbeats, (store, each) => store == "busy" ? null : Answer(each)).ToArray());
        }

        private static HeartbeatReply Answer(Heartbeat heartbeat) => new(default, default, default, heartbeat.Round);
    }
}
