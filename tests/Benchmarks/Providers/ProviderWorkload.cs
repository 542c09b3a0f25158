using System.Diagnostics;
using Orleans.Doozer.Benchmarks.Servers;

namespace Orleans.Doozer.Benchmarks.Providers;

/// <summary>Measures grain state and reminders from inside the silos' process. A failed call fails the run.</summary>
internal sealed class ProviderWorkload(ProviderSilos silos, CancellationToken cancellationToken)
{
    public const string MeanMemory = "Sustained, mean RSS of the three silos (MiB)";
    public const int Grains = 20_000;

    private const double MiB = 1 << 20;
    private const int Callers = 64;
    private const int ReloadedGrains = 3_000;
    private static readonly TimeSpan ReadingInterval = TimeSpan.FromSeconds(1);

    private long _calls;

    public Dictionary<string, double> Results { get; } = [];

    /// <summary>Measures an application's first seconds, during which the JIT compiler is still busy.</summary>
    public async Task RunShortAsync()
    {
        await MeasureStateAsync();
        await MeasureRemindersAsync();
        await MeasureRestartAsync();
    }

    public Task RunSustainedAsync(TimeSpan duration) => RunSustainedAsync(duration, grain => silos.Grain(grain).WriteAsync());

    public async Task RunCartsAsync(TimeSpan duration)
    {
        await RunSustainedAsync(duration, grain => silos.Cart(grain).WriteAsync());
        if (await silos.MeasureStateBytesAsync(cancellationToken) is { } bytes)
        {
            Results["One state with its path (bytes)"] = bytes;
            Results["Revisions in the history"] = silos.CountRevisions();
            Results["Anonymous memory of the three silos (MiB)"] = UsageMeter.ReadAnonymousMemoryMb(Environment.ProcessId);
            Results["Managed heap of the three silos (MiB)"] = GC.GetGCMemoryInfo().TotalCommittedBytes / MiB;
            Results["Live objects of the three silos (MiB)"] = GC.GetTotalMemory(forceFullCollection: true) / MiB;
        }
    }

    /// <summary>Calls the next grains, and returns the time that this took.</summary>
    public async Task<TimeSpan> CallNextAsync(int calls, Func<long, Task> call)
    {
        var run = await CallEachAsync(calls, _ => call(Interlocked.Increment(ref _calls) % Grains));
        return run.Elapsed;
    }

    /// <summary>Measures writes after an equally long warm-up, so that snapshots and full collections count.</summary>
    private async Task RunSustainedAsync(TimeSpan duration, Func<long, Task> writeAsync)
    {
        // Every grain is activated first, so that a slow system's activations are not measured.
        var warmUp = Stopwatch.StartNew();
        await CallEachAsync(Grains, writeAsync);
        await CallForAsync(Math.Max(1, (duration - warmUp.Elapsed).TotalSeconds), Callers, WriteNextAsync);

        var allocated = GC.GetTotalAllocatedBytes();
        var paused = GC.GetTotalPauseDuration();
        var load = CallForAsync(duration.TotalSeconds, Callers, WriteNextAsync);
        var meanMemory = await AverageMemoryAsync(load);
        var run = await load;
        Results["Sustained writes/s"] = run.Rate;
        Results["Sustained, p99 (ms)"] = run.Latency.P99;
        Results["Sustained, longest (ms)"] = run.Latency.Max;
        Results["Sustained, allocated for each write (kB)"] = (GC.GetTotalAllocatedBytes() - allocated) / 1000.0 / run.Count;
        Results["Sustained, time in collections (%)"] = 100 * (GC.GetTotalPauseDuration() - paused) / run.Elapsed;
        Results["Sustained, RSS of the three silos (MiB)"] = UsageMeter.ReadMemoryMb(Environment.ProcessId);
        Results[MeanMemory] = meanMemory;

        Task WriteNextAsync(int caller, long call) => writeAsync(call % Grains);
    }

