using System.Collections.Concurrent;
using System.CommandLine;

namespace Orleans.Doozer.SystemTests.Stops;

/// <summary>The command behind <c>.ci/compare-stops</c>, which runs <see cref="StopTable"/> on several versions.</summary>
internal static class StopComparison
{
    public static Command CreateCommand()
    {
        Argument<string[]> versions = new("versions")
        {
            Description = "NAME=PROGRAM for each version, oldest first. The last one is judged.",
            Arity = ArgumentArity.OneOrMore,
        };
        versions.Validators.Add(result =>
        {
            if (result.Tokens.FirstOrDefault(token => !token.Value.Contains('=', StringComparison.Ordinal)) is { } token)
            {
                result.AddError($"'{token.Value}' is not NAME=PROGRAM");
            }
        });
        Option<string[]> only = new("--only") { Description = "Runs only these rows.", AllowMultipleArgumentsPerToken = true };
        only.AcceptOnlyFromAmong([.. StopTable.Rows.Select(row => row.Name)]);
        Option<int> parallel = new("--parallel")
        {
            Description = "The number of rows that run at once. Use 1 to compare the times.",
            DefaultValueFactory = _ => 4,
        };
        Command command = new("stops", "Stops one application on several versions, and prints the differences.")
        {
            versions, only, parallel,
        };
        command.SetAction((parsed, stop) => CompareAsync(
            [.. parsed.GetRequiredValue(versions).Select(Build.Parse)], SelectRows(parsed.GetValue(only)),
            new() { MaxDegreeOfParallelism = parsed.GetValue(parallel), CancellationToken = stop }));
        return command;
    }

    private static IEnumerable<StopCase> SelectRows(string[]? names)
    {
        if (names is null or [])
        {
            return StopTable.Rows;
        }

        return names.Select(StopTable.Find);
    }

    private static async Task<int> CompareAsync(Build[] builds, IEnumerable<StopCase> rows, ParallelOptions options)
    {
        var root = Directory.CreateTempSubdirectory("doozer-stops-").FullName;
        ConcurrentDictionary<string, StopVerdict> verdicts = [];
        await Parallel.ForEachAsync(
            rows, options, async (row, stop) => verdicts[row.Name] = await CompareRowAsync(row, builds, root, stop));

        Console.WriteLine($"\nDifferences of {builds[^1].Name}:");
        foreach (var (row, verdict) in verdicts.OrderBy(pair => pair.Key, StringComparer.Ordinal))
        {
            foreach (var line in verdict.Failures.Select(failure => $"FAILED: {failure}").Concat(verdict.Notes))
            {
                Console.WriteLine($"  {row}: {line}");
            }
        }

        var failed = verdicts.Values.Count(verdict => verdict.Failures.Count > 0);
        if (failed > 0)
        {
            Console.WriteLine($"{failed} of {verdicts.Count} rows failed; the logs are in {root}");
            return 1;
        }

        Directory.Delete(root, recursive: true);
        Console.WriteLine($"all {verdicts.Count} rows passed");
        return 0;
    }

    private static async Task<StopVerdict> CompareRowAsync(StopCase row, Build[] builds, string root, CancellationToken stop)
    {
        var lastRelease = builds[Math.Max(builds.Length - 2, 0)];
        List<(string Name, StopOutcome Outcome)> outcomes = [];
        foreach (var build in builds)
        {
            stop.ThrowIfCancellationRequested();
            var directory = Directory.CreateDirectory(Path.Combine(root, row.Name, $"{outcomes.Count}")).FullName;
            using var run = new StopRun(row, build.Program, lastRelease.Program, directory);
            try
            {
                outcomes.Add((build.Name, await run.RunAsync()));
            }
            catch (Exception exception) when (exception is TimeoutException or InvalidOperationException or DoozerException)
            {
                return new([$"has no result on {build.Name}: {exception.Message.Split('\n')[0]}"], []);
            }
        }

        Console.WriteLine(row.Name + string.Concat(outcomes.Select(result => $"\n  {result.Name,-9} {result.Outcome}")));
        return StopVerdict.Of(row, outcomes[^1].Outcome, outcomes[..^1]);
    }

    private sealed record Build(string Name, string Program)
    {
        public static Build Parse(string text)
        {
            var parts = text.Split('=', 2);
            return new(parts[0], Path.GetFullPath(parts[1]));
        }
    }
}
