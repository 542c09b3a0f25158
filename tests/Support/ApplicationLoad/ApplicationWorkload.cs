using System.Diagnostics;

namespace Orleans.Doozer.ApplicationLoad;

/// <summary>Measures settings, watches, a counter, locks and a semaphore, with the same calls for every system.</summary>
/// <param name="connect">Creates the instance with a given number.</param>
/// <param name="changes">Counts the changes that the instances receive.</param>
public sealed class ApplicationWorkload(Func<int, IInstance> connect, SemaphoreSlim changes)
{
    private const int Writers = 16;
    private const int Callers = 64;
    private const int Watchers = 100;
    private const int Settings = 1000;
    private const int Changes = 60;
    private const int Waiters = 1000;
    private const int Places = 5;
    private static readonly TimeSpan TaskTime = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan LoadTime = TimeSpan.FromSeconds(2.5);
    private static readonly TimeSpan SubscribeTime = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan ChangeInterval = TimeSpan.FromMilliseconds(25);
    private static readonly TimeSpan ChangeTimeout = TimeSpan.FromSeconds(30);
    private static readonly string Value = new('x', 128);
    private readonly List<IInstance> _instances = [];
    private readonly HashSet<string> _watched = [];

    /// <summary>Adds instances up to a total, and waits for each one's first write.</summary>
    public async Task ConnectAsync(int total)
    {
        while (_instances.Count < total)
        {
            _instances.Add(connect(_instances.Count));
            await _instances[^1].PutAsync("/app/first", Value);
        }
    }

    /// <summary>Runs one pass, and returns the value of each measure. The watches stay open for later passes.</summary>
    public async Task<Dictionary<string, double>> RunAsync()
    {
        await ConnectAsync(Watchers);
        var counter = await LoadAsync(Callers, (instance, _) => instance.IncrementAsync("/app/counter"));
        var ownLocks = await LoadAsync(Callers, (instance, caller) => instance.LockAndUnlockAsync($"own-{caller}"));
        var oneLock = await LoadAsync(Writers, (instance, _) => instance.LockAndUnlockAsync("shared"));
        if (_watched.Count == 0)
        {
            await Task.WhenAll(Enumerable.Range(0, Settings).Select(key => _instances[0].PutAsync($"/settings/{key}", Value)));
        }

        var watchers = await FanOutAsync("/flags/a", instance => instance.StartWatchingAsync("/flags/a"));
        var settings = await FanOutAsync("/settings/0", instance => instance.StartFollowingSettingsAsync("/settings"));
        var results = new Dictionary<string, double>
        {
            ["Additions/s to one counter, 64 callers"] = counter.Rate,
            ["Longest such addition (ms)"] = counter.LongestMs,
            ["Locks/s, 64 callers with their own locks"] = ownLocks.Rate,
            ["Locks/s, 16 instances with one lock"] = oneLock.Rate,
            ["A change reaches 100 watchers, p50 (ms)"] = watchers.DeliveryMs,
            ["The write of that change, p50 (ms)"] = watchers.WriteMs,
            ["One of 1,000 settings reaches 100 instances, p50 (ms)"] = settings.DeliveryMs,
        };
        if (_instances[0] is ISemaphoreInstance)
        {
            // The lock has a shorter queue, because 1,000 tasks in sequence would take longer than the rest of the pass.
            results["Tasks/s of 20 ms, 64 callers with one lock"] = await RunTasksAsync(Callers, LockTarget.Exclusive("tasks"));
            results["Tasks/s of 20 ms, 1,000 callers with five places"] =
                await RunTasksAsync(Waiters, LockTarget.Semaphore("tasks", Places));
        }

        return results;
    }

    private async Task<double> RunTasksAsync(int callers, LockTarget target) =>
        (await LoadAsync(callers, (instance, _) => ((ISemaphoreInstance)instance).HoldAsync(target, TaskTime))).Rate;

    private async Task<(double Rate, double LongestMs)> LoadAsync(int callers, Func<IInstance, int, Task> call)
    {
        var clock = Stopwatch.StartNew();
        var latencies = await Task.WhenAll(Enumerable.Range(0, callers).Select(async caller =>
        {
            List<double> own = [];
            do
            {
                var started = Stopwatch.GetTimestamp();
                await call(_instances[caller % Writers], caller);
                own.Add(Stopwatch.GetElapsedTime(started).TotalMilliseconds);
            }
            while (clock.Elapsed < LoadTime);
            return own;
        }));
        return (latencies.Sum(own => own.Count) / clock.Elapsed.TotalSeconds, latencies.Max(own => own.Max()));
    }

    /// <summary>
    /// Returns the median times from sending a write until the last instance has received it, and until its reply.
    /// </summary>
    private async Task<(double DeliveryMs, double WriteMs)> FanOutAsync(string key, Func<IInstance, Task> subscribe)
    {
        if (_watched.Add(key))
        {
            foreach (var instance in _instances)
            {
                await subscribe(instance);
            }

            // Neither client reports when the node has registered a watch. An initial load may count as a change.
            await Task.Delay(SubscribeTime);
            await ReceiveAsync(changes.CurrentCount);
        }

        List<double> deliveries = [];
        List<double> writes = [];
        for (var change = 0; change < Changes; change++)
        {
            var started = Stopwatch.GetTimestamp();
            var write = WriteAsync(change, started);
            await ReceiveAsync(Watchers);
            deliveries.Add(Stopwatch.GetElapsedTime(started).TotalMilliseconds);
            await Task.WhenAll(write, Task.Delay(ChangeInterval));
        }

        return (deliveries.Order().ElementAt(Changes / 2), writes.Order().ElementAt(Changes / 2));

        async Task WriteAsync(int change, long started)
        {
            await _instances[change % 3].PutAsync(key, Value + change);
            writes.Add(Stopwatch.GetElapsedTime(started).TotalMilliseconds);
        }
    }

    private async Task ReceiveAsync(int count)
    {
        for (var received = 0; received < count; received++)
        {
            if (!await changes.WaitAsync(ChangeTimeout))
            {
                throw new TimeoutException($"only {received} of {count} instances received a change");
            }
        }
    }
}
