using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.Runtime.Shutdown;

namespace Orleans.Doozer.Runtime.Tests;

/// <summary>Tests the decisions of the stopping silo A. Its peers are B and C, and a plus marks a peer with grains.</summary>
public sealed class ShutdownRulesTests
{
    [Fact]
    public async Task Clock_ProgramStopsItsHostLongAfterTheSignal_StartsWithTheHostsTimer()
    {
        using var host = new HostBuilder().Build();
        var clock = new ShutdownClock(host.Services);

        host.Services.GetRequiredService<IHostApplicationLifetime>().StopApplication();
        Assert.Equal(TimeSpan.Zero, clock.Elapsed);
        await clock.StoppingAsync(CancellationToken.None);

        await Wait.UntilAsync(() => clock.Elapsed > TimeSpan.Zero, "the clock runs");
    }

    [Theory]
    [InlineData("Stopping", true, 9, true)]
    [InlineData("Stopping", true, 10, false)]
    [InlineData("Stopping", false, 0, false)]
    [InlineData("Silent", false, 1, true)]
    [InlineData("Silent", false, 2, false)]
    public void MustDelayDrain_PeerMayRunStopHooks_WaitsWithinItsLimit(string phase, bool runsHooks, int seconds, bool expected)
    {
        var rules = new ShutdownRules(Node('A'), [[Node('A')]], [new(Node('B'), Enum.Parse<PeerPhase>(phase), true, runsHooks)]);

        Assert.Equal(expected, rules.MustDelayDrain(TimeSpan.FromSeconds(seconds), TimeSpan.FromSeconds(10)));
    }

    [Theory]
    [InlineData(false, 1, "delay wait")]
    [InlineData(false, 2, "")]
    [InlineData(true, 1, "delay accept wait")]
    [InlineData(true, 2, "accept wait")]
    [InlineData(true, 15, "wait")]
    public void Rules_RoutingSiloReportsItsStop_KeepTheVoteButNotTheGrains(bool reportsStop, int seconds, string expected)
    {
        PeerSilo routing = new(default, PeerPhase.Silent, HasGrains: true) { ReportsStop = reportsStop };
        var rules = new ShutdownRules(Node('A'), [[Node('A')]], [routing]);
        var elapsed = TimeSpan.FromSeconds(seconds);
        var limit = TimeSpan.FromSeconds(15);
        (bool Holds, string Name)[] steps =
        [
            (rules.MustDelayDrain(elapsed, limit), "delay"), (rules.MustAcceptCalls(elapsed, limit), "accept"),
            (rules.MustWait(elapsed), "wait"),
        ];

        Assert.Equal(expected, string.Join(' ', steps.Where(step => step.Holds).Select(step => step.Name)));
    }

    [Theory]
    [InlineData(6)]
    [InlineData(30)]
    [InlineData(3600)]
    public void Limits_ForAnyTimeout_OutlastTheLatestPeerAndEndBeforeTheHostsDeadline(int seconds)
    {
        var timeout = TimeSpan.FromSeconds(seconds);
        var latestPeer = (timeout / 2) + ShutdownClock.FindHookLimit(timeout, timeout / 2);

        foreach (var elapsed in new[] { TimeSpan.Zero, timeout / 2, latestPeer })
        {
            var limits = ShutdownSchedule.Of(timeout, elapsed, TimeSpan.Zero);

            Assert.InRange(elapsed + limits.Grains, latestPeer * 1.1, timeout * 0.95);
            Assert.InRange(elapsed + limits.Hooks, timeout / 2, elapsed + (limits.Grains * 0.9));
        }
    }

    [Theory]
    [InlineData(30, 0, 20, 10, 27)]
    [InlineData(30, 16, 5, 2.5, 11)]
    [InlineData(10, 0, 20, 5, null)]
    public void Schedule_AfterTheHandover_IsExtendedOnlyWithinTheHostsTimeout(
        int timeout, int handover, int alone, double delay, int? extended)
    {
        var used = TimeSpan.FromSeconds(handover);

        var limits = ShutdownSchedule.Of(TimeSpan.FromSeconds(timeout), used, used);

        Assert.Equal((alone, delay), (limits.Alone.TotalSeconds, limits.Delay.TotalSeconds));
        Assert.Equal(extended, limits.FindExtension(TimeSpan.Zero)?.TotalSeconds);
        Assert.Null(limits.FindExtension(limits.Grains));
    }

    [Fact]
    public void Limits_InfiniteTimeout_AreLongButFinite()
    {
        var limits = ShutdownSchedule.Of(Timeout.InfiniteTimeSpan, TimeSpan.FromHours(1), TimeSpan.Zero);

        Assert.InRange(limits.Hooks, TimeSpan.FromMinutes(1), limits.Grains);
        Assert.InRange(limits.Grains, TimeSpan.FromMinutes(1), TimeSpan.FromHours(1));
    }

    [Theory]
    [InlineData("A", "", "drain lost")]
    [InlineData("ABC", "Serving+ Serving+", "")]
    [InlineData("ABC", "Stopping Stopping", "drain lost")]
    [InlineData("ABC", "Stopping+ Stopping", "drain grace wait lost")]
    [InlineData("ABC", "ShuttingDown+ Serving", "drain grace wait lost")]
    [InlineData("ABC", "Serving+", "drain grace lost")]
    [InlineData("ABC", "Silent+ Serving", "drain grace")]
    [InlineData("ABC", "ShuttingDown+ ShuttingDown+", "lost")]
    [InlineData("B", "Stopping+", "drain lost")]
    [InlineData("B A", "Serving Stopping+", "drain grace wait")]
    [InlineData("", "Serving", "")]
    public void Rules_ForVotersAndPeers_DecideTheSteps(string voters, string peers, string expected)
    {
        var rules = Create(voters, peers);
        (bool Holds, string Name)[] steps =
        [
            (rules.MustDrain, "drain"), (rules.MustWait(TimeSpan.Zero), "grace"),
            (rules.MustWait(ShutdownSchedule.Grace), "wait"), (rules.AreAllStoresLost, "lost"),
        ];

        Assert.Equal(expected, string.Join(' ', steps.Where(step => step.Holds).Select(step => step.Name)));
    }

    [Theory]
    [InlineData("Serving", false)]
    [InlineData("Silent", true)]
    [InlineData("Stopping", true)]
    public void MustWait_SilosStopInTurn_SkipsOnlyAServingPeer(string phase, bool expected)
    {
        PeerSilo peer = new(Node('B'), Enum.Parse<PeerPhase>(phase), HasGrains: true);
        var rules = new ShutdownRules(Node('A'), [[Node('A'), Node('B'), Node('C')]], [peer]) { SilosStopInTurn = true };

        Assert.Equal(expected, rules.MustWait(TimeSpan.Zero));
    }

    private static NodeId Node(int letter) => NodeId.Parse($"{(char)letter}");

    private static ShutdownRules Create(string voters, string peers) => new(
        Node('A'),
        [.. voters.Split(' ').Select(store => store.Select(letter => Node(letter)).ToList())],
        [
            .. peers.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(
                (peer, index) => new PeerSilo(Node('B' + index), Enum.Parse<PeerPhase>(peer.TrimEnd('+')), peer.EndsWith('+'))),
        ]);
}
