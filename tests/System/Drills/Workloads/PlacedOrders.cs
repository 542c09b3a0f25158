using System.Collections.Concurrent;

namespace Orleans.Doozer.SystemTests.Drills;

/// <summary>Places orders at every silo during a runbook. Each has a price in the second store, a state and a reminder.</summary>
internal sealed class PlacedOrders : Workload
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(400);
    private static readonly HttpClient Http = new() { Timeout = TimeSpan.FromSeconds(10) };
    private ConcurrentBag<long> _acknowledged = [];
    private long[] _backedUp = [];
    private long[] _discarded = [];
    private long _lastDuringBackup;
    private long _last;

    /// <summary>Places orders during a step, and until every silo has acknowledged one after it.</summary>
    public async Task DuringAsync(Func<Task> step)
    {
        var running = step();
        await Task.WhenAll(Cluster.Silos.Select(async silo =>
        {
            using var timer = new PeriodicTimer(Interval);
            while (!running.IsCompleted && await timer.WaitForNextTickAsync())
            {
                await TryOrderAsync(silo);
            }

            await running;
            await Run.UntilAsync(() => TryOrderAsync(silo), $"{silo} accepts orders");
        }));
    }

    /// <summary>Records which orders a backup must have, and which it cannot have.</summary>
    public async Task AroundBackupAsync(Func<Task> backup)
    {
        _backedUp = [.. _acknowledged];
        await backup();
        _lastDuringBackup = _last;
    }

    /// <summary>Expects only the orders of the backup from now on.</summary>
    public void ExpectRestore()
    {
        _discarded = [.. _acknowledged.Where(order => order > _lastDuringBackup)];
        _acknowledged = [.. _backedUp];
        Require.That(_discarded.Length > 0, "no order followed the backup, so the restore would prove nothing");
    }

    public override async Task CheckRoundAsync()
    {
        foreach (var silo in Cluster.Storage)
        {
            var list = await Cluster.RunCliAsync(["--store", NodePlan.SecondStore, "ls", "/prices"], DrillCluster.UriOf(silo));
            var priced = list.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(long.Parse).ToHashSet();
            var missing = _acknowledged.Except(priced).ToList();
            Require.That(missing.Count == 0, $"{silo} lacks the prices of the orders {string.Join(", ", missing)}");
            Require.That(!priced.Overlaps(_discarded), $"{silo} has orders from after the backup");
        }

        foreach (var order in _acknowledged)
        {
            var silo = Cluster.Silos[(int)(order % Cluster.Silos.Count)];
            var isPlaced = await Http.GetStringAsync(Orders.AddressOf(silo, $"/orders/{order}"));
            Require.That(isPlaced == "true", $"order {order} has lost its state or its reminder");
        }
    }

    public override async Task<string> FinishAsync()
    {
        var health = await Http.GetStringAsync(Orders.AddressOf(Cluster.Storage[0], "/health"));
        Require.That(health == "Healthy", $"the first silo is {health}");
        var backup = await Http.GetByteArrayAsync(Orders.AddressOf(Cluster.Storage[0], "/backup"));
        Require.That(backup.AsSpan().StartsWith("PK"u8), "the application's backup is no ZIP archive");
        return $"all {_acknowledged.Count} expected orders are in both stores";
    }

    protected override bool Prepare()
    {
        Orders.OpenRoutes(Cluster);
        return true;
    }

    private async Task<bool> TryOrderAsync(Member silo)
    {
        var order = Interlocked.Increment(ref _last);
        if (await Orders.TryPostAsync(Http, Orders.AddressOf(silo, $"/orders/{order}"), Run.Stop) is null)
        {
            return false;
        }

        _acknowledged.Add(order);
        return true;
    }
}
