using Microsoft.Extensions.Logging.Abstractions;

namespace Orleans.Doozer.ClientSimulation;

/// <summary>The activities of <see cref="MinorityScenario"/>. Each starts before the partition.</summary>
internal sealed class MinorityUser(World world, Machine machine, AvailabilityCheck check, Task partition, TimeSpan duration)
{
    private const string Path = "/data/x";
    private static readonly byte[] LargeValue = new byte[20_000];
    private readonly Task _end = DelayAfterAsync(partition, duration, machine);

    /// <summary>Sends more concurrent reads than the retry budget covers.</summary>
    public async Task SendBurstsAsync(DoozerClient client)
    {
        await client.GetAsync(Path);
        await partition;
        await RepeatAsync(longestPause: 10, () => Task.WhenAll(
            Enumerable.Range(0, 6 * RetryBudget.Capacity).Select(_ => RequireAsync("a read of a burst", client.GetAsync(Path)))));
    }

    /// <summary>Mixes the calls that an isolated node answers with those that it cannot.</summary>
    public Task CallEveryKindAsync(DoozerClient client) => RepeatAsync(world.Pick(0.3, 3), () => world.Random.Next(6) switch
    {
        0 => RequireAsync("a write", client.NopAsync()),
        1 => RequireAsync("a large write", client.If("/absent").Exists().Set("/large", LargeValue).CommitAsync()),
        2 => RequireAsync("a read of the latest revision", client.GetAsync(Path, DoozerRead.AtLeast(world.Log.State.Revision))),
        3 => RequireAsync("a linearizable read", ReadAsync(client, CancellationToken.None)),
        _ => RequireAsync("a local read", client.GetAsync(Path, DoozerRead.Local)),
    });

    /// <summary>Reads as a health check does, and cancels no later than an attempt times out.</summary>
    public Task CheckHealthAsync(DoozerClient client, TimeSpan timeout) => RepeatAsync(longestPause: 3, async () =>
    {
        using var cancellation = new CancellationTokenSource(timeout, machine);
        await RequireAsync($"a read with a timeout of {timeout.TotalSeconds} s", ReadAsync(client, cancellation.Token));
    });

    /// <summary>Keeps a lock and an endpoint, beside reads whose caller may give up before the failover time.</summary>
    public async Task HoldAsync(DoozerClient client)
    {
        using var stop = new CancellationTokenSource();
        var registration = new EndpointRegistration("shop", client, new() { Owner = "app" }, machine, NullLogger.Instance);
        var announcing = registration.KeepAsync([new("http://10.0.0.1")], stop.Token);
        await using var held = await client.AcquireLockAsync("held");
        await RepeatAsync(longestPause: 3, async () =>
        {
            using var cancellation = new CancellationTokenSource(world.Seconds(0.1, 2), machine);
            await ReadAsync(client, cancellation.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        });
        if (held.Lost.IsCancellationRequested || !world.Log.State.Stat(held.Lease.Path).IsFile)
        {
            check.Fail("a lock was lost");
        }

        if (world.Log.Changes.Count(change => change.Path.StartsWith(ServiceFiles.Root, StringComparison.Ordinal)) != 1)
        {
            check.Fail("an endpoint has expired");
        }

        await stop.CancelAsync();
        await announcing;
    }

    /// <summary>Waits for a change that follows the partition. A client that also waits for a lock renews a lease.</summary>
    public async Task WaitForChangesAsync(DoozerClient client, DoozerClient control)
    {
        var held = await control.AcquireLockAsync("contended");
        var waiter = world.Chance(0.5) ? client.AcquireLockAsync("contended") : null;
        var from = world.Log.State.Revision.Next;
        var watch = world.Watches.Open(machine, Path, from);
        var change = client.WaitAsync(Path, from);
        await partition;
        await Task.WhenAll(
            check.RequireAsync("a watch", AvailabilityCheck.WatchLimit, change),
            check.RequireAsync("a lock's waiter", AvailabilityCheck.WatchLimit, waiter ?? Task.CompletedTask),
            RequireAsync("a write", control.SetAsync(Path, "new", Revision.Clobber)),
            held.DisposeAsync().AsTask());
        world.Watches.Received(watch, await change);
        world.Watches.Close(watch);
        if (waiter is not null)
        {
            await (await waiter).DisposeAsync();
        }
    }

    private static async Task DelayAfterAsync(Task first, TimeSpan delay, TimeProvider time)
    {
        await first;
        await Task.Delay(delay, time);
    }

    private async Task ReadAsync(DoozerClient client, CancellationToken cancellationToken)
    {
        var decided = world.Log.State.Stat(Path).Revision;
        var read = (await client.StatAsync(Path, cancellationToken: cancellationToken)).Revision;
        if (read < decided)
        {
            world.Fail(nameof(Scenario), $"a linearizable read returned revision {read} after {decided} was decided");
        }
    }

    private Task RequireAsync(string name, Task call) => check.RequireAsync(name, AvailabilityCheck.CallLimit, call);

    /// <summary>Starts calls at random intervals, whether or not the earlier ones have completed.</summary>
    private async Task RepeatAsync(double longestPause, Func<Task> call)
    {
        List<Task> calls = [];
        while (!_end.IsCompleted)
        {
            calls.Add(call());
            await _end.WaitAsync(world.Seconds(0, longestPause), machine)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        }

        await Task.WhenAll(calls);
    }
}
