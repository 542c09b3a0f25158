using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.Testing;

/// <summary>Time limits for tests that run in real time.</summary>
internal static class TestTimes
{
    /// <summary>Gets the limit after which a wait counts as a hang. It is not a deadline that the product promises.</summary>
    public static TimeSpan Hang { get; } = TimeSpan.FromSeconds(60);

    /// <summary>Gets the timing for tests that are not about elections: a busy machine does not change the leader.</summary>
    /// <remarks>
    /// A sole voter still leads immediately, and a leader that stops gracefully still hands over. The timeouts are longer than
    /// <see cref="Hang"/>, so a test that depends on one always fails. That applies to a restart of all voters, to a leader
    /// that loses its vote or its majority, and to the replacement of a voter whose address another node has taken.
    /// </remarks>
    public static ConsensusTimes LongElections { get; } =
        new() { ElectionMinMs = 300_000, ElectionMaxMs = 600_000, LeaderSilenceMs = 600_000 };
}
