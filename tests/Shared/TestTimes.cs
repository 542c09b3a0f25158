using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.Testing;

/// <summary>Time limits for tests that run in real time.</summary>
internal static class TestTimes
{
    /// <summary>Gets the limit after which a wait counts as a hang. It is not a deadline that the product promises.</summary>
    public static TimeSpan Hang { get; } = TimeSpan.FromSeconds(60);

    /// <summary>Gets the timing for clusters in tests that are not about elections: a busy machine does not change the leader.</summary>
    public static ConsensusTimes LongElections { get; } =
        new() { ElectionMinMs = 30_000, ElectionMaxMs = 60_000, LeaderSilenceMs = 60_000 };
}
