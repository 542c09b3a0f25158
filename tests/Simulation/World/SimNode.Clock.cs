using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.Simulation;

/// <content>The node's own wall clock, which is skewed by seconds, jumps, and is sometimes a day ahead.</content>
internal sealed partial class SimNode
{
    private const long Start2027Ms = 1_798_761_600_000;
    private const long DayMs = 86_400_000;
    private readonly DeterministicRandom _leaps;
    private readonly List<long> _shown = [];
    private long _wallOffsetMs;
    private long _nextLeapUs;
    private long _wallAtStartMs;

    /// <summary>Returns whether the clock showed this time during the current step.</summary>
    public bool HasShown(long wallMs) => _shown.Contains(wallMs);

    public long WallMs
    {
        get
        {
            while (_world.Queue.NowUs >= _nextLeapUs)
            {
                _wallOffsetMs = _leaps.Of(0, 0, 3, -20, 400, -3_000, 7_000, -50_000, 61_000, -DayMs, DayMs);
                _nextLeapUs += _leaps.Between(100_000, 4_000_000);
            }

            return Start2027Ms + (_world.Queue.NowUs / 1000) + _wallOffsetMs;
        }
    }

    private void ReadClock()
    {
        _shown.Add(WallMs);
        Replica!.WallMs = _world.InjectedBug == InjectedBug.ClockReadOnlyAtStartup ? _wallAtStartMs : _shown[^1];
    }
}
