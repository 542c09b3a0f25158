using System.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Doozer.Benchmarks.Compare;
using Orleans.Doozer.Benchmarks.Providers;
using Orleans.Doozer.Runtime;

namespace Orleans.Doozer.Benchmarks.Streams;

/// <summary>Moves one named timeout of each grain, and fails unless only its batch and its pointer remain.</summary>
internal sealed class TimeoutWorkload(string directory, int grains, CancellationToken cancellationToken)
{
    public const int FirstMoves = 1_000;

    private const int Callers = 64;

    private readonly ProviderSilos _silos = new(ProviderSystem.Embedded, directory, StateForm.Plain)
    {
        Configure = silo => silo.AddDoozerStreams(SubscriberGrain.Provider).AddDoozerGrainStorage("PubSubStore"),
    };

    private readonly Samples _samples = new();
    private long _moves;

    public async Task<Samples> RunAsync(int moves, TimeSpan duration)
    {
        await _silos.StartAsync(cancellationToken);
        await MeasureAsync("First", Math.Max(FirstMoves, grains), TimeSpan.MaxValue);
        await MeasureAsync("Last", moves, duration);
        return _samples;
    }

    private async Task MeasureAsync(string column, int goal, TimeSpan duration)
    {
        var earlier = _moves;
        var clock = Stopwatch.StartNew();
        var options = new ParallelOptions { MaxDegreeOfParallelism = Callers, CancellationToken = cancellationToken };
        var numbers = Enumerable.InfiniteSequence(earlier, 1).TakeWhile(move => move < goal && clock.Elapsed < duration);
        await Parallel.ForEachAsync(numbers, options, (move, _) => MoveAsync((int)(move % grains)));
        _samples.Add(new(column, "Moves", _moves));
        _samples.Add(new(column, "Moves/s", (_moves - earlier) / clock.Elapsed.TotalSeconds));

        var services = _silos.ServicesOf(0);
        var files = await services.GetRequiredService<IDoozer>()
            .WalkAsync("/orleans-stream/*/*/*/*/*", cancellationToken: cancellationToken)
            .Where(file => DelayedBatches.Contains(file.Path) || TimeoutPointer.Contains(file.Path))
            .ToListAsync(cancellationToken);
        if (files.Count != 2 * grains)
        {
            throw new UsageException($"{grains} timeouts have {files.Count} files after {_moves} moves");
        }

        var status = services.GetRequiredService<IStoreNodes>().Get("default").Status;
        _samples.Add(new(column, "Files of the store", status.Files));
        _samples.Add(new(column, "Size of the store (bytes)", status.Bytes));
        _samples.Add(new(column, "Size of the timeouts (bytes)", files.Sum(file => file.Path.Length + file.Value.Length)));
    }

    private async ValueTask MoveAsync(int grain)
    {
        await _silos.ServicesOf(grain).GetRequiredService<IGrainFactory>().GetGrain<ICommitGrain>(grain)
            .PlaceAsync(Calls.NamedTimeout);
        Interlocked.Increment(ref _moves);
    }
}
