using System.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Doozer.Benchmarks.Compare;
using Orleans.Doozer.Benchmarks.Providers;

namespace Orleans.Doozer.Benchmarks.Streams;

/// <summary>Compares the ways to save and publish in the same three silos, in alternating rounds.</summary>
internal sealed class CommitWorkload(string directory, TimeSpan duration, CancellationToken cancellationToken)
{
    private const int Callers = 64;

    // The JIT compiler competes with the silos during these rounds.
    private const int WarmUpRounds = 4;

    private readonly ProviderSilos _silos = new(ProviderSystem.Embedded, directory, StateForm.Plain)
    {
        Configure = silo => silo.AddDoozerStreams(SubscriberGrain.Provider).AddDoozerGrainStorage("PubSubStore"),
    };

    public async Task<Samples> RunAsync(Calls[] variants, int rounds)
    {
        await _silos.StartAsync(cancellationToken);
        var samples = new Samples();
        var order = variants.Distinct().ToArray();
        for (var round = -WarmUpRounds; round < rounds; round++)
        {
            foreach (var calls in order)
            {
                var rate = (await MeasureAsync(calls, Callers)).Length / duration.TotalSeconds;
                var latencies = await MeasureAsync(calls, callers: 1);
                if (round >= 0)
                {
                    samples.Add(new($"{calls}", $"{Callers} callers (operations/s)", rate));
                    samples.Add(new($"{calls}", "One caller, p50 (ms)", latencies[latencies.Length / 2]));
                }
            }

            Array.Reverse(order);
        }

        return samples;
    }

    /// <summary>Returns the sorted latencies in milliseconds.</summary>
    private async Task<double[]> MeasureAsync(Calls calls, int callers)
    {
        // No run pays for the deletion of another one's events.
        var doozer = _silos.ServicesOf(0).GetRequiredService<IDoozer>();
        await Wait.UntilAsync(
            async () => !await doozer.WalkAsync("/orleans-stream/*/*/*/*").AnyAsync(cancellationToken), "the queues are empty");
        var clock = Stopwatch.StartNew();
        var latencies = await Task.WhenAll(Enumerable.Range(0, callers).Select(caller => CallAsync(calls, caller, clock)));
        if (calls == Calls.UnnamedTimeout)
        {
            await DeleteUnnamedTimeoutsAsync(doozer);
        }

        return [.. latencies.SelectMany(each => each).Order()];
    }

    // They would fill the store. The named timeouts have pointers, and stay for their next replacement.
    private async Task DeleteUnnamedTimeoutsAsync(IDoozer doozer)
    {
        var pointers = await ListAsync("timeouts").ToListAsync(cancellationToken);
        var named = pointers.Select(path => TimeoutPointer.TryParse(path)!.Batch);
        var batches = await ListAsync("delayed").ToListAsync(cancellationToken);
        await Task.WhenAll(batches.Except(named).Chunk(DoozerTransaction.MaxParts).Select(paths =>
            paths.Aggregate(doozer.Transaction(), (deletion, path) => deletion.Delete(path)).CommitAsync(cancellationToken)));

        IAsyncEnumerable<string> ListAsync(string kind) =>
            doozer.WalkAsync($"/orleans-stream/*/*/{kind}/*/*", cancellationToken: cancellationToken).Select(file => file.Path);
    }

    private async Task<List<double>> CallAsync(Calls calls, int caller, Stopwatch clock)
    {
        var grain = _silos.ServicesOf(caller).GetRequiredService<IGrainFactory>()
            .GetGrain<ICommitGrain>(((int)calls * Callers) + caller);
        var latencies = new List<double>();
        while (clock.Elapsed < duration)
        {
            var began = Stopwatch.GetTimestamp();
            await grain.PlaceAsync(calls);
            latencies.Add(Stopwatch.GetElapsedTime(began).TotalMilliseconds);
        }

        return latencies;
    }
}
