using System.CommandLine;
using System.Text.Json;
using Orleans.Doozer.Benchmarks.Compare;
using Orleans.Doozer.Benchmarks.Providers;

namespace Orleans.Doozer.Benchmarks.CommandLine;

/// <summary>The command that compares Orleans providers, and the command that runs its silos.</summary>
internal static class ProvidersCommand
{
    private const string Short = "short";
    private const string Sustained = "sustained";

    private static readonly Option<int> Rounds = new("--rounds") { Description = "Rounds", DefaultValueFactory = _ => 3 };
    private static readonly Option<string?> Seconds = new("--seconds") { Description = "The sustained load's time (default 20)" };
    private static readonly Option<string?> Doozerd = new("--doozerd") { Description = "The doozerd; default the Release build" };
    private static readonly Option<string?> Sql = new("--sql") { Description = "A folder with Orleans' scripts for PostgreSQL" };

    private static readonly Option<ProviderSystem[]> Systems = new("--systems")
    {
        Description = "The columns. Ratios refer to the first",
        AllowMultipleArgumentsPerToken = true,
        DefaultValueFactory = _ => [ProviderSystem.Redis, ProviderSystem.Doozerd, ProviderSystem.Embedded],
    };

    private static readonly Option<string[]> Only = new Option<string[]>("--only")
    {
        Description = "The phases, each of which starts new servers and silos",
        DefaultValueFactory = _ => [Short, Sustained],
    }.AcceptOnlyFromAmong(Short, Sustained);

    // Unlike the other load programs, an application has tiered compilation. Spinning threads would slow down the servers.
    private static readonly LoadProgram Silos = LoadProgram.Self.With("provider-silos") with
    {
        Variables = new Dictionary<string, string> { ["DOTNET_ThreadPool_UnfairSemaphoreSpinLimit"] = "0" },
    };

    public static IEnumerable<Command> Create()
    {
        var providers = new Command("providers", "Grain state and reminders of three silos, beside Redis and PostgreSQL")
        {
            Systems, Only, Rounds, Seconds, Doozerd, Sql,
        };
        providers.SetAction(CompareAsync);
        return [providers, CreateSilosCommand()];
    }

    private static Command CreateSilosCommand()
    {
        var phase = new Argument<string>("phase").AcceptOnlyFromAmong(Short, Sustained);
        var system = new Argument<ProviderSystem>("system");
        var connection = new Argument<string>("connection");
        var command = new Command("provider-silos", "Run the silos of the providers command") { phase, system, connection, Seconds };
        command.SetAction(async (parsed, cancellationToken) =>
        {
            var silos = new ProviderSilos(parsed.GetValue(system), parsed.GetRequiredValue(connection));
            await silos.StartAsync(cancellationToken);
            var workload = new ProviderWorkload(silos, cancellationToken);
            await (parsed.GetValue(phase) == Short ? workload.RunShortAsync() : workload.RunSustainedAsync(DurationOf(parsed)));
            Console.WriteLine(JsonSerializer.Serialize(workload.Results));
        });
        return command;
    }

    private static async Task CompareAsync(ParseResult parsed, CancellationToken cancellationToken)
    {
        var samples = new Samples();
        var duration = DurationOf(parsed);
        var runs =
            from round in Enumerable.Range(0, LoadOptions.AtLeast(1, "--rounds", parsed.GetValue(Rounds)))
            from phase in parsed.GetRequiredValue(Only)
            from system in parsed.GetRequiredValue(Systems)
            select (phase, system);
        foreach (var (phase, system) in runs)
        {
            await using var servers = new ProviderServers(parsed.GetValue(Doozerd), parsed.GetValue(Sql), cancellationToken);
            var connection = await servers.StartAsync(system);
            var results = await Silos.With(phase, system, connection, "--seconds", duration).RunAsync(cancellationToken);
            samples.AddJson($"{system}", results, Console.Error);
        }

        Console.Write(ComparisonReport.Format(samples));
    }

    private static TimeSpan DurationOf(ParseResult parsed) =>
        LoadOptions.ParseSeconds("--seconds", parsed.GetValue(Seconds)) ?? TimeSpan.FromSeconds(20);
}
