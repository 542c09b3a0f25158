using System.Collections.Concurrent;
using System.Diagnostics;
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
    private static readonly TimeSpan AnswerLimit = TimeSpan.FromSeconds(45);

    // This mimics a rolling deployment that continues once the previous silo responds.
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan VotesSpread = TimeSpan.FromSeconds(10);
    private readonly ScriptRun _run;
    private readonly string _root = Directory.CreateTempSubdirectory("doozer-silos-").FullName;
    private readonly Process?[] _silos = new Process?[Count];
    private readonly HttpClient _http = new() { Timeout = TimeSpan.FromSeconds(5) };
    private readonly Lock _gate = new();
    private readonly ConcurrentQueue<string> _wrong = new();
    private bool _isDone;
    private long _highest;
    private long _orders;

    private string _program = Programs.Orders;
    private bool _isReleased;

    private Silos(ScriptRun run) => _run = run;

    /// <summary>Gets whether the silos keep their data only in memory.</summary>
    private bool IsInMemory { get; init; }

    public static Task<int> RunAsync(int deployments, bool isInMemory, int? seed, CancellationToken stop) => ScriptRun.RunAsync(
        seed,
        async run =>
        {
            using var silos = new Silos(run) { IsInMemory = isInMemory };
            return await silos.RunAsync(deployments);
        },
        stop);

    /// <summary>Performs a rolling upgrade from the previous version to this one.</summary>
    public static Task<int> UpgradeAsync(string last, string next, CancellationToken stop) => ScriptRun.RunAsync(
        async run =>
        {
            using var silos = new Silos(run) { _program = last, _isReleased = true };
            return await silos.UpgradeAsync(next);
        },
        stop);

    public void Dispose()
    {
        foreach (var silo in _silos)
        {
            silo?.Kill();
            silo?.WaitForExit();
            silo?.Dispose();
        }

        _http.Dispose();
        if (_isDone)
        {
            Directory.Delete(_root, recursive: true);
        }
    }

    private Task<string> RunAsync(int deployments) => WhileSomebodyOrdersAsync(async () =>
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
            await GoOnAsync($"silo {silo + 1} lost its disk", IsInMemory ? VotesSpread : TimeSpan.Zero);
        }

        foreach (var isKilled in IsInMemory ? [] : new[] { false, true })
        {
            await RestartAllAsync(isKilled);
        }

        for (var deployment = 1; deployment <= deployments; deployment++)
        {
            await DeployAsync();
            await GoOnAsync($"deployment {deployment}", TimeSpan.Zero);
        }
    });

    private Task<string> UpgradeAsync(string next) => WhileSomebodyOrdersAsync(async () =>
    {
        (_program, _isReleased) = (next, false);
        await DeployAsync();
        await GoOnAsync("upgraded", TimeSpan.Zero);
        await RestartAllAsync(isKilled: true);
    });

    private async Task<string> WhileSomebodyOrdersAsync(Func<Task> live)
    {
        using var closing = CancellationTokenSource.CreateLinkedTokenSource(_run.Stop);
        await StartAsync(Enumerable.Range(0, Count));
        var customers = Enumerable.Range(0, Count).Select(silo => OrderAsync(silo, closing.Token)).ToList();
        await GoOnAsync("started", VotesSpread);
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
        await GoOnAsync(isKilled ? "all killed and started" : "all stopped and started", Pause);
    }

    private async Task GoOnAsync(string what, TimeSpan pause)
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
        var process = _silos[silo] = Programs.Start(_program, ["--silo", $"{silo + 1}", "--memory", $"{IsInMemory}"], _root);
        var log = new StreamWriter(Path.Combine(_root, $"{silo + 1}.log"), append: true) { AutoFlush = true };
        _ = process.StandardError.BaseStream.CopyToAsync(Stream.Null, CancellationToken.None);
        _ = process.StandardOutput.BaseStream.CopyToAsync(log.BaseStream, CancellationToken.None).ContinueWith(_ => log.Dispose(), TaskScheduler.Default);
    }

    private async Task StopAsync(IEnumerable<int> silos, bool isKilled)
    {
        var stopped = silos.Select(silo => _silos[silo]!).ToList();
        foreach (var process in stopped)
        {
            if (isKilled)
            {
                process.Kill();
            }
            else
            {
                using var kill = Process.Start("kill", process.Id.ToString(CultureInfo.InvariantCulture));
                await kill.WaitForExitAsync(_run.Stop);
            }
        }

        await Task.WhenAll(stopped.Select(process => process.WaitForExitAsync(_run.Stop).WaitAsync(AnswerLimit, _run.Stop)));
    }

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
            using var answer = await _http.PostAsync(new Uri($"http://127.0.0.1:{7201 + silo}/orders/books"), null, stop);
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
