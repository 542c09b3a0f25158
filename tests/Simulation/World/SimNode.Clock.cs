using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.Simulation;

/// <content>The node's own wall clock, which is skewed by seconds, jumps, and is sometimes a day ahead.</content>
internal sealed partial class SimNode
{
    private const long Start2027Ms = 1_798_761_600_000;
    private const long DayMs = 86_400_000;
    private readonly DeterministicRandom _leaps;
    private long _wallOffsetMs;
    private long _nextLeapUs;
    private long _wallAtStartMs;

    /// <summary>Gets the time that a right clock shows.</summary>
    public long TrueMs => Start2027Ms + (_world.Queue.NowUs / 1000);

    /// <summary>Gets how many clocks of this run can be wrong: none, one, or in half of the runs all.</summary>
    public int WrongClocks => (_world.Seed % 4) switch
    {
        0 => 0,
        2 => 1,
        _ => int.MaxValue,
    };

    public long WallMs
    {
        get
        {
            while (_world.Queue.NowUs >= _nextLeapUs)
            {
                _wallOffsetMs = _leaps.Of(0, 0, 3, -20, 400, -3_000, 7_000, -50_000, 61_000, -DayMs, DayMs);
                _nextLeapUs += _leaps.Between(100_000, 4_000_000);
            }

            return TrueMs + (Index < WrongClocks ? _wallOffsetMs : 0);
        }
    }

    private void ReadClock() =>
        Replica!.WallMs = _world.InjectedBug == InjectedBug.ClockReadOnlyAtStartup ? _wallAtStartMs : WallMs;
}
