using System.Diagnostics;
using Npgsql;
using Orleans.Doozer.Benchmarks.Compare;

namespace Orleans.Doozer.Benchmarks.Views;

/// <summary>Measures queries and unique keys of both systems in one process, in alternating rounds.</summary>
internal sealed class ViewWorkload(string connection, string directory, TimeSpan duration, CancellationToken cancellationToken)
{
    private const int Callers = 64;
    private const int WritesPerSecond = 1000;

    // The updates use a few orders, so that activations are no part of them.
    private const int UpdatedOrders = 1000;

    // The JIT compiler competes with the silos during these rounds.
    private const int WarmUpRounds = 2;

    private static readonly int[] Sizes = [10_000, 100_000];

    private readonly Samples _samples = new();
    private long _accounts = Callers;
    private long _addresses;

    public async Task<Samples> RunAsync(int rounds, bool onlyKeys)
    {
        await using var database = NpgsqlDataSource.Create(connection);
        var postgres = new PostgresOrders(database);
        var embedded = new EmbeddedOrders(directory);
        await postgres.CreateAsync();
        await embedded.StartAsync(cancellationToken);
        IOrderStore[] stores = [postgres, embedded];
        foreach (var (filled, size) in Sizes.Prepend(0).Zip(onlyKeys ? [] : Sizes))
        {
            await Task.WhenAll(stores.Select(store => store.FillAsync(filled, size - filled)));
            await AlternateAsync(stores, rounds, store => MeasureQueriesAsync(store, size));
            await AlternateAsync([embedded], rounds, async _ =>
            {
                var (time, bytes) = await embedded.MeasureLoadAsync(size);
                return [($"{size:N0} states: load (s)", time.TotalSeconds), ($"{size:N0} states: memory (MB)", bytes / 1e6)];
            });
        }

        await AlternateAsync(stores, rounds, MeasureKeysAsync);
        return _samples;
    }

    private async Task AlternateAsync(IOrderStore[] stores, int rounds, Func<IOrderStore, Task<(string, double)[]>> measure)
    {
        for (var round = -WarmUpRounds; round < rounds; round++)
        {
            foreach (var store in round % 2 == 0 ? stores : Enumerable.Reverse(stores))
            {
                var results = await measure(store);
                foreach (var (name, value) in round < 0 ? [] : results)
                {
                    _samples.Add(new(store.Name, name, value));
                }
            }
        }
    }

    private async Task<(string, double)[]> MeasureQueriesAsync(IOrderStore store, int size)
    {
        var idle = await MeasureRateAsync(Callers, QueryAsync);
        var alone = await MeasureRateAsync(1, QueryAsync);
        var writes = WriteAtRateAsync(store);
        var busy = await MeasureRateAsync(Callers, QueryAsync);
        return
        [
            ($"{size:N0} states: by key (queries/s)", idle),
            ($"{size:N0} states: by key, one caller (queries/s)", alone),
            ($"{size:N0} states: by key, under writes (queries/s)", busy),
            ($"{size:N0} states: those writes (writes/s)", await writes),
        ];

        async Task QueryAsync(int caller)
        {
            var count = await store.CountOrdersAsync(Random.Shared.Next(size / IOrderStore.OrdersPerCustomer));
            if (count != IOrderStore.OrdersPerCustomer)
            {
                throw new InvalidOperationException($"{store.Name} found {count} orders of a customer");
            }
        }
    }

    private async Task<(string, double)[]> MeasureKeysAsync(IOrderStore store) =>
    [
        ("Unique key, new account (writes/s)",
            await MeasureRateAsync(Callers, _ => store.SaveAccountAsync(Interlocked.Increment(ref _accounts), NextAddress()))),
        ("Unique key, changed address (writes/s)",
            await MeasureRateAsync(Callers, caller => store.SaveAccountAsync(caller, NextAddress()))),
        ("No key, changed order (writes/s)",
            await MeasureRateAsync(Callers, caller => store.UpdateAsync(caller, Random.Shared.Next()))),
    ];

    private string NextAddress() => $"user-{Interlocked.Increment(ref _addresses)}@example.com";

    private async Task<double> MeasureRateAsync(int callers, Func<int, Task> call)
    {
        var clock = Stopwatch.StartNew();
        var counts = await Task.WhenAll(Enumerable.Range(0, callers).Select(caller => Task.Run(async () =>
        {
            var count = 0;
            for (; clock.Elapsed < duration; count++)
            {
                await call(caller);
            }

            return count;
        })));
        return counts.Sum() / clock.Elapsed.TotalSeconds;
    }

    /// <summary>Starts writes on a fixed schedule, and returns the rate at which they completed.</summary>
    private async Task<double> WriteAtRateAsync(IOrderStore store)
    {
        var clock = Stopwatch.StartNew();
        var writes = new List<Task>();
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(5));
        while (clock.Elapsed < duration && await timer.WaitForNextTickAsync(cancellationToken))
        {
            while (writes.Count < clock.Elapsed.TotalSeconds * WritesPerSecond)
            {
                writes.Add(store.UpdateAsync(writes.Count % UpdatedOrders, Random.Shared.Next()));
            }
        }

        await Task.WhenAll(writes);
        return writes.Count / clock.Elapsed.TotalSeconds;
    }
}
