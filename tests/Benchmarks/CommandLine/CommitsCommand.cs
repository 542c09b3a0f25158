using System.CommandLine;
using System.Text.Json;
using Orleans.Doozer.Benchmarks.Compare;
using Orleans.Doozer.Benchmarks.Providers;
using Orleans.Doozer.Benchmarks.Streams;

namespace Orleans.Doozer.Benchmarks.CommandLine;

/// <summary>The command that compares a commit of state and events with two calls, and the command that runs its silos.</summary>
internal static class CommitsCommand
{
    private static readonly Option<int> Rounds = new("--rounds") { Description = "Rounds", DefaultValueFactory = _ => 8 };
    private static readonly Option<string?> Seconds = new("--seconds") { Description = "The time of a load (default 1.5)" };
    private static readonly Option<Calls[]> Only = new("--only")
    {
        Description = "The columns. Ratios refer to the first",
        AllowMultipleArgumentsPerToken = true,
        DefaultValueFactory = _ => Enum.GetValues<Calls>(),
    };

    // The silos have the settings of the providers command.
    private static readonly LoadProgram Silos = LoadProgram.Self.With("commit-silos") with
    {
        Variables = new Dictionary<string, string> { ["DOTNET_ThreadPool_UnfairSemaphoreSpinLimit"] = "0" },
    };

    public static IEnumerable<Command> Create()
    {
        var commits = new Command("commits", "One commit of state and an event, beside two calls") { Only, Rounds, Seconds };
        commits.SetAction(CompareAsync);

        var directory = new Argument<string>("directory");
        var silos = new Command("commit-silos", "Run the silos of the commits command") { directory, Only, Rounds, Seconds };
        silos.SetAction(async (parsed, cancellationToken) =>
        {
            var workload = new CommitWorkload(parsed.GetRequiredValue(directory), DurationOf(parsed), cancellationToken);
            var samples = await workload.RunAsync(parsed.GetRequiredValue(Only), parsed.GetValue(Rounds));
            Console.WriteLine(JsonSerializer.Serialize(samples.All));
        });
        return [commits, silos];
    }

    private static async Task CompareAsync(ParseResult parsed, CancellationToken cancellationToken)
    {
        var rounds = LoadOptions.AtLeast(1, "--rounds", parsed.GetValue(Rounds));
        await using var servers = new ProviderServers(doozerd: null, null, redis3: null, cancellationToken);
        var directory = await servers.StartAsync(ProviderSystem.Embedded);
        var output = await Silos.With(directory, "--rounds", rounds, "--seconds", DurationOf(parsed))
            .With([Only.Name, .. parsed.GetRequiredValue(Only)])
            .RunAsync(cancellationToken);
        var samples = new Samples();
        JsonSerializer.Deserialize<List<Sample>>(output)!.ForEach(samples.Add);
        Console.Write(ComparisonReport.Format(samples, allRanges: true));
    }

    private static TimeSpan DurationOf(ParseResult parsed) =>
        LoadOptions.ParseSeconds("--seconds", parsed.GetValue(Seconds)) ?? TimeSpan.FromSeconds(1.5);
}
