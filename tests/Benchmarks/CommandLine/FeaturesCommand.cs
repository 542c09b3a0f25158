using System.CommandLine;
using System.Diagnostics;
using System.Security.Cryptography;
using System.Text.Json;
using Orleans.Doozer.Benchmarks.Compare;
using Orleans.Doozer.Benchmarks.Features;

namespace Orleans.Doozer.Benchmarks.CommandLine;

/// <summary>The command that measures every feature at two sizes, and the commands that run its client and its node.</summary>
internal static class FeaturesCommand
{
    private const string Stop = "stop";

    private static readonly Argument<string> Scratch = new("directory");
    private static readonly Option<int> Seed = new("--seed") { Description = "The inputs' seed", DefaultValueFactory = _ => 1 };
    private static readonly Option<bool> List = new("--list") { Description = "Print only the names of the rows" };
    private static readonly Option<string[]> Only = new("--only")
    {
        Description = "The rows whose name contains one of these texts, such as locks: or (Http); default all",
        AllowMultipleArgumentsPerToken = true,
    };

    public static IEnumerable<Command> Create()
    {
        var features = new Command("features", "The cost of every feature, and its growth for ten times the size")
        {
            Only, Seed, List,
        };
        features.SetAction(MeasureAsync);
        var client = new Command("feature-client", "Run the client of the features command") { Scratch, Seed };
        client.SetAction(RunClientAsync);
        var node = new Command("feature-node", "Run the node of the features command") { Scratch };
        node.SetAction(async (parsed, _) =>
        {
            await using var server = new FeatureNode(parsed.GetRequiredValue(Scratch));
            await AnswerAsync(server.AnswerAsync);
        });
        return [features, client, node];
    }

    private static async Task<int> MeasureAsync(ParseResult parsed, CancellationToken cancellationToken)
    {
        var rows = FeatureTable.Select(parsed.GetValue(Only) ?? []);
        if (parsed.GetValue(List))
        {
            rows.ForEach(row => Console.WriteLine(row.Name));
            return 0;
        }

        using var scratch = new ScratchDirectory();
        var program = CreateClientProgram(scratch.Path, parsed.GetValue(Seed));
        List<RowResult> results = [];
        while (results.Count < rows.Count)
        {
            // A row that throws may leave work running, so the next row gets new processes.
            await using var client = await program.StartAsync(cancellationToken);
            do
            {
                results.Add(await MeasureRowAsync(client, rows[results.Count], cancellationToken));
            }
            while (results.Count < rows.Count && results[^1].Measurement.Error is null);
            await client.AskAsync(Stop, cancellationToken);
        }

        Console.WriteLine(FeatureReport.Format(results));
        return results.Exists(result => result.Failure is not null) ? 1 : 0;
    }

    private static async Task<RowResult> MeasureRowAsync(LoadProcess client, Row row, CancellationToken cancellationToken)
    {
        var clock = Stopwatch.StartNew();
        var answer = await client.AskAsync(row.Name, cancellationToken);
        var result = new RowResult(row, JsonSerializer.Deserialize<Measurement>(answer)!);
        Console.Error.WriteLine($"{clock.ElapsedMilliseconds,6} ms  {row.Name}  {result.Failure}".TrimEnd());
        return result;
    }

    private static LoadProgram CreateClientProgram(string scratch, int seed) =>
        LoadProgram.Self.With("feature-client", scratch, "--seed", seed) with
        {
            InheritsVariable = name => !name.StartsWith("DOOZER_", StringComparison.Ordinal),
            Variables = new Dictionary<string, string>(LoadProgram.Self.Variables)
            {
                // Spinning pool threads would count as CPU time.
                ["DOTNET_ThreadPool_UnfairSemaphoreSpinLimit"] = "0",
                ["DOOZER_SECRET"] = RandomNumberGenerator.GetHexString(64),
                ["DOOZER_ENCRYPTION_KEY"] = EncryptionKeys.Generate(),
            },
        };

    private static async Task RunClientAsync(ParseResult parsed, CancellationToken cancellationToken)
    {
        var scratch = parsed.GetRequiredValue(Scratch);
        await using (var node = await LoadProgram.Self.With("feature-node", scratch).StartAsync(cancellationToken))
        {
            await AnswerAsync(async name => JsonSerializer.Serialize(await TryMeasureAsync(name, node)));
        }

        // The parent waits for this line, because it deletes the node's directory.
        Console.WriteLine("stopped");

        async Task<Measurement> TryMeasureAsync(string name, LoadProcess node)
        {
            try
            {
                var row = FeatureTable.All.Single(row => row.Name == name);
                await using var run = new RowRun(row, node, parsed.GetValue(Seed), scratch);
                return await run.MeasureAsync();
            }
            catch (Exception exception)
            {
                return new(default, default, $"{exception.GetType().Name}: {exception.Message}");
            }
        }
    }

    /// <summary>Prints "ready", and then answers each line of the standard input until the parent stops or exits.</summary>
    private static async Task AnswerAsync(Func<string, Task<string>> answerAsync)
    {
        await using var input = Console.OpenStandardInput();
        using var lines = new StreamReader(input);
        Console.WriteLine("ready");
        while (await ReadLineAsync() is { } line and not Stop)
        {
            Console.WriteLine(await answerAsync(line));
        }

        // The console has only blocking reads, which would take a pool thread.
        Task<string?> ReadLineAsync() =>
            Task.Factory.StartNew(lines.ReadLine, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
    }
}
