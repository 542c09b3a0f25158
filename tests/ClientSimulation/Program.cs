using System.CommandLine;
using System.Diagnostics;

namespace Orleans.Doozer.ClientSimulation;

internal static class Program
{
    private const int FailuresMax = 5;

    private static readonly Option<int> From = new("--from") { Description = "The first seed", DefaultValueFactory = _ => 1 };
    private static readonly Option<int> Seeds = new("--seeds") { Description = "The seed count", DefaultValueFactory = _ => 1 };
    private static readonly Option<bool> Trace = new("--trace") { Description = "Print faults, actions and store changes" };
    private static readonly Option<bool> Hashes = new("--hashes") { Description = "Print the trace hash of each seed" };

    private static readonly Option<ScenarioName[]> Scenarios = new("--scenario")
    {
        Description = "The scenarios to run. The default is Mixed, or the scenario that exposes the bug.",
        AllowMultipleArgumentsPerToken = true,
    };

    private static readonly Option<InjectedBug[]> Bugs = new("--bug")
    {
        Description = "The bugs to inject into the client, one at a time. Each runs until a seed fails.",
        AllowMultipleArgumentsPerToken = true,
    };

    public static int Main(string[] args)
    {
        var command = new RootCommand("Runs the real client against real nodes in virtual time.")
        {
            From, Seeds, Scenarios, Bugs, Trace, Hashes,
        };
        command.SetAction(Run);
        return command.Parse(args).Invoke();
    }

    private static int Run(ParseResult arguments)
    {
        Scheduler.UseSinglePoolThread();
        var hasPassed = true;
        foreach (var bug in (arguments.GetValue(Bugs) ?? []).DefaultIfEmpty(InjectedBug.None))
        {
            foreach (var scenario in (arguments.GetValue(Scenarios) ?? []).DefaultIfEmpty(BugInjector.ScenarioOf(bug)))
            {
                hasPassed &= Sweep(scenario, bug, arguments);
            }
        }

        return hasPassed ? 0 : 1;
    }

    private static bool Sweep(ScenarioName scenario, InjectedBug bug, ParseResult arguments)
    {
        var (name, options, failuresMax) = bug == InjectedBug.None
            ? ($"{scenario}", $"--scenario {scenario}", FailuresMax)
            : ($"{scenario} with {bug}", $"--scenario {scenario} --bug {bug}", 1);
        var (watch, totals) = (Stopwatch.StartNew(), new SortedDictionary<string, long>(StringComparer.Ordinal));
        var (seeds, failures) = (arguments.GetValue(Seeds), 0);
        foreach (var seed in Enumerable.Range(arguments.GetValue(From), seeds).TakeWhile(_ => failures < failuresMax))
        {
            var world = new World(seed, scenario, bug, arguments.GetValue(Trace) ? Console.Out : null, totals);
            if (world.Run() is { } failure)
            {
                Console.WriteLine($"{name}: seed {seed} failed {failure}\nReplay it with {options} --from {seed} --trace.");
                failures++;
            }

            if (arguments.GetValue(Hashes))
            {
                Console.WriteLine($"{name}: seed {seed} hash {world.Scheduler.Hash:x16}");
            }
        }

        var counts = string.Join(", ", totals.Select(total => $"{total.Value} {total.Key}"));
        var verdict = failures == 0 ? $"{seeds} seeds passed" : $"{failures} seeds failed";
        Console.WriteLine($"{name}: {verdict} in {watch.Elapsed.TotalSeconds:0.0} s: {counts}");
        return failures == 0;
    }
}
