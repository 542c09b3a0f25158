using Medallion.Threading;
using static Orleans.Doozer.Benchmarks.Features.Interfaces;
using static Orleans.Doozer.Benchmarks.Features.Trial;

namespace Orleans.Doozer.Benchmarks.Features.Rows;

/// <summary>The rows of locks, semaphores, elections and leases.</summary>
internal static class LockRows
{
    // After a second, a waiter for an exclusive lock switches to a watch. That queue is short, so that it drains sooner.
    private const int ShortQueue = 20;

    // The first 16 waiters of a semaphore need fewer requests than the others, so a short queue would be too cheap.
    private const int Waiters = 100;
    private const int Locks = 100;

    // A client starts to monitor a lock after 0.1 s, and then reads it every few seconds. Each lock is held for the same time,
    // so that both sizes include the same share of that work on any machine.
    private static readonly TimeSpan LongHold = TimeSpan.FromSeconds(3);

    public static Row[] All { get; } =
    [
        Row.Of("locks: acquire and release", Library, Locks, t => t.EachAsync(async i =>
            await (await t.Doozer.AcquireLockAsync(NameOf(t, i))).DisposeAsync())),
        Row.Of("locks: hold for 3 s", Tcp, Locks, t => t.AtOnceAsync(async i =>
        {
            await using var held = await t.Doozer.AcquireLockAsync(NameOf(t, i));
            await Task.Delay(LongHold);
        })),
        Row.Of("locks: try a held lock", Library, Locks, t => HoldAsync(t, t.Name), t => t.EachAsync(async _ =>
            Require(await t.Doozer.TryAcquireLockAsync(t.Name, TimeSpan.Zero), null))),
        Row.Of("locks: waiters", Library, ShortQueue, t => QueueAsync(t, _ => t.Name)),
        Row.Of("locks: readers and writers", Library, Waiters, t =>
            QueueAsync(t, i => new LockTarget(t.Name, isShared: i % 10 != 0, places: null))),
        Row.Of("locks: semaphore of 5", Library, Waiters, t => QueueAsync(t, _ => LockTarget.Semaphore(t.Name, 5))),
        Row.Of("locks: places of a semaphore", Library, Waiters, t => QueueAsync(t, _ => LockTarget.Semaphore(t.Name, t.Size))),
        Row.Of("locks: set of locks", Library, 10, async t =>
        {
            var held = await t.Doozer.TryAcquireLocksAsync(t.Keys.Select((_, i) => NameOf(t, i)), TestTimes.Hang);

            // A lock is monitored after 0.1 s. Without this time of work, only the larger set would pay for that.
            await Task.Delay(TimeSpan.FromSeconds(0.3));
            await t.EachAsync(i => held![i].DisposeAsync().AsTask());
        }),
        Row.Of("locks: DistributedLock provider", Client, Locks, t => t.EachAsync(async i =>
            await (await new DoozerLockProvider(t.Doozer).AcquireLockAsync(NameOf(t, i))).DisposeAsync())),
        Row.Of("locks: one in each grain", Interfaces.Grains, Locks, t => t.Silo.RunInGrainsAsync(t, async (grain, i) =>
            await (await grain.Doozer.AcquireLockAsync(NameOf(t, i))).DisposeAsync())),
        Row.Of("locks: candidates of an election", Library, ShortQueue, t => t.AtOnceAsync(async _ =>
            await (await t.Doozer.CampaignAsync(t.Name, "leader"u8.ToArray())).DisposeAsync())),
        Row.Of("locks: observers of an election", Library, Locks, LeadAsync, t => t.AtOnceAsync(async _ =>
            Require((await t.Doozer.WatchLeaderAsync(t.Name).FirstAsync())?.Text, "leader"))),
        Row.Of("locks: grant and revoke leases", Library, Locks, async t =>
        {
            var leases = new IDoozerLease[t.Size];
            await t.EachAsync(async i => leases[i] = await t.Doozer.TakeLeaseAsync(TimeSpan.FromHours(1)));
            await t.EachAsync(i => leases[i].DisposeAsync().AsTask());
        }),
        Row.Of("locks: files of a lease", Library, 500, async t =>
        {
            await using var lease = await t.Doozer.TakeLeaseAsync(TimeSpan.FromHours(1));
            await t.EachAsync(i => t.Doozer.Transaction().Set(t.PathOf(i), t.Values[i], lease.Id).CommitAsync());
        }),

        Row.Of("locks: locks", Cli, 2500, FillLocksAsync, t => t.Cli.PrintAsync(t.Size, "locks")),
        Row.Of("locks: lease", Cli, 200, GrantLeasesAsync, t => t.Cli.PrintAsync(t.Size, "lease")),
        Row.Of("locks: lock and elect beside other locks", Cli, 1000, FillLocksAsync, async t =>
        {
            await t.Cli.RunAsync("lock", t.Name, "--", "true");
            await t.Cli.RunAsync("elect", t.Name, "--", "true");
        }),
        Row.Of("locks: leader", Cli, 300, LeadAsync, t => t.SampleAsync(_ => t.Cli.PrintAsync(1, "leader", t.Name))),

        Row.Of("locks: locks", Http, 900, FillLocksAsync, async t =>
            Require((await t.Api.GetAsync($"locks?search={t.Name}-")).GetProperty("matching").GetInt32(), t.Size)),
        Row.Of("locks: grant, renew and revoke leases", Http, Locks, t => t.EachAsync(async _ =>
        {
            var lease = (await t.Api.PostAsync("lease?seconds=3600&owner=benchmark")).GetProperty("lease");
            await t.Api.SendRawAsync(HttpMethod.Put, $"lease?lease={lease}");
            await t.Api.SendRawAsync(HttpMethod.Delete, $"lease?lease={lease}");
        })),
    ];

    /// <summary>Writes the files of held locks, without the clients whose requests would count as well.</summary>
    public static Task FillLocksAsync(Trial trial) =>
        trial.FillAsync(i => $"/lock/{NameOf(trial, i)}/{i + 1:0000000000000000}", _ => "2027-01-01T00:00:00Z shop");

    private static string NameOf(Trial trial, int number) => $"{trial.Name}-{trial.Keys[number]}";

    private static async Task HoldAsync(Trial trial, string name) =>
        trial.Defer((await trial.Doozer.AcquireLockAsync(name)).DisposeAsync);

    private static async Task LeadAsync(Trial trial) =>
        trial.Defer((await trial.Doozer.CampaignAsync(trial.Name, "leader"u8.ToArray())).DisposeAsync);

    private static Task GrantLeasesAsync(Trial trial) =>
        trial.EachAsync(_ => trial.Api.PostAsync("lease?seconds=3600&owner=shop"));

    private static Task QueueAsync(Trial trial, Func<int, LockTarget> target) =>
        trial.AtOnceAsync(async i => await (await trial.Doozer.AcquireLockAsync(target(i))).DisposeAsync());
}
