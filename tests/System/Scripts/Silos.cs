using System.Collections.Concurrent;
using System.Globalization;

namespace Orleans.Doozer.SystemTests.Scripts;

/// <summary>
/// Runs three silos with an embedded store (tests/OrdersSilo) while a client places orders. Each disk is lost in turn,
/// all silos restart in any order, and new versions are rolled out. Order numbers are sequential, so a second store or a lost
/// order produces a duplicate. In memory, every stop loses the data, so the silos are never all down.
/// </summary>
internal sealed class Silos : IDisposable
{
    private const int Count = 3;
    private const int HttpOffset = 200;
    private const int ClientOffset = 300;

    // The upgrade runs a release's copy of the application, whose ports are fixed.
    private const int ReleasedBasePort = 7000;

    // Each port of a silo is the sum of the base port, one of these offsets and the silo's number.
    private static readonly int[] PortOffsets = [0, 50, 100, HttpOffset, ClientOffset, 400];
    private static readonly TimeSpan AnswerLimit = TimeSpan.FromSeconds(45);

    // This mimics a rolling deployment that continues once the previous silo responds.
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan VotesSpread = TimeSpan.FromSeconds(10);
    private readonly ScriptRun _run;
    private readonly int _basePort;
    private readonly string _root = Directory.CreateTempSubdirectory("doozer-silos-").FullName;
    private readonly ChildProcess?[] _silos = new ChildProcess?[Count];
    private readonly HttpClient _http = new() { Timeout = TimeSpan.FromSeconds(5) };
    private readonly Lock _gate = new();
    private readonly ConcurrentQueue<string> _wrong = new();
    private readonly Dictionary<string, string> _variables = [];
    private bool _isDone;
    private long _highest;
    private long _orders;

    private string _program = Programs.Orders;
    private bool _isReleased;

    private Silos(ScriptRun run, int basePort)
    {
        _run = run;
        _basePort = basePort;
    }

    /// <summary>Gets whether the silos keep their data only in memory.</summary>
    private bool IsInMemory { get; init; }

    public static Task<int> RunAsync(int deployments, bool isInMemory, int? seed, CancellationToken stop) => ScriptRun.RunAsync(
        seed,
        async run =>
        {
            var basePort = TestPorts.Take(1, [.. PortOffsets.SelectMany(offset => Enumerable.Range(offset + 1, Count))])[0];
            using var silos = new Silos(run, basePort) { IsInMemory = isInMemory };
            return await silos.RunAsync(deployments);
        },
        stop);

    /// <summary>Performs a rolling upgrade from the previous version to this one.</summary>
    public static Task<int> UpgradeAsync(string last, string next, bool compresses, CancellationToken stop) => ScriptRun.RunAsync(
        async run =>
        {
            using var silos = new Silos(run, ReleasedBasePort) { _program = last, _isReleased = true };
            return await silos.UpgradeAsync(next, compresses);
        },
        stop);

    public void Dispose()
    {
        Array.ForEach(_silos, silo => silo?.Dispose());
        _http.Dispose();
        if (_isDone)
        {
            Directory.Delete(_root, recursive: true);
        }
    }

    private Task<string> RunAsync(int deployments) => UnderLoadAsync(async () =>
    {
        // The bootstrap silo loses its disk first, once all silos are voters.
        foreach (var silo in Enumerable.Range(0, Count))
        {
            await StopAsync([silo], isKilled: true);
            if (!IsInMemory)
            {
                Directory.Delete(Path.Combine(_root, "data", $"{silo + 1}"), recursive: true);
            }

            await StartAsync([silo]);
            // An operator who replaces disks continues as soon as the silo responds.
            await VerifyOrdersAsync($"silo {silo + 1} lost its disk", IsInMemory ? VotesSpread : TimeSpan.Zero);
        }

        foreach (var isKilled in IsInMemory ? [] : new[] { false, true })
        {
            await RestartAllAsync(isKilled);
        }

        for (var deployment = 1; deployment <= deployments; deployment++)
        {
            await DeployAsync();
            await VerifyOrdersAsync($"deployment {deployment}", TimeSpan.Zero);
        }
    });

    private Task<string> UpgradeAsync(string next, bool compresses) => UnderLoadAsync(async () =>
    {
        (_program, _isReleased) = (next, false);
        await DeployAsync();
        await VerifyOrdersAsync("upgraded", TimeSpan.Zero);
        if (compresses)
        {
            await DeployCompressionAsync(isOn: true);
            await DeployCompressionAsync(isOn: false);
        }

        await RestartAllAsync(isKilled: true);
    });

    private async Task DeployCompressionAsync(bool isOn)
    {
        _variables["Orleans__Doozer__CompressState"] = $"{isOn}";
        await DeployAsync();
        await VerifyOrdersAsync($"CompressState={isOn}", TimeSpan.Zero);
        var uri = $"doozer:?ca=127.0.0.1:{_basePort + ClientOffset + 1}";
        var state = await Programs.RunAsync(Programs.Doozer, ["grain", "shop/books"], uri: uri);
        if (state.ExitCode != 0 || state.Output.Contains("(compressed)", StringComparison.Ordinal) != isOn)
        {
            throw new ScriptFailure($"the state does not match CompressState={isOn}: {state}");
        }
    }

