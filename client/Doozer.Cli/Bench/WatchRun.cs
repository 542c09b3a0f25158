using System.Diagnostics;
using System.Globalization;

namespace Doozer.Cli.Bench;

/// <summary>The watch workloads.</summary>
internal sealed class WatchRun(
    LoadSettings settings, WatchSettings watches, SessionPool sessions, IMeasurementFactory metering, IProgressView view)
{
    private const int HoldBatch = 500;

    // How many files share a directory.
    private const int WatchesPerDirectory = 100;

    private static readonly TimeSpan DeliveryTimeout = TimeSpan.FromSeconds(60);
    private readonly KeySpace _keys = new(settings);
    private readonly byte[] _value = new byte[settings.ValueSize];

    /// <summary>
    /// Measures the time from sending a write until each watch, and the last watch, receives it. A write is sent only after all
    /// watches have received the previous one.
    /// </summary>
    public async Task<LoadResult> LatencyAsync(CancellationToken cancellationToken)
    {
        var began = 0L;
        var each = new Recorder(sessions.ClassifyError);
        var last = new Recorder(sessions.ClassifyError);
        var isCounted = false;
        var from = await sessions[0].RevisionAsync() + 1;
        var firstSession = watches.SeparateWriter ? 1 : 0;
        await using var watchers = new Watchers(sessions, watches.Watches, _ => _keys[0], from, RecordChange, firstSession);

        // The first write confirms that all watches are established, and serves as the warm-up.
        await sessions[0].PutAsync(_keys[0], _value);
        await watchers.WaitAsync(watches.Watches, DeliveryTimeout, cancellationToken);
        Volatile.Write(ref isCounted, true);
        var meter = metering.Start();
        var started = Stopwatch.GetTimestamp();
        var run = WriteAsync();
        var elapsed = await view.FollowAsync("watch-latency", last, run);
        return meter.Stop("watch-latency", settings, sessions, elapsed, last.Count, each) with
        {
            LastWatcher = last.Latency,
            Events = watchers.Received - watches.Watches,
        };

        void RecordChange()
        {
            if (Volatile.Read(ref isCounted))
            {
                each.RecordSuccess(Volatile.Read(ref began));
            }
        }

        async Task<TimeSpan> WriteAsync()
        {
            for (var put = 1; put <= watches.PutTotal; put++)
            {
                var due = watches.PutRate > 0
                    ? TimeSpan.FromSeconds((put - 1) / watches.PutRate) - Stopwatch.GetElapsedTime(started)
                    : TimeSpan.Zero;
                await Task.Delay(due > TimeSpan.Zero ? due : TimeSpan.Zero, cancellationToken);
                Volatile.Write(ref began, Stopwatch.GetTimestamp());
                var seen = watchers.WaitAsync(watches.Watches * (put + 1L), DeliveryTimeout, cancellationToken);
                await sessions[0].PutAsync(_keys[0], _value);
                await seen;
                last.RecordSuccess(Volatile.Read(ref began));
            }

            return Stopwatch.GetElapsedTime(started);
        }
    }

    /// <summary>Writes to the watched files at a fixed rate while all watches consume their events.</summary>
    public async Task<LoadResult> ThroughputAsync(CancellationToken cancellationToken)
    {
        var watchesOf = new long[watches.WatchedKeyTotal];
        for (var watch = 0; watch < watches.Watches; watch++)
        {
            watchesOf[watch % watchesOf.Length]++;
        }

        var from = await sessions[0].RevisionAsync() + 1;
        await using var watchers = new Watchers(sessions, watches.Watches, watch => _keys[watch % watchesOf.Length], from);
        var expected = 0L;
        for (var key = 0; key < watchesOf.Length; key++)
        {
            await sessions[key].PutAsync(_keys[key], _value);
            expected += watchesOf[key];
        }

        await watchers.WaitAsync(expected, DeliveryTimeout, cancellationToken);
        var recorder = new Recorder(sessions.ClassifyError);
        var meter = metering.Start();
        var phase = new LoadPhase(settings with { Rate = watches.PutRate }, PutAsync, recorder);
        var started = Stopwatch.GetTimestamp();
        await view.FollowAsync("watch", recorder, phase.RunAsync(watches.PutTotal, null, cancellationToken));
        if (recorder.Errors.Count > 0)
        {
            throw new InvalidOperationException($"a write failed, so the watches cannot be checked: {recorder.LastError}");
        }

        var before = expected;
        for (var put = 0L; put < watches.PutTotal; put++)
        {
            expected += watchesOf[put % watchesOf.Length];
        }

        await watchers.WaitAsync(expected, DeliveryTimeout, cancellationToken);
        var result = meter.Stop("watch", settings, sessions, Stopwatch.GetElapsedTime(started), recorder.Count, recorder);
        return result with { Events = expected - before };

        Task PutAsync(int client, long request) => sessions[client].PutAsync(_keys[request % watchesOf.Length], _value);
    }

    /// <summary>Keeps idle watches open, each on its own file, until <paramref name="untilAsync"/> completes.</summary>
    public async Task HoldAsync(Func<Task> untilAsync)
    {
        var held = new List<Watchers>();
        try
        {
            // Each batch of files is written and then watched from an earlier revision, so the first event confirms that a
            // watch is established. The batches are small because each watch scans all changes since that revision.
            for (var first = 0; first < watches.Watches; first += HoldBatch)
            {
                held.Add(await OpenBatchAsync(first, Math.Min(HoldBatch, watches.Watches - first)));
            }

            await untilAsync();
        }
        finally
        {
            foreach (var watchers in held)
            {
                await watchers.DisposeAsync();
            }
        }
    }

    private async Task<Watchers> OpenBatchAsync(int first, int count)
    {
        string PathOf(long watch) => string.Create(
            CultureInfo.InvariantCulture, $"/idle/{watch / WatchesPerDirectory:000000}/{watch % WatchesPerDirectory:000000}");
        var from = await sessions[0].RevisionAsync() + 1;
        var recorder = new Recorder(sessions.ClassifyError);
        var phase = new LoadPhase(
            settings with { Clients = count, Rate = 0 },
            (client, request) => sessions[client].PutAsync(PathOf(first + request), _value),
            recorder);
        await phase.RunAsync(count, null, CancellationToken.None);
        var watchers = new Watchers(sessions, count, watch => PathOf(first + watch), from);
        await watchers.WaitAsync(count, DeliveryTimeout, CancellationToken.None);
        return watchers;
    }
}
