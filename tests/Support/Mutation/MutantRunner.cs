using System.Diagnostics;
using System.Runtime;

namespace Orleans.Doozer.Mutation;

/// <summary>Runs tests against the active mutant, one at a time, until one of them notices it.</summary>
internal sealed class MutantRunner(List<XunitCase> tests, RunHistory history, MutantSwitch active)
{
    private const int SlowdownOfAHang = 5;
    private static readonly TimeSpan ShortestHang = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan LimitWithoutMutant = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);
    private readonly Dictionary<string, XunitCase> _tests = tests.ToDictionary(test => test.Name);

    public IEnumerable<string> Tests => _tests.Keys;

    public async IAsyncEnumerable<TestRun> RunAsync(IEnumerable<string> selected)
    {
        var mutant = active.Read();
        foreach (var test in selected.OrderBy(test => history.RankOf(test, mutant)))
        {
            if (mutant == MutantSwitch.None)
            {
                yield return await RunAsync(test, mutant, LimitWithoutMutant);
                continue;
            }

            var limit = ShortestHang + (SlowdownOfAHang * history.DurationOf(test));
            var run = await RunAsync(test, mutant, limit);
            if (run.Outcome != Outcome.Passed)
            {
                await RequirePassWithoutMutantAsync(test, mutant, limit);

                // A flaky test or a stall of the machine must not count, so the failure has to repeat.
                run = await RunAsync(test, mutant, limit);
            }

            yield return run;
            if (run.Outcome != Outcome.Passed)
            {
                active.Write(MutantSwitch.None);
                yield break;
            }
        }
    }

    // An earlier mutant may have damaged a cluster that the tests share, and then every later mutant would seem to be killed.
    // After an exit, Stryker tries the mutant once more in a new process.
    private async Task RequirePassWithoutMutantAsync(string test, int mutant, TimeSpan limit)
    {
        active.Write(MutantSwitch.None);
        var control = await RunAsync(test, MutantSwitch.None, limit);
        active.Write(mutant);
        if (control.Outcome != Outcome.Passed)
        {
            Environment.Exit(1);
        }
    }

    private async Task<TestRun> RunAsync(string test, int mutant, TimeSpan limit)
    {
        var clock = Stopwatch.StartNew();
        var compiledBefore = JitInfo.GetCompilationTime();
        var running = Task.Run(_tests[test].RunAsync);

        // A new process compiles for seconds before its first cluster runs, which is no hang.
        while (!running.IsCompleted && clock.Elapsed < limit + JitInfo.GetCompilationTime() - compiledBefore)
        {
            await ((Task)running).WaitAsync(PollInterval).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        var run = new TestRun(test, mutant, Outcome.Hung, clock.Elapsed, $"The test did not complete within {limit}.");
        if (running.IsCompleted)
        {
            var failure = await running;
            run = run with { Outcome = failure is null ? Outcome.Passed : Outcome.Failed, Failure = failure };
        }

        history.Add(run);
        return run;
    }
}
