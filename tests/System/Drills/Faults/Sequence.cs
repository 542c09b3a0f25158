namespace Orleans.Doozer.SystemTests.Drills;

/// <summary>Returns the faults of one pass. The engine repeats passes until the drill is done.</summary>
internal delegate IEnumerable<Fault> FaultOrder(DrillRun run, IReadOnlyList<Fault> faults);

internal static class Sequence
{
    public static FaultOrder InTurn { get; } = (_, faults) => faults;

    public static FaultOrder Shuffled { get; } = (run, faults) => run.Shuffle(faults);
}

/// <summary>Decides when a drill is done.</summary>
internal static class After
{
    public static Predicate<DrillRun> Rounds(int count) => run => run.Rounds.Count >= count;

    public static Predicate<DrillRun> Time(TimeSpan duration) => run => run.Elapsed >= duration;
}
