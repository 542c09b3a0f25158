using System.CommandLine;
using System.Globalization;
using Orleans.Doozer.Benchmarks.Compare;
using Orleans.Doozer.Benchmarks.Providers;
using Orleans.Doozer.Benchmarks.Servers;

namespace Orleans.Doozer.Benchmarks.CommandLine;

/// <summary>
/// The command that compares state writes in short turns, while all systems stay warm. A machine's speed can drift by more within
/// a minute than a change gains, so only neighboring turns are comparable.
/// </summary>
internal static class AlternateCommand
{
    // This fills the history, and lets the JIT compiler finish.
    private const int WarmUpWrites = 130_000;

    private static readonly Option<int> Rounds = new("--rounds") { Description = "Rounds", DefaultValueFactory = _ => 15 };
    private static readonly Option<int> Writes = new("--writes") { Description = "A turn", DefaultValueFactory = _ => 10_000 };
    private static readonly Option<bool> Text = new("--text") { Description = "Writes 1 kB of text instead of a shopping cart" };
    private static readonly Option<string?> Redis3 = new("--redis3") { Description = "The redis-server of redis3; 7.2 or later" };
    private static readonly Option<string?> Other = new("--other")
    {
        Description = "Adds the embedded silos of another build of this program. Name this build to measure the noise",
    };

    private static readonly Option<ProviderSystem[]> Systems = new Option<ProviderSystem[]>("--systems")
    {
        Description = "The columns. Ratios refer to the first",
        AllowMultipleArgumentsPerToken = true,
        DefaultValueFactory = _ => [ProviderSystem.Redis3, ProviderSystem.Embedded],
    }.AcceptOnlyFromAmong("redis", "redis3", "embedded");

    public static IEnumerable<Command> Create()
    {
        var command = new Command("alternate", "State writes of warm systems in turns: throughput, CPU time and memory")
        {
            Systems, Other, Text, Rounds, Writes, Redis3,
        };
        command.SetAction(CompareAsync);
        return [command, CreateSilosCommand()];
    }

    private static Command CreateSilosCommand()
    {
        var system = new Argument<ProviderSystem>("system");
        var connection = new Argument<string>("connection");
        var command = new Command("alternate-silos", "Run the silos of the alternate command") { system, connection, Text };
        command.SetAction(async (parsed, cancellationToken) =>
        {
            var isText = parsed.GetValue(Text);
            var form = isText ? StateForm.Default : StateForm.Compressed;
            var silos = new ProviderSilos(parsed.GetValue(system), parsed.GetRequiredValue(connection), form, historyBytes: null);
            await silos.StartAsync(cancellationToken);
            var workload = new ProviderWorkload(silos, cancellationToken);
            await workload.RewriteAsync(WarmUpWrites, isText);
            Console.WriteLine("ready");
            while (await Console.In.ReadLineAsync(cancellationToken) is { } line)
            {
                var rate = await workload.RewriteAsync(int.Parse(line, CultureInfo.InvariantCulture), isText);
                Console.WriteLine(rate.ToString(CultureInfo.InvariantCulture));
            }
        });
        return command;
    }

    private static async Task CompareAsync(ParseResult parsed, CancellationToken cancellationToken)
    {
        var rounds = LoadOptions.AtLeast(1, "--rounds", parsed.GetValue(Rounds));
        var writes = LoadOptions.AtLeast(1, "--writes", parsed.GetValue(Writes));
        var columns = parsed.GetRequiredValue(Systems).Distinct()
            .Select(system => new Column($"{system}", system, LoadProgram.Self.File)).ToList();
        if (parsed.GetValue(Other) is { } other)
        {
            columns.Add(new("Other", ProviderSystem.Embedded, Path.GetFullPath(other)));
        }

        var samples = new Samples();
        try
        {
            foreach (var column in columns)
            {
                await column.StartAsync(parsed, cancellationToken);
            }

            for (var round = 0; round < rounds; round++)
            {
                foreach (var column in columns)
                {
                    await column.MeasureAsync(writes, samples, cancellationToken);
                }

                // No system always follows the same other one, whose background work can outlast its turn.
                columns.Reverse();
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

    private sealed class Column(string name, ProviderSystem system, string program) : IAsyncDisposable
    {
        private ProviderServers? _servers;
        private LoadProcess? _silos;

        private IEnumerable<int> ProcessIds => _servers!.ProcessIds.Append(_silos!.Id);

        public async Task StartAsync(ParseResult parsed, CancellationToken cancellationToken)
        {
            _servers = new(doozerd: null, sqlFolder: null, parsed.GetValue(Redis3), cancellationToken);
            var connection = await _servers.StartAsync(system);
            var silos = new LoadProgram(program) { Variables = ProvidersCommand.ApplicationVariables };
            _silos = await silos.With("alternate-silos", system, connection, $"{Text.Name}={parsed.GetValue(Text)}")
                .StartAsync(cancellationToken);
        }

        public async Task MeasureAsync(int writes, Samples samples, CancellationToken cancellationToken)
        {
            var before = ReadCpuMicroseconds();
            var rate = await _silos!.AskAsync($"{writes}", cancellationToken);
            samples.Add(new(name, "Writes/s", double.Parse(rate, CultureInfo.InvariantCulture)));
            samples.Add(new(name, "CPU time for each write (µs)", (ReadCpuMicroseconds() - before) / writes));
            samples.Add(new(name, "RSS of silos and servers (MiB)", ProcessIds.Sum(UsageMeter.ReadMemoryMb)));
        }

        public async ValueTask DisposeAsync()
        {
            await (_silos?.DisposeAsync() ?? default);
            await (_servers?.DisposeAsync() ?? default);
        }

        private double ReadCpuMicroseconds() => ProcessIds.Sum(process => UsageMeter.ReadCpuTime(process).TotalMicroseconds);
    }
}
