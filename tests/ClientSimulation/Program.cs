using System.CommandLine;
using System.Diagnostics;

namespace Orleans.Doozer.ClientSimulation;

internal static class Program
{
    private const int FailuresMax = 5;

    public static int Main(string[] args)
    {
        var from = new Option<int>("--from") { Description = "The first seed", DefaultValueFactory = _ => 1 };
        var seeds = new Option<int>("--seeds") { Description = "The number of seeds", DefaultValueFactory = _ => 1 };
        var also = new Option<int[]>("--also") { Description = "More seeds to run", AllowMultipleArgumentsPerToken = true };
        var trace = new Option<bool>("--trace") { Description = "Print faults, client actions and store changes" };
        var hashes = new Option<bool>("--hashes") { Description = "Print the trace hash of each seed" };
        var command = new RootCommand("Runs the real client against three real nodes in virtual time.")
        {
            from, seeds, also, trace, hashes,
        };
        command.SetAction(parsed => Sweep(
            [.. Enumerable.Range(parsed.GetValue(from), parsed.GetValue(seeds)), .. parsed.GetValue(also) ?? []],
            parsed.GetValue(trace),
            parsed.GetValue(hashes)));
        return command.Parse(args).Invoke();
    }

    private static int Sweep(int[] seeds, bool trace, bool hashes)
    {
        Scheduler.UseSinglePoolThread();
        var (watch, totals) = (Stopwatch.StartNew(), new SortedDictionary<string, long>(StringComparer.Ordinal));
        var failures = 0;
        foreach (var seed in seeds)
        {
            var world = new World(seed, trace ? Console.Out : null, totals);
            if (world.Run() is { } failure)
            {
                Console.WriteLine($"seed {seed} failed {failure}\nReplay it with --from {seed} --trace.");
                if (++failures == FailuresMax)
                {
                    break;
                }
            }

            if (hashes)
            {
                Console.WriteLine($"seed {seed} hash {world.Scheduler.Hash:x16}");
            }
        }

        var counts = string.Join(", ", totals.Select(total => $"{total.Value} {total.Key}"));
        var verdict = failures == 0 ? $"{seeds.Length} seeds passed" : $"{failures} seeds failed";
        Console.WriteLine($"{verdict} in {watch.Elapsed.TotalSeconds:0.0} s: {counts}");
        return failures == 0 ? 0 : 1;
    }
}
