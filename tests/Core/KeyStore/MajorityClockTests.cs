using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.KeyStore.Tests;

public sealed class MajorityClockTests
{
    private const long TrueMs = 1_800_000_000_000;
    private const long DayMs = 86_400_000;

    private static readonly NodeId[] Nodes = [.. "ABCDE".Select(name => NodeId.Parse($"{name}{name}{name}{name}"))];

    [Fact]
    public void Time_AMinorityOfClocksIsWrongAndAMinorityIsSilent_StaysRight()
    {
        var random = new Random(1);
        for (var run = 0; run < 5000; run++)
        {
            var voters = Nodes[..random.GetItems([3, 5], 1)[0]];
            var wrong = voters.OrderBy(_ => random.Next()).Take(voters.Length / 2).ToHashSet();
            var silent = voters[1..].OrderBy(_ => random.Next()).Take(random.Next((voters.Length / 2) + 1));
            var offsets = voters.ToDictionary(node => node, node => wrong.Contains(node) ? random.GetItems([-DayMs, DayMs], 1)[0] : 0);
            var clock = new MajorityClock(voters[0]);
            clock.OnStoreTime(TrueMs, nowMs: 0);
            foreach (var node in voters.Except(silent))
            {
                clock.OnReport(node, TrueMs + 5_000 + offsets[node], nowMs: 5_000);
            }

            var timeMs = clock.Read(TrueMs + 9_000 + offsets[voters[0]], new(voters), nowMs: 9_000);

            Assert.Equal(TrueMs + 9_000, timeMs);
        }
    }

    [Theory]
    [InlineData(TrueMs + DayMs)]
    [InlineData(0)]
    public void Time_AnotherVoterAgreesOrCannotReport_FollowsTheLeadersJump(long reportedMs)
    {
        var clock = new MajorityClock(Nodes[0]);
        clock.OnStoreTime(TrueMs, nowMs: 0);
        clock.OnReport(Nodes[1], reportedMs, nowMs: 0);

        Assert.Equal(TrueMs + DayMs, clock.Read(TrueMs + DayMs, new(Nodes[..3]), nowMs: 0));
    }

    [Fact]
    public void Time_LeaderIsBehindTwoVotersThatAgree_IsTheirs()
    {
        var clock = new MajorityClock(Nodes[0]);
        clock.OnReport(Nodes[1], TrueMs, nowMs: 0);
        clock.OnReport(Nodes[2], TrueMs, nowMs: 0);

        Assert.Equal(TrueMs, clock.Read(TrueMs - DayMs, new(Nodes[..3]), nowMs: 0));
    }
}
