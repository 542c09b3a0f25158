using System.Diagnostics;
using System.Text.Json.Nodes;
using Orleans.Doozer.SystemTests.Embedded;

namespace Orleans.Doozer.SystemTests.Stops;

/// <summary>Starts the processes of one row, stops them with SIGTERM, and reads from the store what they saved.</summary>
/// <param name="row">The row.</param>
/// <param name="program">The application, built with the version under test.</param>
/// <param name="released">The application, built with the last release.</param>
/// <param name="directory">The folder for the data and the logs.</param>
internal sealed class StopRun(StopCase row, string program, string released, string directory) : IDisposable
{
    // The announcement, the job and the sender have one lease each.
    private const int Workers = 3;

    // A start keeps the processors busy, so concurrent rows take turns. Their stops mostly wait.
    private static readonly SemaphoreSlim Starting = new(2);

    // The last port belongs to a routing silo.
    private readonly int[] _ports = HostedSilo.TakePorts(row.StorageSilos + 1);
    private readonly List<StopProcess> _processes = [];

    private string Uri => $"doozer:?{string.Join('&', _ports[..^1].Select(port => $"ca=127.0.0.1:{port}"))}";

    private bool HostIsSilo => row.Host is WorkerHost.StorageSilo or WorkerHost.RoutingSilo;

    public async Task<StopOutcome> RunAsync()
    {
        await InTurnAsync(StartAsync);
        var host = _processes[^1];
        List<StopProcess> stopped = [host];
        if (row.AllStop)
        {
            stopped.AddRange(_processes[..^1]);
        }

        var duration = await StopAsync(stopped);
        if (row.AllStop || _processes.Count == 1)
        {
            await InTurnAsync(RestartStorageAsync);
        }

        var events = host.ReadEvents();
        await using var doozer = DoozerClient.Connect(Uri, new() { SinglePort = true, RequestTimeout = TestTimes.Hang });
        return new()
        {
            Leases = await CountLeasesAsync(doozer),
            Order = string.Join(", ", events.Where(name => name is "collector" or "sender" or "grains").Distinct()),
            Grains = StopCase.GrainsPerSilo * stopped.Count(process => process != host || HostIsSilo),
            SavedStates = await doozer.WalkAsync("/grain/**/count").CountAsync(file => stopped.Exists(
                process => file.Path.Contains($"{process.Name}-", StringComparison.Ordinal))),
            SentItems = events.Count(name => name == "sent"),
            RepeatedRuns = await CountRepeatedRunsAsync(doozer),
            ExitCodes = [.. stopped.Select(process => process.ExitCode)],
            Duration = duration,
        };
    }

    public void Dispose() => _processes.ForEach(process => process.Dispose());

    private static async Task InTurnAsync(Func<Task> start)
    {
        await Starting.WaitAsync();
        try
        {
            await start();
        }
        finally
        {
            Starting.Release();
        }
    }

    private static ValueTask<int> CountLeasesAsync(DoozerClient doozer) =>
        doozer.WalkAsync($"{LeaseId.Directory}/*").CountAsync();

    private static async Task<int> CountRepeatedRunsAsync(DoozerClient doozer)
    {
        var state = JsonNode.Parse((await doozer.GetAsync(JobFiles.StateOf("bill")))!.Text)!;
        if (state["last"] is { } last && last["error"] is null)
        {
            return 0;
        }

        return 1;
    }

    private static string Format(double seconds)
    {
        if (seconds == StopCase.Infinite)
        {
            return $"{Timeout.InfiniteTimeSpan}";
        }

        return $"{TimeSpan.FromSeconds(seconds)}";
    }

