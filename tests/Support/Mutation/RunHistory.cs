using System.Text.Json;

namespace Orleans.Doozer.Mutation;

internal enum Outcome
{
    Passed,
    Failed,
    Hung,
}

internal sealed record TestRun(string Test, int Mutant, Outcome Outcome, TimeSpan Duration, string? Failure);

/// <summary>Remembers the test runs in a file, because Stryker restarts the host between its phases and after a crash.</summary>
internal sealed class RunHistory
{
    // Stryker numbers the mutants in the order of the source, so close numbers are usually in the same method.
    private const int Neighborhood = 15;
    private readonly string _path;
    private readonly Dictionary<string, TimeSpan> _durations = [];
    private readonly List<TestRun> _failures = [];

    public RunHistory(string path)
    {
        _path = path;
        foreach (var line in File.ReadLines(path))
        {
            Remember(JsonSerializer.Deserialize<TestRun>(line)!);
        }
    }

    /// <summary>Returns how long the test last took without a mutant.</summary>
    public TimeSpan DurationOf(string test) => _durations.GetValueOrDefault(test);

    /// <summary>Ranks quick tests first, and favors those that killed a neighbor of the mutant.</summary>
    public TimeSpan RankOf(string test, int mutant)
    {
        var killedNeighbor = _failures.Exists(run => Math.Abs(run.Mutant - mutant) <= Neighborhood && run.Test == test);
        return killedNeighbor ? DurationOf(test) / 20 : DurationOf(test);
    }

    public void Add(TestRun run)
    {
        Remember(run);
        File.AppendAllLines(_path, [JsonSerializer.Serialize(run)]);
    }

    private void Remember(TestRun run)
    {
        if (run is { Outcome: Outcome.Passed, Mutant: MutantSwitch.None })
        {
            _durations[run.Test] = run.Duration;
        }
        else if (run.Outcome == Outcome.Failed)
        {
            _failures.Add(run);
        }
    }
}
