using Orleans.Doozer.Consensus;
using Orleans.Doozer.KeyStore;

namespace Orleans.Doozer.Simulation;

/// <summary>
/// Checks batch timestamps: they are right if all clocks are, one wrong clock cannot move them, and they are monotonic unless
/// a clock was corrected.
/// </summary>
internal sealed class Stamps
{
    private const long MinuteMs = 60_000;

    // Without an agreement, the time continues at the rate of the leader's monotonic clock, which drifts.
    private const long DriftMs = 20_000;

    private readonly HashSet<(Slot, long)> _proposed = [];
    private long _unconfirmedMs;

    /// <summary>The time of the last batch that was applied.</summary>
    public long NowMs { get; private set; }

    /// <summary>Checks a proposal. An adopted batch keeps the timestamp of its original proposer.</summary>
    public void Proposed(SimNode node, AcceptedEntry entry)
    {
        var timeMs = BatchCodec.TimeOf(entry.Batch);
        if (timeMs == 0 || !_proposed.Add((entry.Slot, timeMs)))
        {
            return;
        }

        // Nobody can contradict the only voter, or the first time of a store.
        var errorMs = Math.Abs(timeMs - node.TrueMs);
        if (node.Replica is { Voters.Voters.Count: 1 } or { Machine.TimeMs: 0 } || NowMs == 0)
        {
            _unconfirmedMs = Math.Max(_unconfirmedMs, errorMs);
        }

        var isPlausible = node.WrongClocks switch
        {
            0 => errorMs <= 2 * MajorityClock.ToleranceMs,
            1 => errorMs <= _unconfirmedMs + DriftMs,
            _ => true,
        };
        SimFailure.Require(isPlausible, "time", $"node {node.Index} stamps slot {entry.Slot} with an error of {errorMs} ms");
    }

    /// <summary>Records the next decided batch.</summary>
    public void Decided(byte[] batch)
    {
        var timeMs = BatchCodec.TimeOf(batch);
        var isCorrection = timeMs > 0 && timeMs + MinuteMs < NowMs;
        NowMs = isCorrection ? timeMs : Math.Max(NowMs, timeMs);
    }
}