    /// <summary>Averages the RSS during a load. The heap shrinks with each full collection, so single readings vary.</summary>
    private async Task<double> AverageMemoryAsync(Task load)
    {
        var readings = new List<double>();
        do
        {
            await Task.WhenAny(load, Task.Delay(ReadingInterval, cancellationToken));
            readings.Add(UsageMeter.ReadMemoryMb(Environment.ProcessId));
        }
        while (!load.IsCompleted);
        return readings.Average();
    }

    private async Task MeasureStateAsync()
    {
        await CallEachAsync(ReloadedGrains, grain => silos.Grain(grain).WriteAsync(deactivate: true));
        await CallForAsync(seconds: 3, Callers, (caller, _) => WriteAsync(caller));

        var many = await CallForAsync(seconds: 2, Callers, (caller, _) => WriteAsync(caller));
        Results["State writes/s, 1 kB, 64 callers"] = many.Rate;
        Results["p99 of these writes (ms)"] = many.Latency.P99;

        var withContext = await CallForAsync(seconds: 1.5, Callers, (caller, _) =>
        {
            RequestContext.Set("request", caller);
            return WriteAsync(caller);
        });
        Results["State writes/s, each with a RequestContext"] = withContext.Rate;

        // A single caller rotates over the silos, so that the result does not depend on which node leads.
        var single = await CallForAsync(seconds: 1.5, callers: 1, (_, call) => WriteAsync(call % ProviderSilos.Count));
        Results["State write p50, 1 caller (ms)"] = single.Latency.P50;

        var reads = await CallEachAsync(ReloadedGrains, grain => silos.Grain(grain).RequireLoadedAsync());
        Results["Activations with a state read/s, 64 callers"] = reads.Rate;

        Task WriteAsync(long grain) => silos.Grain(ReloadedGrains + grain).WriteAsync();
    }

    private async Task MeasureRemindersAsync()
    {
        // Most reminders go directly into the table, which saves time and warms up the provider.
        await RunAsync(callers: 512, Grains - ReloadedGrains, duration: null, (_, grain) => silos.Reminders.UpsertRow(new()
        {
            GrainId = silos.Grain(ReloadedGrains + grain).GetGrainId(),
            ReminderName = StateGrain.Reminder,
            StartAt = DateTime.UtcNow.AddDays(1),
            Period = TimeSpan.FromDays(1),
        }));
        var registrations = await CallEachAsync(ReloadedGrains, grain => silos.Grain(grain).RemindAsync());
        Results["Reminder registrations/s, 64 callers"] = registrations.Rate;
    }

    private async Task MeasureRestartAsync()
    {
        const int Silo = ProviderSilos.Count - 1;
        await silos.StopAsync(Silo, cancellationToken);
        var start = Stopwatch.StartNew();
        await silos.StartAsync(Silo, cancellationToken);

        // Orleans holds a registration until its silo has loaded its reminders. That is the new silo for a third of these.
        await CallEachAsync(32, grain => silos.Grain((grain * ProviderSilos.Count) + Silo).RemindAsync());
        Results["Start of a silo with 20,000 reminders (ms)"] = start.Elapsed.TotalMilliseconds;
        var stored = (await silos.Reminders.ReadRows(0, 0, cancellationToken)).Reminders.Count;
        if (stored != Grains)
        {
            throw new UsageException($"the table has {stored} of {Grains} reminders");
        }
    }

    private Task<Run> CallEachAsync(int grains, Func<long, Task> call) =>
        RunAsync(Callers, grains, duration: null, (_, grain) => call(grain));

    private Task<Run> CallForAsync(double seconds, int callers, Func<int, long, Task> call) =>
        RunAsync(callers, total: null, TimeSpan.FromSeconds(seconds), call);

    private async Task<Run> RunAsync(int callers, long? total, TimeSpan? duration, Func<int, long, Task> call)
    {
        var recorder = new Recorder();
        var elapsed = await new LoadPhase(new() { Clients = callers }, call, recorder).RunAsync(total, duration, cancellationToken);
        return recorder.LastError is { } error
            ? throw new UsageException($"a call failed: {error}")
            : new(recorder.Count, elapsed, recorder.Latency);
    }

    private sealed record Run(long Count, TimeSpan Elapsed, Latency Latency)
    {
        public double Rate => Count / Elapsed.TotalSeconds;
    }
}
