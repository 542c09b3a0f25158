using Orleans.Doozer.Consensus;
using Orleans.Doozer.KeyStore;

namespace Orleans.Doozer.Simulation;

/// <summary>
/// Checks batch timestamps: a leader stamps its proposals with its own clock, and timestamps are monotonic unless a clock was
/// corrected.
/// </summary>
internal sealed class Stamps
{
    private const long MinuteMs = 60_000;
    private readonly HashSet<(Slot, long)> _proposed = [];

    /// <summary>The time of the last batch that was applied.</summary>
    public long NowMs { get; private set; }

    /// <summary>Checks a proposal. An adopted batch keeps the timestamp of its original proposer.</summary>
    public void Proposed(SimNode node, AcceptedEntry entry)
    {
        var timeMs = BatchCodec.TimeOf(entry.Batch);
        SimFailure.Require(
            timeMs == 0 || !_proposed.Add((entry.Slot, timeMs)) || node.HasShown(timeMs),
            "time", $"node {node.Index} stamps slot {entry.Slot} with {timeMs}, which its clock did not show");
    }

    /// <summary>Records the next decided batch.</summary>
    public void Decided(byte[] batch)
    {
        var timeMs = BatchCodec.TimeOf(batch);
        var isCorrection = timeMs > 0 && timeMs + MinuteMs < NowMs;
        NowMs = isCorrection ? timeMs : Math.Max(NowMs, timeMs);
    }
}
