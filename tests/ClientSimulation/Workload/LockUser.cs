using System.Text;

namespace Orleans.Doozer.ClientSimulation;

/// <summary>Takes locks, semaphores and leaderships, with random timeouts and cancellations.</summary>
internal sealed class LockUser(World world, AppProcess process)
{
    private static readonly (LockTarget Target, int Places, bool IsShared)[] Targets =
    [
        (LockTarget.Exclusive("a"), 1, false),
        (LockTarget.Exclusive("b"), 1, false),
        (LockTarget.Shared("b"), 1, true),
        (LockTarget.Semaphore("s", 2), 2, false),
    ];

    public async Task UseAsync()
    {
        using var timeout = new CancellationTokenSource(
            world.Chance(0.3) ? world.Seconds(0, world.Pick(0.02, 3)) : Timeout.InfiniteTimeSpan, process.Machine);
        using var cancel = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, process.Stopping);
        var holdFor = world.Seconds(0.001, world.Pick(0.05, 1, 2));
        try
        {
            if (world.Chance(0.25))
            {
                await CampaignAsync("shared", holdFor, cancel.Token);
                return;
            }

            var (target, places, isShared) = Targets[world.Random.Next(Targets.Length)];
            var wait = world.Pick(TimeSpan.Zero, world.Seconds(0.01, 5), Timeout.InfiniteTimeSpan);
            if (await process.Client.TryAcquireLockAsync(target, wait, cancel.Token) is { } held)
            {
                await HoldAsync(new(process.Machine, held, target.Path, places, isShared), held, holdFor);
            }
        }
        catch (OperationCanceledException) when (cancel.IsCancellationRequested)
        {
            world.Count("canceled acquisitions");
        }
    }

    /// <summary>Leads for the life of the process, which keeps the client's shared lease alive.</summary>
    public Task LeadAsync() => CampaignAsync(process.Machine.Name, Timeout.InfiniteTimeSpan, process.Stopping);

    private async Task CampaignAsync(string election, TimeSpan holdFor, CancellationToken cancellationToken)
    {
        var leadership = await process.Client.CampaignAsync(
            election, Encoding.UTF8.GetBytes(process.Machine.Name), cancellationToken);
        var path = LockTarget.Exclusive($"leader/{election}").Path;
        await HoldAsync(
            new(process.Machine, leadership.Lock, path, 1, IsShared: false, $"/leader/{election}"), leadership, holdFor);
    }

    private async Task HoldAsync(Holder holder, IAsyncDisposable handle, TimeSpan time)
    {
        world.Locks.Acquired(holder);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(holder.Lock.Lost, process.Stopping);
        await process.SleepAsync(time, end.Token);
        if (world.Chance(0.2))
        {
            var write = holder.Lock.Transaction().Set(LockCheck.Guarded, Encoding.UTF8.GetBytes(holder.Entry));
            write.CommitAsync(process.Stopping).Abandon();
        }

        world.Locks.Released(holder);
        await handle.DisposeAsync();
    }
}
