using System.CommandLine;
using Orleans.Doozer.Benchmarks.Compare;
using Orleans.Doozer.Benchmarks.Migration;
using Orleans.Doozer.Benchmarks.Servers;

namespace Orleans.Doozer.Benchmarks.CommandLine;

/// <summary>The command that measures a move from Redis to embedded silos.</summary>
internal static class MigrationCommand
{
    private static readonly Option<int> Rounds = new("--rounds") { Description = "Rounds", DefaultValueFactory = _ => 3 };
    private static readonly Option<string?> Doozerd = new("--doozerd") { Description = "The doozerd; default the Release build" };

    private static readonly Option<string?> Json = new("--json")
    {
        Description = "A file that keeps every sample. Another run adds to it",
    };

    private static readonly Option<int[]> States = new("--states")
    {
        Description = "The columns: numbers of states. A tenth of them have a reminder",
        AllowMultipleArgumentsPerToken = true,
        DefaultValueFactory = _ => [10_000, 100_000],
    };

    public static Command Create()
    {
        var command = new Command("migration", "The passes and the downtime of a move from Redis to three embedded silos")
        {
            States, Rounds, Doozerd, Json,
        };
        command.SetAction(RunAsync);
        return command;
    }

    private static async Task RunAsync(ParseResult parsed, CancellationToken cancellationToken)
    {
        var doozerd = DoozerdProgram.Find(parsed.GetValue(Doozerd));
        _ = Executables.FindOnPath("redis-server") ?? throw new UsageException("redis-server is not on the PATH; install it");
        var file = parsed.GetValue(Json);
        var samples = file is null ? new Samples() : Samples.Read(file);
        var runs =
            from round in Enumerable.Range(0, LoadOptions.AtLeast(1, "--rounds", parsed.GetValue(Rounds)))
            from states in parsed.GetRequiredValue(States)
            select LoadOptions.AtLeast(100, "--states", states);
        foreach (var states in runs)
        {
            await new MigrationRun(states, samples, cancellationToken).RunAsync(doozerd);
            if (file is not null)
            {
                samples.Write(file);
            }
        }

        Console.Write(ComparisonReport.Format(samples));
    }
}
