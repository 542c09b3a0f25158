using System.Diagnostics;
using System.Globalization;

namespace Orleans.Doozer.Simulation;

/// <summary>
/// Runs many seeds on several threads. A run is single-threaded and shares nothing with the others, so the threads change only
/// the order in which results are printed.
/// </summary>
internal sealed class SeedSweep(
    ulong first, ulong seeds, TimeSpan limit, int threads, TextWriter output, Func<ulong, SimResult> run)
{
    /// <summary>
    /// A sweep tolerates one undecided linearizability search in this many runs, and so none in fewer. The search is exponential
    /// in the worst case, so a rare history may exceed its limit. Frequent ones would leave linearizability unchecked.
    /// </summary>
    public const ulong RunsPerUndecided = 1_000;

    private readonly Stopwatch _clock = Stopwatch.StartNew();
    private readonly Lock _lock = new();
    private readonly TimeSpan _reportEvery = Console.IsOutputRedirected ? TimeSpan.FromMinutes(1) : TimeSpan.FromSeconds(5);
    private ulong _taken;
    private ulong _ran;
    private long _failed;
    private ulong _undecided;
    private long _events;
    private long _moves;
    private long _handovers;
    private long _transfers;
    private TimeSpan _reported;
    private Exception? _broken;

    /// <summary>Returns an unused starting seed, derived from the clock at one million seeds per second.</summary>
    public static ulong FreshSeed() => (ulong)DateTimeOffset.UtcNow.ToUnixTimeSeconds() * 1_000_000;

    /// <summary>Runs all seeds, or as many as the time limit allows.</summary>
    /// <returns>Whether every seed passed and the number of undecided searches is within its bound.</returns>
    public bool Run()
    {
        var workers = Enumerable.Range(0, threads).Select(_ => new Thread(Work)).ToList();
        workers.ForEach(worker => worker.Start());
        workers.ForEach(worker => worker.Join());
        if (_broken is not null)
        {
            throw _broken;
        }

        output.WriteLine(Figures());
        var allowed = _ran / RunsPerUndecided;
        if (_undecided > allowed)
        {
            output.WriteLine(
                $"too many linearizability searches were undecided: {_undecided} in {_ran} runs, but the bound is {allowed}. "
                + "Raise SimRun.HistoryLimit, or reduce the concurrent operations per file.");
            return false;
        }

        return _failed == 0;
    }

    private void Work()
    {
        while (Take() is { } seed)
        {
            try
            {
                Report(run(seed));
            }
            catch (Exception problem)
            {
                lock (_lock)
                {
                    _broken ??= new InvalidOperationException($"seed {seed} threw an unexpected exception", problem);
                }
            }
        }
    }

    private ulong? Take()
    {
        lock (_lock)
        {
            return _broken is null && _taken < seeds && _clock.Elapsed < limit ? first + _taken++ : null;
        }
    }

    private void Report(SimResult result)
    {
        lock (_lock)
        {
            _ran++;
            _events += result.Events;
            _moves += result.Moves;
            _handovers += result.Handovers;
            _transfers += result.Transfers;
            if (result.Failure is not null)
            {
                _failed++;
                output.WriteLine($"seed {result.Seed}: {result.Failure.ReplaceLineEndings(" ")}");
            }

            if (result.Undecided is not null)
            {
                _undecided++;
                output.WriteLine($"seed {result.Seed}: linearizability: {result.Undecided}");
            }

            if (_clock.Elapsed - _reported >= _reportEvery)
            {
                _reported = _clock.Elapsed;
                output.WriteLine(Figures());
            }
        }
    }

    private string Figures() => string.Create(
        CultureInfo.InvariantCulture,
        $"seeds {first} to {first + Math.Max(_taken, 1) - 1}: {_ran} run, {_failed} failed, {_undecided} undecided, "
        + $"{_events} events, {_moves} vote moves, {_handovers} handovers, {_transfers} leadership transfers, "
        + $"{_clock.Elapsed.TotalSeconds:F0} s, "
        + $"{_ran / _clock.Elapsed.TotalMinutes:F0} seeds per minute with {threads} at a time");
}
