using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Bench;

/// <summary>Runs one workload: prepares it, warms up, measures.</summary>
internal sealed class LoadRun(LoadSettings settings, SessionPool sessions, IMeasurementFactory metering, IProgressView view)
{
    // The number of concurrent writes that populate the key space.
    private const int FillClients = 256;
    private readonly KeySpace _keys = new(settings);
    private readonly ReadOnlyMemory<byte> _value = CreateValue(settings.ValueSize);

    /// <summary>Writes whole files.</summary>
    public Task<LoadResult> PutAsync(CancellationToken cancellationToken) =>
        MeasureAsync("put", (client, request) => sessions[client].PutAsync(_keys.ForRequest(request), _value), cancellationToken);

    /// <summary>Reads files that exist.</summary>
    public async Task<LoadResult> RangeAsync(string? key, bool isLinearizable, CancellationToken cancellationToken)
    {
        if (key is null)
        {
            await FillAsync(cancellationToken);
        }

        return await MeasureAsync(
            isLinearizable ? "range linearizable" : "range local",
            (client, request) => sessions[client].GetAsync(key ?? _keys.ForRequest(request), isLinearizable),
            cancellationToken);
    }

    /// <summary>Measures a request that costs the store nothing, which gives an upper bound for other workloads.</summary>
    public Task<LoadResult> NullAsync(CancellationToken cancellationToken) =>
        MeasureAsync("null", (client, _) => sessions[client].NullAsync(), cancellationToken);

    /// <summary>Writes every file of the key space once.</summary>
    public async Task FillAsync(CancellationToken cancellationToken)
    {
        var recorder = new Recorder(sessions.ClassifyError);
        var phase = new LoadPhase(
            settings with { Clients = (int)Math.Min(FillClients, _keys.Size), Rate = 0 },
            (client, request) => sessions[client].PutAsync(_keys[request], _value),
            recorder);
        await view.FollowAsync($"writing {_keys.Size} files", recorder, phase.RunAsync(_keys.Size, null, cancellationToken));
        if (recorder.Count < _keys.Size)
        {
            throw new CommandException($"only {recorder.Count} of {_keys.Size} files could be written: {recorder.LastError}");
        }
    }

    /// <summary>Measures an operation, which receives the index of the client and the number of the request.</summary>
    public async Task<LoadResult> MeasureAsync(
        string workload, Func<int, long, Task> operation, CancellationToken cancellationToken)
    {
        if (settings.WarmUp > TimeSpan.Zero)
        {
            var ignored = new Recorder(sessions.ClassifyError);
            var warmUp = new LoadPhase(settings, operation, ignored);
            await view.FollowAsync("warming up", ignored, warmUp.RunAsync(null, settings.WarmUp, cancellationToken));
        }

        var recorder = new Recorder(sessions.ClassifyError);
        var meter = metering.Start();
        var total = settings.Duration is null ? settings.Total : (long?)null;
        var phase = new LoadPhase(settings, operation, recorder);
        var elapsed = await view.FollowAsync(workload, recorder, phase.RunAsync(total, settings.Duration, cancellationToken));
        return meter.Stop(workload, settings, sessions, elapsed, recorder.Count, recorder);
    }

    private static byte[] CreateValue(int size)
    {
        var value = new byte[size];
        Random.Shared.NextBytes(value);
        return value;
    }
}
