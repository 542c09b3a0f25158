using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;
using Orleans.Doozer.TestingHost;
using Orleans.Reminders;
using Orleans.TestingHost;

namespace Orleans.Doozer.Integration.Tests.TestingHost;

/// <summary>The scenarios of docs/reference/testing.md.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class ScenarioTests : IsolatedStoreTest
{
    [Fact]
    public async Task Lock_Expired_IsLostAndFree()
    {
        await using var held = await Store.Connect().Client.AcquireLockAsync("import");

        await Store.ExpireLockAsync("import");

        Assert.NotNull(await Store.Client.TryAcquireLockAsync("import", TimeSpan.Zero));
        await Store.UntilAsync(() => held.Lost.IsCancellationRequested);
    }

    [Fact]
    public async Task Holder_Partitioned_LosesItsLock()
    {
        var holder = Store.Connect(client => client.LeaseTime = TimeSpan.FromSeconds(1));
        await using var held = await holder.Client.AcquireLockAsync("import");
        holder.Partition();
        await Store.UntilAsync(() => held.Lost.IsCancellationRequested);    // after 80% of the lease
        holder.Heal();
        await using var next = await Store.Client.AcquireLockAsync("import");
        Assert.True(next.Token > held.Token);
    }

    [Fact]
    public async Task Leader_Partitioned_IsReplaced()
    {
        var leader = await Store.LeaderAsync();
        await Store.PartitionNodeAsync(leader.Index);
        await Store.Client.SetAsync("/stock", "7", Revision.Missing);
        Assert.NotSame(leader, await Store.LeaderAsync());
    }

    [Fact]
    public async Task Quorum_LostAndRegained_ServesAgain()
    {
        var impatient = Store.Connect(client => client.RequestTimeout = TimeSpan.FromSeconds(0.2)).Client;
        Store.LoseQuorum();
        await Assert.ThrowsAsync<DoozerUnavailableException>(() => impatient.GetAsync("/stock"));
        await Store.HealAsync();
        await Store.Client.SetAsync("/stock", "7", Revision.Missing);
    }

    [Fact]
    public async Task Write_ReplyIsLost_IsAppliedAnyway()
    {
        Store.MakeOutcomeUnknown("/orders/*", applied: true);
        await Assert.ThrowsAsync<DoozerOutcomeUnknownException>(
            () => Store.Client.SetAsync("/orders/1", "tea", Revision.Missing));
        Assert.Equal("tea", (await Store.Client.GetAsync("/orders/1"))?.Text);
    }

    [Fact]
    public async Task NightlyJob_AfterADay_HasRunOnce()
    {
        using var application = await StartAsync(builder => builder.Services
            .AddScheduledJob("report", "0 2 * * *", (_, _) => Task.CompletedTask));
        Assert.Empty(await Store.WaitForJobAsync("report"));

        await Store.AdvanceTimeAsync(TimeSpan.FromDays(1));

        Assert.Equal(Noon.AddHours(14), Assert.Single(await Store.WaitForJobAsync("report")).Due);
        await application.StopAsync();
    }
}

/// <summary>The recipe for fake clocks in docs/reference/testing.md.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class FakeClockTests
{
    [Fact]
    public async Task Reminder_DueInHalfAnHour_FollowsTheFakeClock()
    {
        var clock = new FakeTimeProvider(DateTimeOffset.UtcNow);
        await using var cluster = await DoozerTestCluster.StartAsync(nodes: 1, options =>
        {
            options.StartTimeout = TestTimes.Hang;
            options.ConfigureSilo = ConfigureSilo;
        });
        var order = cluster.ClusterClient.GetGrain<IUnpaidOrderGrain>("north");
        var placed = clock.GetUtcNow();

        await order.CancelAfterAsync(TimeSpan.FromMinutes(30));
        await cluster.DefaultStore.UntilAsync(() =>
        {
            clock.Advance(TimeSpan.FromMinutes(1));
            return order.IsCanceledAsync();
        });

        Assert.True(clock.GetUtcNow() - placed >= TimeSpan.FromMinutes(30));

        void ConfigureSilo(ISiloBuilder silo)
        {
            silo.UseDoozerReminderService();
            silo.Services.AddSingleton<TimeProvider>(clock).UseTimeProviderForBackgroundAreas(TimeProvider.System);
            silo.Services.AddKeyedSingleton<TimeProvider>(ReminderTimeProviderNames.Reminders, clock);
            silo.Configure<ReminderOptions>(reminders => reminders.ReminderLoadingWindow = TimeSpan.FromDays(1));
        }
    }
}

public interface IUnpaidOrderGrain : IGrainWithStringKey
{
    Task CancelAfterAsync(TimeSpan time);

    Task<bool> IsCanceledAsync();
}

public sealed class UnpaidOrderGrain : Grain, IUnpaidOrderGrain, IRemindable
{
    private bool _isCanceled;

    public Task CancelAfterAsync(TimeSpan time) => this.RegisterOrUpdateReminder("cancel", time, TimeSpan.FromDays(30));

    public Task<bool> IsCanceledAsync() => Task.FromResult(_isCanceled);

    public Task ReceiveReminder(string reminderName, TickStatus status)
    {
        _isCanceled = true;
        return Task.CompletedTask;
    }
}
