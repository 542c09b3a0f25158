using System.CommandLine;
using System.Globalization;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Doozer.Benchmarks.Compare;
using Orleans.Doozer.Benchmarks.Providers;
using Orleans.Doozer.Benchmarks.Servers;
using Orleans.Doozer.Benchmarks.Streams;
using Orleans.Storage;

namespace Orleans.Doozer.Benchmarks.CommandLine;

/// <summary>
/// The command that compares state writes or streams in short turns, while all systems stay warm. A machine's speed can drift by
/// more within seconds than a change gains, so each round interleaves many turns.
/// </summary>
internal static class AlternateCommand
{
    private const string Carts = "carts";
    private const string Text = "text";
    private const string Activations = "activations";
    private const string Views = "views";
    private const string Streams = "streams";

    // These fill the history, and let the JIT compiler finish. An event takes two revisions.
    private const int WarmUpWrites = 130_000;
    private const int WarmUpEvents = 65_000;

    private static readonly Option<int> Rounds = new("--rounds") { Description = "Rounds", DefaultValueFactory = _ => 5 };
    private static readonly Option<int> Turns = new("--turns") { Description = "A round", DefaultValueFactory = _ => 16 };
    private static readonly Option<int> Size = new("--size") { Description = "A turn", DefaultValueFactory = _ => 1_500 };
    private static readonly Option<bool> Gzip = new("--gzip") { Description = "Compresses the states of every system" };
    private static readonly Option<bool> Binary = new("--binary") { Description = "Adds silos with Orleans' binary serializer" };
    private static readonly Option<string?> Redis3 = new("--redis3") { Description = "The redis-server of redis3; 7.2 or later" };
    private static readonly Option<string> Load = new Option<string>("--load")
    {
        Description = "Writes of shopping carts or of 1 kB of text, activations that read a cart, writes of carts with a view "
            + "and a unique key, or stream events",
        DefaultValueFactory = _ => Carts,
    }.AcceptOnlyFromAmong(Carts, Text, Activations, Views, Streams);

    private static readonly Option<int?> WarmUp = new("--warm-up")
    {
        Description = "The operations before the first turn. The default fills the history",
    };

    private static readonly Option<int[]> StreamCounts = new("--streams")
    {
        Description = "The numbers of streams, each of which gets its own rows",
        AllowMultipleArgumentsPerToken = true,
        DefaultValueFactory = _ => [64, 1, 5_000],
    };

    private static readonly Option<string?> Other = new("--other")
    {
        Description = "Adds the embedded silos of another build of this program. Name this build to measure the noise",
    };

    private static readonly Option<ProviderSystem[]> Systems = new Option<ProviderSystem[]>("--systems")
    {
        Description = "The columns. Ratios refer to the first. The default is redis3 or jetstream, and embedded",
        AllowMultipleArgumentsPerToken = true,
    }.AcceptOnlyFromAmong("redis", "redis3", "jetstream", "embedded");

    public static IEnumerable<Command> Create()
    {
        var command = new Command("alternate", "State writes or streams in short turns: throughput, CPU time and memory")
        {
            Load, Systems, Other, StreamCounts, Gzip, Binary, Rounds, Turns, Size, WarmUp, Redis3,
        };
        command.SetAction(CompareAsync);
        return [command, CreateSilosCommand()];
    }

    private static Command CreateSilosCommand()
    {
        var system = new Argument<ProviderSystem>("system");
        var connection = new Argument<string>("connection");
        var home = new Argument<string>("directory");
        var command = new Command("alternate-silos", "Run the silos of the alternate command")
        {
            system, connection, home, Load, Gzip, Binary, WarmUp,
        };
        command.SetAction(async (parsed, cancellationToken) =>
        {
            var runAsync = await StartAsync(
                parsed, parsed.GetValue(system), parsed.GetRequiredValue(connection), parsed.GetRequiredValue(home),
                cancellationToken);
            Console.WriteLine("ready");
            while (await Console.In.ReadLineAsync(cancellationToken) is { } line)
            {
                var numbers = Array.ConvertAll(line.Split(' '), number => int.Parse(number, CultureInfo.InvariantCulture));
                var elapsed = await runAsync(numbers[0], numbers[1]);
                Console.WriteLine(elapsed.TotalSeconds.ToString(CultureInfo.InvariantCulture));
            }
        });
        return command;
    }

