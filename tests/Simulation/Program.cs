using System.CommandLine;
using System.Globalization;
using Orleans.Doozer.Simulation;

var seeds = new Option<long?>("--seeds") { Description = "The number of seeds (default 1000; with --injected-bugs 500)" };
var from = new Option<long>("--from") { Description = "The first seed", DefaultValueFactory = _ => 1 };
var fresh = new Option<long?>("--fresh") { Description = "Runs this many seeds, starting at one derived from the clock" };
var minutes = new Option<long?>("--minutes") { Description = "The time limit; without --seeds, the sweep runs until then" };
var threads = new Option<long>("--threads")
{
    Description = "The number of parallel runs",
    DefaultValueFactory = _ => Environment.ProcessorCount,
};
var seed = new Option<long?>("--seed") { Description = "Runs one seed and prints its trace" };
var quiet = new Option<bool>("--quiet") { Description = "Omits the trace of --seed" };
var variant = new Option<InjectedBug>("--variant")
{
    HelpName = "name",
    Description = "Injects one of the bugs that --injected-bugs lists",
    DefaultValueFactory = _ => InjectedBug.None,
};
var table = new Option<bool>("--injected-bugs") { Description = "Prints which checks catch each injected bug, and how often" };

// Help lists every alias of an option, so the hidden alias is an option of its own.
var tableAlias = new Option<bool>("--sabotage") { Hidden = true };
var limited = new Option<bool>("--limited") { Description = "Gives every seed limited bandwidth and memory, not one in 20" };
var damaged = new Option<bool>("--damaged") { Description = "Damages the disks of every seed several times a second" };
var stops = new Option<bool>("--stops") { Description = "Stops nodes gracefully in every seed, not one in seven" };
var hashes = new Option<long?>("--hashes") { Description = "Prints the trace hashes of this many seeds, equal in every build" };
var behind = new Option<long?>("--behind") { Description = "Measures how nodes catch up from this many slots behind" };
var crashes = new Option<bool>("--crashes") { Description = "Injects a crash at every step of a short schedule" };
var history = new Option<long?>("--history") { Description = "Measures the bytes per retained revision over this many writes" };
var command = new RootCommand("Simulates a cluster in virtual time. Exits with 1 if a check fails.")
{
    seeds, from, fresh, minutes, threads, seed, quiet, variant, table, tableAlias, limited, damaged, hashes, behind, crashes,
    history, stops,
};
command.SetAction(Run);
var parsed = command.Parse(args);
var status = parsed.Invoke();
return parsed.Errors.Count > 0 ? 2 : status;

int Run(ParseResult given)
{
    var lines = given.GetValue(behind) is { } slots ? Behind(slots)
        : given.GetValue(history) is { } revisions ? History(revisions)
        : given.GetValue(crashes) ? Crashes()
        : given.GetValue(hashes) is { } hashed ? Report.Hashes(hashed)
        : given.GetValue(table) || given.GetValue(tableAlias) ? InjectedBugTable.Lines(given.GetValue(seeds) ?? 500)
        : null;
    foreach (var line in lines ?? [])
    {
        Console.WriteLine(line);
    }

    return lines is not null ? 0 : given.GetValue(seed) is { } one ? RunOne(one, given) : Sweep(given);
}

int RunOne(long one, ParseResult given)
{
    var result = SimRun.Run((ulong)one, given.GetValue(variant), !given.GetValue(quiet), options: OptionsOf((ulong)one, given));
    Console.WriteLine(Report.Of(result));
    return result is { Failure: null, Undecided: null } ? 0 : 1;
}

int Sweep(ParseResult given)
{
    var first = given.GetValue(fresh) is null ? (ulong)given.GetValue(from) : SeedSweep.FreshSeed();
    var count = given.GetValue(fresh) ?? given.GetValue(seeds) ?? (given.GetValue(minutes) is null ? 1000 : long.MaxValue / 2);
    Console.WriteLine($"starting at seed {first}; --seed N replays one with its trace");
    var bug = given.GetValue(variant);
    return new SeedSweep(
        first,
        (ulong)count,
        TimeSpan.FromMinutes(given.GetValue(minutes) ?? 24 * 60),
        (int)Math.Clamp(given.GetValue(threads), 1, 256),
        Console.Out,
        one => SimRun.Run(one, bug, options: OptionsOf(one, given))).Run() ? 0 : 1;
}

SimOptions? OptionsOf(ulong one, ParseResult given)
{
    if (given.GetValue(damaged))
    {
        return SimOptions.DamagedDisks;
    }

    if (given.GetValue(stops))
    {
        return SimOptions.DrawGracefulStops(new(one));
    }

    return given.GetValue(limited) ? SimOptions.DrawLimitedResources(new(one)) : null;
}

static IEnumerable<string> Behind(long slots)
{
    var (_, writeSeconds, nodes) = FarBehind.Run(slots, new());
    return [string.Create(CultureInfo.InvariantCulture, $"written in {writeSeconds:F1} s"), .. nodes.Select(node => node.ToString())];
}

static IEnumerable<string> Crashes()
{
    var sweep = new CrashSweep(every: 1);
    yield return $"{sweep.CrashOnce(downMs: 4) + sweep.CrashOnce(downMs: 900)} runs with one crash passed";
    yield return $"{sweep.CrashTwice()} runs with two crashes during a transfer, install or start passed";
}

static IEnumerable<string> History(long revisions) =>
[
    HistoryMemory.Measure(revisions, 16).ToString(),
    HistoryMemory.Measure(revisions, 128).ToString(),
    HistoryMemory.Measure(revisions, 128, files: 1_000_000).ToString(),
];
