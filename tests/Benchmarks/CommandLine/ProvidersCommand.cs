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
    private const string Carts = "carts";
    private const string Cold = "cold";

    private static readonly Option<int> Rounds = new("--rounds") { Description = "Rounds", DefaultValueFactory = _ => 3 };
    private static readonly Option<string?> Seconds = new("--seconds") { Description = "The time of a load (default 20)" };
    private static readonly Option<string?> Doozerd = new("--doozerd") { Description = "The doozerd; default the Release build" };
    private static readonly Option<string?> Sql = new("--sql") { Description = "A folder with Orleans' scripts for PostgreSQL" };
    private static readonly Option<string?> Redis3 = new("--redis3") { Description = "The redis-server of redis3; 7.2 or later" };
    private static readonly Option<string?> ColdSilo = new("--cold-silo") { Description = "The program of the cold phase" };

    private static readonly Option<ProviderSystem[]> Systems = new Option<ProviderSystem[]>("--systems")
    {
        Description = "The columns. Ratios refer to the first",
        AllowMultipleArgumentsPerToken = true,
        DefaultValueFactory = _ => [ProviderSystem.Redis, ProviderSystem.Doozerd, ProviderSystem.Embedded],
    }.AcceptOnlyFromAmong("redis", "redis3", "postgres", "doozerd", "embedded");

    private static readonly Option<StateForm[]> Encodings = new("--encodings")
    {
        Description = "The encodings of the carts",
        AllowMultipleArgumentsPerToken = true,
        DefaultValueFactory = _ => [StateForm.Plain, StateForm.Compressed, StateForm.Encrypted],
    };

    private static readonly Option<int?> History = new("--history-mib")
    {
        Description = "Adds embedded silos with a history of this size",
    };

    private static readonly Option<string[]> Only = new Option<string[]>("--only")
    {
        Description = "The phases, each of which starts new servers and silos",
        AllowMultipleArgumentsPerToken = true,
        DefaultValueFactory = _ => [Short, Sustained],
    }.AcceptOnlyFromAmong(Short, Sustained, Carts, Cold);

    // Unlike the other load programs, an application has tiered compilation. Spinning threads would slow down the servers.
    public static IReadOnlyDictionary<string, string> ApplicationVariables { get; } =
        new Dictionary<string, string> { ["DOTNET_ThreadPool_UnfairSemaphoreSpinLimit"] = "0" };

    private static LoadProgram Silos => LoadProgram.Self.With("provider-silos") with { Variables = ApplicationVariables };

    public static IEnumerable<Command> Create()
    {
        var providers = new Command("providers", "Grain state and reminders of three silos, beside Redis and PostgreSQL")
        {
            Systems, Only, Encodings, History, Rounds, Seconds, Doozerd, Sql, Redis3, ColdSilo,
        };
        providers.SetAction(CompareAsync);
        return [providers, CreateSilosCommand(), CompressionCommand.Create(), .. AlternateCommand.Create()];
    }

    private static Command CreateSilosCommand()
    {
        var phase = new Argument<string>("phase").AcceptOnlyFromAmong(Short, Sustained, Carts);
        var system = new Argument<ProviderSystem>("system");
        var connection = new Argument<string>("connection");
        var encoding = new Argument<StateForm>("encoding");
        var command = new Command("provider-silos", "Run the silos of the providers command")
        {
            phase, system, connection, encoding, Seconds, History,
        };
        command.SetAction(async (parsed, cancellationToken) =>
        {
            var silos = new ProviderSilos(
                parsed.GetValue(system), parsed.GetRequiredValue(connection), parsed.GetValue(encoding),
                historyBytes: (long?)parsed.GetValue(History) << 20);
            await silos.StartAsync(cancellationToken);
            var workload = new ProviderWorkload(silos, cancellationToken);
            await (parsed.GetValue(phase) switch
            {
                Short => workload.RunShortAsync(),
                Carts => workload.RunCartsAsync(DurationOf(parsed)),
                _ => workload.RunSustainedAsync(DurationOf(parsed)),
            });
            Console.WriteLine(JsonSerializer.Serialize(workload.Results));
        });
        return command;
    }

    private static async Task CompareAsync(ParseResult parsed, CancellationToken cancellationToken)
    {
        if (parsed.GetRequiredValue(Only).Contains(Cold))
        {
            ValidateColdOptions(parsed);
        }

        var samples = new Samples();
        var duration = DurationOf(parsed);
        var runs =
            from round in Enumerable.Range(0, LoadOptions.AtLeast(1, "--rounds", parsed.GetValue(Rounds)))
            from phase in parsed.GetRequiredValue(Only)
            from system in parsed.GetRequiredValue(Systems)
            from encoding in EncodingsOf(phase, system)
            where phase != Carts || parsed.GetRequiredValue(Encodings).Contains(encoding)
            from history in HistoriesOf(system, parsed.GetValue(History))
            select (phase, system, encoding, history);
        foreach (var (phase, system, encoding, history) in runs)
        {
            await using var servers = new ProviderServers(
                parsed.GetValue(Doozerd), parsed.GetValue(Sql), parsed.GetValue(Redis3), cancellationToken);
            var connection = await servers.StartAsync(system);
            if (phase == Cold)
            {
                var run = new ColdRun(parsed.GetValue(ColdSilo)!, system, connection, duration);
                var sample = await run.MeasureAsync(cancellationToken);
                samples.Add(sample);
                Console.Error.WriteLine($"{system}: {sample}");
                continue;
            }

            var silos = Silos.With(phase, system, connection, encoding, "--seconds", duration);
            var column = phase == Carts ? $"{system}, {encoding}" : $"{system}";
            if (history is { } mebibytes)
            {
                silos = silos.With(History.Name, mebibytes);
                column += $", {mebibytes} MiB";
            }

            var results = await silos.RunAsync(cancellationToken);
            samples.AddJson(column, results, Console.Error);
            if (phase != Short)
            {
                servers.AddTotalMemory(samples, column, ProviderWorkload.MeanMemory);
            }
        }

        Console.Write(ComparisonReport.Format(samples, allRanges: true));
    }

    private static void ValidateColdOptions(ParseResult parsed)
    {
        if (!File.Exists(parsed.GetValue(ColdSilo)))
        {
            throw new UsageException("--cold-silo names no file; publish tests/Benchmarks/ColdSilo, and name its program");
        }

        if (parsed.GetRequiredValue(Systems).Any(system => system is ProviderSystem.Postgres or ProviderSystem.Doozerd))
        {
            throw new UsageException("the cold phase supports only redis, redis3 and embedded; choose among them with --systems");
        }

        if (parsed.GetValue(History) is not null)
        {
            throw new UsageException("the cold phase uses the default history; omit --history-mib");
        }
    }

    private static StateForm[] EncodingsOf(string phase, ProviderSystem system) => (phase, system) switch
    {
        (not Carts, _) => [StateForm.Default],
        (_, ProviderSystem.Redis or ProviderSystem.Redis3 or ProviderSystem.Postgres) =>
            [StateForm.Plain, StateForm.Compressed],
        _ => [StateForm.Plain, StateForm.Compressed, StateForm.Encrypted],
    };

    private static int?[] HistoriesOf(ProviderSystem system, int? mebibytes) =>
        system == ProviderSystem.Embedded && mebibytes is not null ? [null, mebibytes] : [null];

    private static TimeSpan DurationOf(ParseResult parsed) =>
        LoadOptions.ParseSeconds("--seconds", parsed.GetValue(Seconds)) ?? TimeSpan.FromSeconds(20);
}