    /// <summary>Starts and warms up the silos. The result times a number of operations on a number of streams.</summary>
    private static async Task<Func<int, int, Task<TimeSpan>>> StartAsync(
        ParseResult parsed, ProviderSystem system, string connection, string home, CancellationToken cancellationToken)
    {
        if (parsed.GetValue(Load) == Streams)
        {
            var streams = new StreamWorkload(system, connection, home, cancellationToken);
            await streams.StartAsync();
            await streams.PublishAsync(parsed.GetValue(WarmUp) ?? WarmUpEvents, streams: 64);
            return streams.PublishAsync;
        }

        var silos = new ProviderSilos(system, connection, parsed.GetValue(Gzip) ? StateForm.Compressed : StateForm.Default)
        {
            Configure = silo => Configure(silo, parsed),
        };
        await silos.StartAsync(cancellationToken);
        var workload = new ProviderWorkload(silos, cancellationToken);
        if (parsed.GetValue(Load) == Activations)
        {
            await workload.CallNextAsync(ProviderWorkload.Grains, grain => silos.Cart(grain).WriteAndDeactivateAsync());
        }

        Func<long, Task> call = parsed.GetValue(Load) switch
        {
            Text => grain => silos.Grain(grain).WriteAsync(),
            Activations => grain => silos.Cart(grain).RequireLoadedAsync(),
            Views => grain => silos.OwnedCart(grain).WriteAsync(),
            _ => grain => silos.Cart(grain).WriteAsync(),
        };
        await workload.CallNextAsync(parsed.GetValue(WarmUp) ?? WarmUpWrites, call);
        return (calls, _) => workload.CallNextAsync(calls, call);
    }

    private static void Configure(ISiloBuilder silo, ParseResult parsed)
    {
        if (parsed.GetValue(Binary))
        {
            silo.Services.AddSingleton<IGrainStorageSerializer, OrleansGrainStorageSerializer>();
        }

        if (parsed.GetValue(Load) == Views)
        {
            OwnedCartGrain.AddViewAndKey(silo);
        }
    }

    private static async Task CompareAsync(ParseResult parsed, CancellationToken cancellationToken)
    {
        var rounds = LoadOptions.AtLeast(1, "--rounds", parsed.GetValue(Rounds));
        var turns = LoadOptions.AtLeast(1, "--turns", parsed.GetValue(Turns));
        var operations = LoadOptions.AtLeast(1, "--size", parsed.GetValue(Size));
        var rows = ListRows(parsed, operations);
        var columns = ListColumns(parsed);
        var samples = new Samples();
        try
        {
            foreach (var column in columns)
            {
                await column.StartAsync(parsed, cancellationToken);
            }

            foreach (var row in rows)
            {
                // This round activates the subscribers, and does not count.
                await RunRoundAsync(columns, row, turns: 4, new(), cancellationToken);
                for (var round = 0; round < rounds; round++)
                {
                    await RunRoundAsync(columns, row, turns, samples, cancellationToken);
                }
            }
        }
        finally
        {
            foreach (var column in columns)
            {
                await column.DisposeAsync();
            }
        }

        Console.Write(ComparisonReport.Format(samples, allRanges: true));
    }

    private static List<Row> ListRows(ParseResult parsed, int operations)
    {
        if (parsed.GetValue(Load) == Activations)
        {
            return [new("Activations", operations, Streams: 0)];
        }

        if (parsed.GetValue(Load) != Streams)
        {
            return [new("Writes", operations, Streams: 0)];
        }

        var counts = parsed.GetRequiredValue(StreamCounts).Select(count => LoadOptions.AtLeast(1, "--streams", count));
        return [.. counts.Select(count => new Row($"Events (streams: {count:N0})", operations, count))];
    }