    private async Task<string> UnderLoadAsync(Func<Task> live)
    {
        using var closing = CancellationTokenSource.CreateLinkedTokenSource(_run.Stop);
        await StartAsync(Enumerable.Range(0, Count));
        var customers = Enumerable.Range(0, Count).Select(silo => OrderAsync(silo, closing.Token)).ToList();
        await VerifyOrdersAsync("started", VotesSpread);
        await live();
        await closing.CancelAsync();
        await Task.WhenAll(customers);
        _isDone = true;
        return ScriptRun.Text($"{_orders} orders, the last has number {_highest}");
    }

    private async Task DeployAsync()
    {
        foreach (var silo in _run.Shuffle(Enumerable.Range(0, Count)))
        {
            await StopAsync([silo], isKilled: false);
            await StartAsync([silo]);
            await Task.Delay(Pause, _run.Stop);
        }
    }

    private async Task RestartAllAsync(bool isKilled)
    {
        await StopAsync(Enumerable.Range(0, Count), isKilled);
        await StartAsync(Enumerable.Range(0, Count));
        await VerifyOrdersAsync(isKilled ? "all killed and started" : "all stopped and started", Pause);
    }

    private async Task VerifyOrdersAsync(string what, TimeSpan pause)
    {
        await Task.Delay(pause, _run.Stop);
        var before = Interlocked.Read(ref _orders);
        await Wait.UntilAsync(() => Task.FromResult(Interlocked.Read(ref _orders) > before + 20), $"orders resume after: {what}", AnswerLimit, _run.Stop);
        if (!_wrong.IsEmpty)
        {
            throw new ScriptFailure($"{string.Join("; ", _wrong.Take(3))}; the data is kept in {_root}");
        }

        _run.Print($"{what}: {Interlocked.Read(ref _orders)} orders");
    }

    private async Task StartAsync(IEnumerable<int> silos)
    {
        var started = _run.Shuffle(silos);
        foreach (var silo in started)
        {
            Launch(silo);
            await Task.Delay(_run.Draw(TimeSpan.FromSeconds(1)), _run.Stop);
        }

        foreach (var silo in started)
        {
            await Wait.UntilAsync(() => IsServingAsync(silo), $"silo {silo + 1} accepts orders; logs in {_root}", AnswerLimit, _run.Stop);
        }
    }

    private async Task<bool> IsServingAsync(int silo)
    {
        // A released silo can declare itself dead while others join. This version must not, so only those are restarted.
        if (_isReleased && _silos[silo] is { HasExited: true } exited)
        {
            _run.Print($"released silo {silo + 1} exited during its startup, and is restarted");
            exited.Dispose();
            Launch(silo);
        }

        return await TryOrderAsync(silo, _run.Stop) is not null;
    }

    private void Launch(int silo)
    {
        string[] arguments = ["--silo", $"{silo + 1}", "--memory", $"{IsInMemory}", "--base-port", $"{_basePort}"];
        var start = Programs.StartInfo(_program, arguments, _root, environment: _variables);
        _silos[silo] = ChildProcess.StartWithLog($"{silo + 1}", start);
    }

    private Task StopAsync(IEnumerable<int> silos, bool isKilled) =>
        Task.WhenAll(silos.Select(silo => isKilled ? _silos[silo]!.KillAsync() : _silos[silo]!.StopAsync()))
            .WaitAsync(AnswerLimit, _run.Stop);

    private async Task OrderAsync(int silo, CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            if (await TryOrderAsync(silo, stop) is null)
            {
                await Task.Delay(100, CancellationToken.None);
            }
        }
    }

    /// <summary>Places an order and returns its number, or null if there was no response.</summary>
    private async Task<long?> TryOrderAsync(int silo, CancellationToken stop)
    {
        var before = Interlocked.Read(ref _highest);
        try
        {
            var address = new Uri($"http://127.0.0.1:{_basePort + HttpOffset + silo + 1}/orders/books");
            using var answer = await _http.PostAsync(address, null, stop);
            if (!answer.IsSuccessStatusCode)
            {
                return null;
            }

            var number = long.Parse(await answer.Content.ReadAsStringAsync(stop), CultureInfo.InvariantCulture);
            Take(silo, before, number);
            return number;
        }
        catch (Exception exception) when (exception is HttpRequestException or OperationCanceledException)
        {
            return null;
        }
    }

    private void Take(int silo, long before, long number)
    {
        lock (_gate)
        {
            _orders++;
            _highest = Math.Max(_highest, number);
            if (number <= before)
            {
                _wrong.Enqueue($"silo {silo + 1} gave number {number}, and {before} had been given before it was asked");
            }
        }
    }
}
