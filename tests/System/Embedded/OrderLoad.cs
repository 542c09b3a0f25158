using System.Collections.Concurrent;

namespace Orleans.Doozer.SystemTests.Embedded;

/// <summary>Places orders at every silo, and records those that were acknowledged. Each writes to both stores.</summary>
internal sealed class OrderLoad(OrdersCluster cluster) : IDisposable
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(400);
    private readonly HttpClient _http = new() { Timeout = TimeSpan.FromSeconds(10) };
    private readonly ConcurrentDictionary<long, bool> _acknowledged = new();
    private long _last;

    public IReadOnlyCollection<long> Acknowledged => [.. _acknowledged.Keys];

    /// <summary>Gets the newest order that was attempted.</summary>
    public long Last => Interlocked.Read(ref _last);

    /// <summary>Places orders during a step, and until every silo has acknowledged one after it.</summary>
    public async Task DuringAsync(Func<Task> step)
    {
        var running = step();
        await Task.WhenAll(Enumerable.Range(0, OrdersCluster.Count).Select(async host =>
        {
            using var timer = new PeriodicTimer(Interval);
            while (!running.IsCompleted && await timer.WaitForNextTickAsync())
            {
                await TryOrderAsync(host);
            }

            await running;
            await Wait.UntilAsync(() => TryOrderAsync(host), $"silo {host + 1} accepts orders; logs in {cluster.Root}");
        }));
    }

    /// <summary>Forgets the orders that a restore discards.</summary>
    public void KeepOnly(IEnumerable<long> orders)
    {
        foreach (var order in Acknowledged.Except(orders))
        {
            _acknowledged.TryRemove(order, out _);
        }
    }

    /// <summary>Checks that every silo has the price of each acknowledged order, and that its grain has its state.</summary>
    /// <returns>The orders that have a price.</returns>
    public async Task<HashSet<long>> CheckAsync()
    {
        HashSet<long> priced = [];
        for (var host = 0; host < OrdersCluster.Count; host++)
        {
            var list = await Programs.RunAsync(Programs.Doozer, ["--store", "prices", "ls", "/prices"], uri: cluster.UriOf(host));
            Assert.True(list.ExitCode == 0, list.Error);
            priced = [.. list.Output.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(long.Parse)];
            Assert.Empty(Acknowledged.Except(priced));
        }

        foreach (var order in Acknowledged)
        {
            Assert.Equal(
                "true", await _http.GetStringAsync(cluster.AddressOf((int)(order % OrdersCluster.Count), $"/orders/{order}")));
        }

        return priced;
    }

    public void Dispose() => _http.Dispose();

    private async Task<bool> TryOrderAsync(int host)
    {
        var order = Interlocked.Increment(ref _last);
        try
        {
            using var response = await _http.PostAsync(cluster.AddressOf(host, $"/orders/{order}"), null);
            return response.IsSuccessStatusCode && _acknowledged.TryAdd(order, true);
        }
        catch (Exception exception) when (exception is HttpRequestException or OperationCanceledException)
        {
            // The silo is stopped or has no quorum, so the order was not acknowledged.
            return false;
        }
    }
}
