using static Orleans.Doozer.Consensus.Tests.Paxos;

namespace Orleans.Doozer.Consensus.Tests;

public class TimerTests
{
    [Theory]
    [InlineData(1, 50, 51, 2, 1, true)]
    [InlineData(100, 200, 3_600_000, 150, 3_600_000, true)]
    [InlineData(0, 50, 51, 2, 1, false)]
    [InlineData(long.MaxValue, 50, 51, 2, 1, false)]
    [InlineData(100, 199, 600, 150, 1, false)]
    [InlineData(1, 49, 51, 2, 1, false)]
    [InlineData(1, 50, 50, 2, 1, false)]
    [InlineData(1, 50, 3_600_001, 2, 1, false)]
    [InlineData(100, 200, 600, 149, 1, false)]
    [InlineData(1, 50, 51, 2, 0, false)]
    [InlineData(1, 50, 51, 2, 3_600_001, false)]
    public void Times_AtAndBeyondEachLimit_AreValidated(long beat, long min, long max, long silence, long retry, bool isValid)
    {
        var times = new ConsensusTimes
        {
            HeartbeatMs = beat,
            ElectionMinMs = min,
            ElectionMaxMs = max,
            LeaderSilenceMs = silence,
            RetryMs = retry,
        };

        Assert.Equal(isValid, times.Describe() is null);
    }

    [Fact]
    public void Times_ForAnElectionTimeout_ScaleTheDefaults()
    {
        Assert.Equal(new ConsensusTimes(), ConsensusTimes.ForElectionTimeout(300));
        Assert.Equal(150, ConsensusTimes.ForElectionTimeout(600).HeartbeatMs);
    }

    [Theory]
    [InlineData(1_500, 300)]
    [InlineData(600, 200)]
    [InlineData(150, 75)]
    public void IdleInterval_ShortLeaderSilence_ShrinksDownToTheHeartbeat(long silence, long interval) =>
        Assert.Equal(interval, new ConsensusTimes { LeaderSilenceMs = silence }.RestMs);

    [Fact]
    public void Retry_NeverAnswered_DoublesItsDelayUpToEightTimes()
    {
        var timer = new RetryTimer(new() { RetryMs = 10 }, 100);

        Assert.Equal([110, 130, 170, 250, 330], Enumerable.Range(100, 300).Where(now => timer.IsDue(now)).ToList());
    }

    [Fact]
    public void Transfer_Begun_IsOfferedOnce()
    {
        var transfer = new LeadershipTransfer(new());
        transfer.Tick(0);
        Assert.False(transfer.TryOffer());

        transfer.TryBegin(A, 0);
        Assert.True(transfer.TryOffer());
        Assert.False(transfer.TryOffer());

        transfer.Reset();
        Assert.False(transfer.IsActive);
        Assert.False(transfer.IsOffered);
    }

    [Fact]
    public void Transfer_NeverCompletes_IsAbandonedAndRetriedWithABoundedBackoff()
    {
        var transfer = new LeadershipTransfer(new() { ElectionMaxMs = 10 });
        var now = 0;
        foreach (var backoff in new[] { 40, 80, 160, 320, 640, 640 })
        {
            transfer.TryBegin(A, now);
            transfer.Tick(now + 9);
            Assert.True(transfer.TryOffer());
            transfer.Tick(now + 10);
            Assert.False(transfer.IsOffered);

            now += 10 + backoff;
            transfer.TryBegin(A, now - 1);
            Assert.False(transfer.IsActive);
        }
    }

    /// <summary>Recorded simulation seeds reproduce their faults only with this sequence.</summary>
    [Fact]
    public void Random_SeedZero_YieldsTheSequenceOfSplitMix64()
    {
        var random = new DeterministicRandom(0);

        Assert.Equal(0xE220A8397B1DCDAFUL, random.Next());
        Assert.Equal(0x6E789E6AA1B965F4UL, random.Next());
    }
}