    private static List<Column> ListColumns(ParseResult parsed)
    {
        var hasStreams = parsed.GetValue(Load) == Streams;
        var peer = hasStreams ? ProviderSystem.JetStream : ProviderSystem.Redis3;
        var systems = parsed.GetValue(Systems) is [_, ..] chosen ? chosen : [peer, ProviderSystem.Embedded];
        if (parsed.GetValue(Load) == Views && systems is not [ProviderSystem.Embedded])
        {
            throw new UsageException("only Doozer has views; add --systems embedded");
        }

        ProviderSystem[] unfit = hasStreams ? [ProviderSystem.Redis, ProviderSystem.Redis3] : [ProviderSystem.JetStream];
        if (systems.Intersect(unfit).Any())
        {
            throw new UsageException("a system does not support this load; use jetstream with streams, and Redis with states");
        }

        var columns = systems.Distinct().Select(system => new Column($"{system}", system, LoadProgram.Self.File)).ToList();
        if (parsed.GetValue(Other) is { } other)
        {
            columns.Add(new("Other", ProviderSystem.Embedded, Path.GetFullPath(other)));
        }

        if (parsed.GetValue(Binary))
        {
            columns.Add(new("Binary", ProviderSystem.Embedded, LoadProgram.Self.File) { IsBinary = true });
        }

        return columns;
    }

    // A system's background work outlasts its turns, so its CPU time counts for the whole round.
    private static async Task RunRoundAsync(
        List<Column> columns, Row row, int turns, Samples samples, CancellationToken cancellationToken)
    {
        var cpuBefore = columns.ToDictionary(column => column, column => column.ReadCpuMicroseconds());
        var results = columns.ToDictionary(column => column, _ => new List<(double Seconds, double Memory)>());
        var order = columns.ToList();
        for (var turn = 0; turn < turns; turn++)
        {
            foreach (var column in order)
            {
                results[column].Add((await column.RunAsync(row, cancellationToken), column.ReadMemoryMb()));
            }

            // No system always follows the same other one.
            order.Reverse();
        }

        var operations = (double)turns * row.Operations;
        foreach (var column in columns)
        {
            var cpu = column.ReadCpuMicroseconds() - cpuBefore[column];
            var memory = results[column].Average(each => each.Memory);
            samples.Add(new(column.Name, $"{row.Name} (1/s)", operations / results[column].Sum(each => each.Seconds)));
            samples.Add(new(column.Name, $"{row.Name}, CPU time for each (µs)", cpu / operations));
            samples.Add(new(column.Name, $"{row.Name}, RSS of silos and servers (MiB)", memory));
        }
    }

    private sealed record Row(string Name, int Operations, int Streams);

    private sealed class Column(string name, ProviderSystem system, string program) : IAsyncDisposable
    {
        private ProviderServers? _servers;
        private LoadProcess? _silos;

        public string Name => name;

        public bool IsBinary { get; init; }

        private IEnumerable<int> ProcessIds => _servers!.ProcessIds.Append(_silos!.Id);

        public async Task StartAsync(ParseResult parsed, CancellationToken cancellationToken)
        {
            _servers = new(doozerd: null, sqlFolder: null, parsed.GetValue(Redis3), cancellationToken);
            var connection = await _servers.StartAsync(system);
            var silos = new LoadProgram(program) { Variables = ProvidersCommand.ApplicationVariables };
            silos = silos.With("alternate-silos", system, connection, _servers.Home)
                .With(Load.Name, parsed.GetRequiredValue(Load), $"{Gzip.Name}={parsed.GetValue(Gzip)}")
                .With($"{Binary.Name}={IsBinary}");
            if (parsed.GetValue(WarmUp) is { } operations)
            {
                silos = silos.With(WarmUp.Name, LoadOptions.AtLeast(1, WarmUp.Name, operations));
            }

            _silos = await silos.StartAsync(cancellationToken);
        }

        /// <summary>Runs one turn, and returns its seconds.</summary>
        public async Task<double> RunAsync(Row row, CancellationToken cancellationToken)
        {
            var seconds = await _silos!.AskAsync($"{row.Operations} {row.Streams}", cancellationToken);
            return double.Parse(seconds, CultureInfo.InvariantCulture);
        }

        public double ReadCpuMicroseconds() => ProcessIds.Sum(process => UsageMeter.ReadCpuTime(process).TotalMicroseconds);

        public double ReadMemoryMb() => ProcessIds.Sum(UsageMeter.ReadMemoryMb);

        public async ValueTask DisposeAsync()
        {
            await (_silos?.DisposeAsync() ?? default);
            await (_servers?.DisposeAsync() ?? default);
        }
    }
}