    /// <summary>Starts the other silos, and then the workers' process.</summary>
    private async Task StartAsync()
    {
        var others = row.StorageSilos;
        if (row.Host == WorkerHost.StorageSilo)
        {
            others--;
        }

        for (var silo = 0; silo < others; silo++)
        {
            StartStorageSilo($"silo{silo}", silo, StopCase.GrainsPerSilo);
        }

        if (row.Host != WorkerHost.StorageSilo)
        {
            await Task.WhenAll(_processes.Select(process => process.UntilAsync("started")));
        }

        StartHost(others);
        await Task.WhenAll(_processes.Select(process => process.UntilAsync("started")));
        await _processes[^1].UntilAsync("leads");
        await using var doozer = DoozerClient.Connect(Uri, new() { SinglePort = true, RequestTimeout = TestTimes.Hang });
        await Wait.UntilAsync(
            async () => await doozer.WalkAsync("/ctl/node/*/writable")
                .CountAsync(file => file.Text == "true") == row.StorageSilos,
            "all storage silos vote");

        // A grant whose reply was lost during the start leaves a lease that the stop cannot know.
        await Wait.UntilAsync(async () => await CountLeasesAsync(doozer) <= Workers, "the unused leases have expired");
    }

    private async Task<TimeSpan> StopAsync(List<StopProcess> stopped)
    {
        var clock = Stopwatch.StartNew();
        stopped[0].BeginStop();

        // On a busy machine, a process can notice its signal so late that the stops would no longer count as simultaneous.
        await Wait.UntilAsync(() => stopped[0].ReadEvents().Contains("stopping"), "the workers' process stops");
        stopped[1..].ForEach(process => process.BeginStop());
        var exits = Task.WhenAll(stopped.Select(process => process.WaitForExitAsync()));
        if (row.KillAfter is { } seconds)
        {
            await exits.WaitAsync(TimeSpan.FromSeconds(seconds)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            stopped.ForEach(process => process.Kill());
        }

        await exits;
        return clock.Elapsed;
    }

    private async Task RestartStorageAsync()
    {
        await TestPorts.UntilFreeAsync(_ports.SelectMany(HostedSilo.PortsOf));
        for (var silo = 0; silo < row.StorageSilos; silo++)
        {
            StartStorageSilo($"restarted{silo}", silo, grains: 0);
        }

        await Task.WhenAll(_processes[^row.StorageSilos..].Select(process => process.UntilAsync("started")));
    }

    private void StartStorageSilo(string name, int silo, int grains) => Start(
        name, row.OthersAreReleased,
        [.. DescribeSilo(silo), "--services=silo collector", $"--grains={grains}",
            $"--timeout={Format(row.OthersTimeout ?? row.Timeout)}"]);

    private void StartHost(int silo)
    {
        var orleans = row.Host switch
        {
            WorkerHost.OrleansClient => "orleans-client",
            WorkerHost.PlainClient => "plain-client",
            _ => "silo",
        };
        List<string> options =
        [
            $"--services={row.Order.Replace("orleans", orleans, StringComparison.Ordinal)}", $"--uri={Uri}",
            $"--grains={StopCase.GrainsPerSilo}", $"--items={StopCase.Items}", $"--timeout={Format(row.Timeout)}",
            $"--work={Format(row.Work)}", $"--senderDrains={row.SenderDrains}",
        ];
        if (HostIsSilo)
        {
            options.AddRange(DescribeSilo(silo));
        }

        Start("workers", row.HostIsReleased, options);
    }

    private IEnumerable<string> DescribeSilo(int silo)
    {
        // The data may be on a volatile disk, and a released silo rejects the setting Temporary.
        yield return "--environment=Development";
        yield return $"--Orleans:Doozer:Address=127.0.0.1:{_ports[silo]}";
        yield return $"--Orleans:Doozer:Peers={string.Join(',', _ports[..^1].Select(port => $"127.0.0.1:{port}"))}";
        if (silo < row.StorageSilos)
        {
            yield return $"--Orleans:Doozer:DataDirectory={Path.Combine(directory, $"data{silo}")}";
        }
    }

    private void Start(string name, bool isReleased, List<string> options)
    {
        var file = isReleased ? released : program;
        string[] common =
        [
            $"--name={name}", $"--delay={Format(row.Delay)}", $"--collecting={Format(row.Collecting)}",
            $"--deactivation={Format(row.Deactivation)}",
        ];
        _processes.Add(new(name, [file, .. common, .. options], directory));
    }
}
