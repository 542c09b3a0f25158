using System.Collections.Concurrent;
using Orleans.Doozer.SystemTests.Embedded;

namespace Orleans.Doozer.SystemTests.Scripts;

/// <summary>
/// Upgrades three storage silos and a routing silo in turn, while each of them calls two stores. The programs are built from
/// RoutedApplication, with the packages of two versions.
/// </summary>
internal sealed class RoutedUpgrade(ScriptRun run) : IDisposable
{
    private const int StorageSilos = 3;
    private const int RoundsPerStep = 20;
    private static readonly string[] Stores = ["default", "prices"];
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);

    private readonly string _root = Directory.CreateTempSubdirectory("doozer-routed-").FullName;
    private readonly int[] _ports = HostedSilo.TakePorts(StorageSilos + 1);
    private readonly ChildProcess?[] _silos = new ChildProcess?[StorageSilos + 1];
    private readonly ConcurrentDictionary<(int Silo, string Store), int> _rounds = new();
    private readonly ConcurrentQueue<string> _failures = new();

    private IEnumerable<int> All => Enumerable.Range(0, _silos.Length);

    public static Task<int> RunAsync(string last, string next, int? seed, CancellationToken stop) => ScriptRun.RunAsync(
        seed,
        async run =>
        {
            using var drill = new RoutedUpgrade(run);
            return await drill.RunAsync(last, next);
        },
        stop);

    public void Dispose() => Array.ForEach(_silos, silo => silo?.Dispose());

    private async Task<string> RunAsync(string last, string next)
    {
        run.Print($"the data is in {_root}");
        foreach (var silo in All)
        {
            Start(silo, last, isNew: false);
        }

        await VerifyAsync("started");

        // The additional restart shows what a storage silo of the new version logs while it stops.
        foreach (var silo in run.Shuffle(All).Append(0))
        {
            await _silos[silo]!.StopAsync().WaitAsync(Limit, run.Stop);
            _silos[silo]!.Dispose();
            run.Print($"silo {silo + 1} has stopped");
            Start(silo, next, isNew: true);
            await VerifyAsync($"silo {silo + 1} runs the new version");
        }

        Dispose();
        Directory.Delete(_root, recursive: true);
        return ScriptRun.Text($"{_rounds.Values.Sum()} rounds of a lock, a write, a watch and a read; no call failed");
    }

    private void Start(int silo, string program, bool isNew)
    {
        var peers = string.Join(',', _ports.Take(StorageSilos).Select(port => $"127.0.0.1:{port}"));
        List<string> arguments = [$"--Orleans:Doozer:Address=127.0.0.1:{_ports[silo]}", $"--Orleans:Doozer:Peers={peers}"];
        if (silo < StorageSilos)
        {
            arguments.Add($"--Orleans:Doozer:DataDirectory={_root}/{silo + 1}");
        }

        _silos[silo] = ChildProcess.Start(Programs.StartInfo(program, arguments, _root), (_, line) => Read(line), Read);

        void Read(string line)
        {
            if (line.Split(' ') is ["served", var store])
            {
                _rounds.AddOrUpdate((silo, store), 1, (_, rounds) => rounds + 1);
                return;
            }

            var isNoise = isNew && line.StartsWith("fail:", StringComparison.Ordinal)
                && line.Contains("is not currently active", StringComparison.Ordinal);
            if (isNoise || line.StartsWith("call failed:", StringComparison.Ordinal))
            {
                _failures.Enqueue($"silo {silo + 1}: {line}");
            }

            if (!line.StartsWith("warn:", StringComparison.Ordinal))
            {
                run.Print($"silo {silo + 1}: {line}");
            }
        }
    }

    /// <summary>Waits until every silo is served by both stores, and another voter may stop.</summary>
    private async Task VerifyAsync(string step)
    {
        var goals = All.SelectMany(silo => Stores.Select(store => (silo, store)))
            .ToDictionary(load => load, load => _rounds.GetValueOrDefault(load) + RoundsPerStep);
        await Wait.UntilAsync(
            () => Task.FromResult(!_failures.IsEmpty || goals.All(goal => _rounds.GetValueOrDefault(goal.Key) >= goal.Value)),
            $"all silos are served after: {step}", Limit, run.Stop);
        var status = await Programs.RunAsync(Programs.Doozer, ["status", "--wait"], uri: $"doozer:?ca=127.0.0.1:{_ports[0]}");
        if (!_failures.IsEmpty || status.ExitCode != 0)
        {
            throw new ScriptFailure($"{step}: {string.Join("; ", _failures.Take(3))}; {status.Output}{status.Error}");
        }

        run.Print($"{step}: {_rounds.Values.Sum()} rounds");
    }
}
