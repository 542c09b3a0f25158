using System.CommandLine;
using System.Text.Json;
using Orleans.Doozer.Benchmarks.Compare;
using Orleans.Doozer.Benchmarks.Providers;
using Orleans.Doozer.Benchmarks.Views;

namespace Orleans.Doozer.Benchmarks.CommandLine;

/// <summary>The command that compares views and unique keys with PostgreSQL, and the command that runs its load.</summary>
internal static class ViewsCommand
{
    private static readonly Option<int> Rounds = new("--rounds") { Description = "Rounds", DefaultValueFactory = _ => 5 };
    private static readonly Option<string?> Seconds = new("--seconds") { Description = "The time of a load (default 1.5)" };
    private static readonly Option<bool> OnlyKeys = new("--only-keys") { Description = "Skip the queries" };

    // The silos have the settings of the providers command.
    private static readonly LoadProgram Silos = LoadProgram.Self.With("view-silos") with
    {
        Variables = new Dictionary<string, string> { ["DOTNET_ThreadPool_UnfairSemaphoreSpinLimit"] = "0" },
    };

    public static IEnumerable<Command> Create()
    {
        var views = new Command("views", "Queries and unique keys of three silos, beside a replicated PostgreSQL")
        {
            Rounds, Seconds, OnlyKeys,
        };
        views.SetAction(CompareAsync);

        var connection = new Argument<string>("connection");
        var directory = new Argument<string>("directory");
        var silos = new Command("view-silos", "Run the load of the views command")
        {
            connection, directory, Rounds, Seconds, OnlyKeys,
        };
        silos.SetAction(async (parsed, cancellationToken) =>
        {
            var workload = new ViewWorkload(
                parsed.GetRequiredValue(connection), parsed.GetRequiredValue(directory), DurationOf(parsed), cancellationToken);
            var samples = await workload.RunAsync(parsed.GetValue(Rounds), parsed.GetValue(OnlyKeys));
            Console.WriteLine(JsonSerializer.Serialize(samples.All));
        });
        return [views, silos];
    }

    private static async Task CompareAsync(ParseResult parsed, CancellationToken cancellationToken)
    {
        var rounds = LoadOptions.AtLeast(1, "--rounds", parsed.GetValue(Rounds));
        await using var postgres = new ProviderServers(doozerd: null, null, redis3: null, cancellationToken);
        await using var embedded = new ProviderServers(doozerd: null, null, redis3: null, cancellationToken);
        var silos = Silos.With(
            await postgres.StartPostgresAsync(scripts: []), embedded.Home, "--rounds", rounds, "--seconds", DurationOf(parsed),
            "--only-keys", parsed.GetValue(OnlyKeys));
        var samples = new Samples();
        JsonSerializer.Deserialize<List<Sample>>(await silos.RunAsync(cancellationToken))!.ForEach(samples.Add);
        Console.Write(ComparisonReport.Format(samples, allRanges: true));
    }

    private static TimeSpan DurationOf(ParseResult parsed) =>
        LoadOptions.ParseSeconds("--seconds", parsed.GetValue(Seconds)) ?? TimeSpan.FromSeconds(1.5);
}
