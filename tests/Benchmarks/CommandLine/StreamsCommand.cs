using System.CommandLine;
using System.Text.Json;
using Orleans.Doozer.Benchmarks.Compare;
using Orleans.Doozer.Benchmarks.Providers;
using Orleans.Doozer.Benchmarks.Streams;

namespace Orleans.Doozer.Benchmarks.CommandLine;

/// <summary>The command that compares stream providers, and the command that runs its silos.</summary>
internal static class StreamsCommand
{
    private const string Load = "load";
    private const string Idle = "idle";
    private const string Backlog = "backlog";

    private static readonly Option<int> Rounds = new("--rounds") { Description = "Rounds", DefaultValueFactory = _ => 3 };
    private static readonly Option<string?> Seconds = new("--seconds") { Description = "The time of a load (default 5)" };
    private static readonly Option<string?> Sql = new("--sql") { Description = "A folder with Orleans' scripts for PostgreSQL" };
    private static readonly Option<ProviderSystem[]> Systems = new Option<ProviderSystem[]>("--systems")
    {
        Description = "The columns. Ratios refer to the first",
        AllowMultipleArgumentsPerToken = true,
        DefaultValueFactory = _ => [ProviderSystem.JetStream, ProviderSystem.Embedded],
    }.AcceptOnlyFromAmong("jetstream", "postgres", "embedded");

    private static readonly Option<string[]> Only = new Option<string[]>("--only")
    {
        Description = "The phases, each of which starts new servers and silos. Only load runs on the peers",
        AllowMultipleArgumentsPerToken = true,
        DefaultValueFactory = _ => [Load, Idle, Backlog],
    }.AcceptOnlyFromAmong(Load, Idle, Backlog);

    // The silos have the settings of the providers command.
    private static readonly LoadProgram Silos = LoadProgram.Self.With("stream-silos") with
    {
        Variables = new Dictionary<string, string> { ["DOTNET_ThreadPool_UnfairSemaphoreSpinLimit"] = "0" },
    };

    public static IEnumerable<Command> Create()
    {
        var streams = new Command("streams", "Orleans streams of three silos, beside NATS JetStream and a replicated PostgreSQL")
        {
            Systems, Only, Rounds, Seconds, Sql,
        };
        streams.SetAction(CompareAsync);
        return [streams, CreateSilosCommand()];
    }

    private static Command CreateSilosCommand()
    {
        var phase = new Argument<string>("phase").AcceptOnlyFromAmong(Load, Idle, Backlog);
        var system = new Argument<ProviderSystem>("system");
        var connection = new Argument<string>("connection");
        var home = new Argument<string>("directory");
        var command = new Command("stream-silos", "Run the silos of the streams command")
        {
            phase, system, connection, home, Seconds,
        };
        command.SetAction(async (parsed, cancellationToken) =>
        {
            var workload = new StreamWorkload(
                parsed.GetValue(system), parsed.GetRequiredValue(connection), parsed.GetRequiredValue(home), cancellationToken);
            await workload.StartAsync();
            await (parsed.GetValue(phase) switch
            {
                Load => workload.MeasureLoadAsync(DurationOf(parsed)),
                Idle => workload.MeasureIdleAsync(),
                _ => workload.MeasureBacklogsAsync(),
            });
            Console.WriteLine(JsonSerializer.Serialize(workload.Results));
        });
        return command;
    }

    private static async Task CompareAsync(ParseResult parsed, CancellationToken cancellationToken)
    {
        var samples = new Samples();
        var runs =
            from round in Enumerable.Range(0, LoadOptions.AtLeast(1, "--rounds", parsed.GetValue(Rounds)))
            from phase in parsed.GetRequiredValue(Only)
            from system in parsed.GetRequiredValue(Systems)
            where phase == Load || system == ProviderSystem.Embedded
            select (phase, system);
        foreach (var (phase, system) in runs)
        {
            await using var servers = new ProviderServers(doozerd: null, parsed.GetValue(Sql), redis3: null, cancellationToken);
            var silos = Silos.With(phase, system, await servers.StartAsync(system), servers.Home, "--seconds", DurationOf(parsed));
            samples.AddJson($"{system}", await silos.RunAsync(cancellationToken), Console.Error);
            if (phase == Load)
            {
                servers.AddTotalMemory(samples, $"{system}", StreamWorkload.Memory);
            }
        }

        Console.Write(ComparisonReport.Format(samples, allRanges: true));
    }

    private static TimeSpan DurationOf(ParseResult parsed) =>
        LoadOptions.ParseSeconds("--seconds", parsed.GetValue(Seconds)) ?? TimeSpan.FromSeconds(5);
}
