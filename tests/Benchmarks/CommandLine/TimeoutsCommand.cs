using System.CommandLine;
using System.Text.Json;
using Orleans.Doozer.Benchmarks.Compare;
using Orleans.Doozer.Benchmarks.Providers;
using Orleans.Doozer.Benchmarks.Streams;

namespace Orleans.Doozer.Benchmarks.CommandLine;

/// <summary>The command that measures a store while its named timeouts move, and the command that runs its silos.</summary>
internal static class TimeoutsCommand
{
    private static readonly Option<int> Moves = new("--moves") { Description = "In total", DefaultValueFactory = _ => 1_000_000 };
    private static readonly Option<int> Grains = new("--grains") { Description = "Grains", DefaultValueFactory = _ => 64 };
    private static readonly Option<string?> Seconds = new("--seconds") { Description = "Stops earlier, after this time" };

    public static IEnumerable<Command> Create()
    {
        var timeouts = new Command("timeouts", "The store's size while named timeouts move") { Moves, Grains, Seconds };
        timeouts.SetAction(MeasureAsync);

        var directory = new Argument<string>("directory");
        var silos = new Command("timeout-silos", "Run the silos of the timeouts command") { directory, Moves, Grains, Seconds };
        silos.SetAction(async (parsed, cancellationToken) =>
        {
            var workload = new TimeoutWorkload(parsed.GetRequiredValue(directory), parsed.GetValue(Grains), cancellationToken);
            var samples = await workload.RunAsync(parsed.GetValue(Moves), DurationOf(parsed));
            Console.WriteLine(JsonSerializer.Serialize(samples.All));
        });
        return [timeouts, silos];
    }

    private static async Task MeasureAsync(ParseResult parsed, CancellationToken cancellationToken)
    {
        var moves = LoadOptions.AtLeast(TimeoutWorkload.FirstMoves + 1, Moves.Name, parsed.GetValue(Moves));
        var grains = LoadOptions.AtLeast(1, Grains.Name, parsed.GetValue(Grains));
        await using var servers = new ProviderServers(doozerd: null, null, redis3: null, cancellationToken);
        var directory = await servers.StartAsync(ProviderSystem.Embedded);
        var silos = LoadProgram.Self.With("timeout-silos") with { Variables = ProvidersCommand.ApplicationVariables };
        var output = await silos.With(directory, Moves.Name, moves, Grains.Name, grains, Seconds.Name, DurationOf(parsed))
            .RunAsync(cancellationToken);
        var samples = new Samples();
        JsonSerializer.Deserialize<List<Sample>>(output)!.ForEach(samples.Add);
        Console.Write(ComparisonReport.Format(samples));
    }

    // A load program must exit within ten minutes.
    private static TimeSpan DurationOf(ParseResult parsed) =>
        LoadOptions.ParseSeconds(Seconds.Name, parsed.GetValue(Seconds)) ?? TimeSpan.FromMinutes(9);
}
