using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Configuration;

namespace Orleans.Doozer.Migration.Tests;

/// <summary>Tests that a pass notices the silos of both sides.</summary>
[Collection(nameof(RedisFixture))]
[Trait(Tier.Name, Tier.Ci)]
public sealed class SiloCheckTests(RedisFixture servers) : RedisTest(servers)
{
    [Fact]
    public async Task Finish_OldSiloStillRuns_FailsBeforeItAsksForKeys()
    {
        var wasAsked = false;
        var watched = Redis.WithKeys(StateKeys.FromRedis(_ => Servers.ListKeys(ServiceId), _ =>
        {
            wasAsked = true;
            return Servers.CountKeysAsync(ServiceId);
        }));

        await Redis.RunAsync(async shop =>
        {
            await shop.Cart("ann").SetAsync("ann");
            await watched.CopyTo(Doozer).FinishAsync().FailsAsync(CopyProblemKind.SiloRunning, "127.0.0.1", "Stop it");
        });

        Assert.False(wasAsked);
        await AssertDoozerIsEmptyAsync();
        await watched.CopyTo(Doozer).FinishAsync().SucceedsAsync();
    }

    [Fact]
    public async Task Finish_SiloWasKilled_WaitsUntilItsRowIsStale()
    {
        var staleAfter = TimeSpan.FromSeconds(3);
        var killedAt = DateTime.UtcNow;
        await Redis.RunAsync(async shop =>
        {
            await shop.Cart("ann").SetAsync("ann");
            killedAt = (await AddRowAsync(shop.Services.GetRequiredService<IMembershipTable>(), DateTime.UtcNow)).IAmAliveTime;
        });
        var impatient = Redis with
        {
            AddProviders = silo => Redis.AddProviders(
                silo.Configure<ClusterMembershipOptions>(options => options.IAmAliveTablePublishTimeout = staleAfter / 3)),
        };

        await impatient.CopyTo(Doozer).FinishAsync().SucceedsAsync();

        Assert.True(DateTime.UtcNow - killedAt >= staleAfter);
    }

    [Fact]
    public async Task Finish_StaleSiloSendsALateHeartbeatDuringThePass_Fails()
    {
        await FillRedisAsync("ann");
        var longAgo = DateTime.UtcNow.AddDays(-3);
        using var unstarted = Shop.CreateBuilder(ServiceId, Redis.ClusterId, Redis.AddProviders).Build();
        var table = unstarted.Services.GetRequiredService<IMembershipTable>();
        await table.InitializeMembershipTableAsync(tryInitTableVersion: false, default);
        var row = await AddRowAsync(table, longAgo);
        row.IAmAliveTime = longAgo.AddMinutes(1);
        using var hook = new ProgressHook("Verifying states", () => table.UpdateIAmAliveAsync(row, default).Wait());

        await Redis.CopyTo(Doozer, progress: hook).FinishAsync().FailsAsync(CopyProblemKind.SiloRunning, "during the pass");
    }

    [Fact]
    public async Task Finish_RunningSilosHeartbeatLooksHoursOld_Fails()
    {
        await FillRedisAsync("ann");
        using var unstarted = Shop.CreateBuilder(ServiceId, Redis.ClusterId, Redis.AddProviders).Build();
        var table = unstarted.Services.GetRequiredService<IMembershipTable>();
        await table.InitializeMembershipTableAsync(tryInitTableVersion: false, default);
        var row = await AddRowAsync(table, DateTime.UtcNow.AddHours(-8), SiloStatus.Active);
        row.IAmAliveTime += TimeSpan.FromSeconds(30);
        using var hook = new ProgressHook("Checking whether", () => table.UpdateIAmAliveAsync(row, default).Wait());

        await Redis.CopyTo(Doozer, progress: hook).FinishAsync().FailsAsync(CopyProblemKind.SiloRunning, "still runs");
    }

    [Fact]
    public async Task Finish_OldSiloRunsDuringThePass_FailsAndSucceedsWhenRepeated()
    {
        await FillRedisAsync("ann");
        using var restart = new ProgressHook("Verifying states", () => Task.Run(() => FillRedisAsync("late")).Wait());

        await Redis.CopyTo(Doozer, progress: restart).FinishAsync().FailsAsync(CopyProblemKind.SiloRunning, "during the pass");
        await Redis.CopyTo(Doozer).FinishAsync().SucceedsAsync();

        Assert.NotNull(await ReadDoozerAsync("late"));
    }

    [Fact]
    public async Task Pass_WrongClusterIdOfTheSource_WritesNothing()
    {
        await FillRedisAsync("ann");
        var copy = (Redis with { ClusterId = "green" }).CopyTo(Doozer);

        await copy.RehearseAsync().FailsAsync(CopyProblemKind.UnknownCluster, "ClusterId 'green'");
        await copy.FinishAsync().FailsAsync(CopyProblemKind.UnknownCluster, "ClusterId 'green'");

        await AssertDoozerIsEmptyAsync();
    }

    [Fact]
    public async Task WayBack_WrongClusterIdOfTheTarget_IsRefusedDespiteOverwrite()
    {
        await FillRedisAsync("ann");
        await Doozer.RunAsync(shop => shop.Cart("ann").SetAsync("newer"));
        var before = await Servers.DumpAsync(ServiceId);

        await Doozer.CopyTo(Redis with { ClusterId = "green" }, overwrite: true).FinishAsync()
            .FailsAsync(CopyProblemKind.UnknownCluster, "ClusterId 'green'");

        Assert.Equal(before, await Servers.DumpAsync(ServiceId));
    }

    [Fact]
    public async Task Pass_WrongServiceId_WritesNothing()
    {
        await FillRedisAsync("ann");

        // Redis keeps the membership table under the service ID too.
        await (Redis with { ServiceId = ServiceId + "x" }).CopyTo(Doozer).FinishAsync()
            .FailsAsync(CopyProblemKind.UnknownCluster, "ServiceId");

        await AssertDoozerIsEmptyAsync();
    }

    [Fact]
    public async Task WayBack_WrongServiceId_WritesNothing()
    {
        await Doozer.RunAsync(shop => shop.Cart("ann").SetAsync("ann"));

        await (Doozer with { ServiceId = ServiceId + "x" }).CopyTo(Redis, overwrite: true).FinishAsync()
            .FailsAsync(CopyProblemKind.EmptySource, "ServiceId");

        Assert.Empty(await Servers.DumpAsync(ServiceId + "x"));
    }

    private static async Task<MembershipEntry> AddRowAsync(
        IMembershipTable table, DateTime heartbeat, SiloStatus status = SiloStatus.Joining)
    {
        var row = new MembershipEntry
        {
            SiloAddress = SiloAddress.New(IPAddress.Loopback, TestPorts.Take(), 1),
            SiloName = "killed",
            HostName = "killed",
            Status = status,
            StartTime = heartbeat,
            IAmAliveTime = heartbeat,
        };
        Assert.True(await table.InsertRowAsync(row, (await table.ReadAllAsync(default)).Version.Next(), default));
        return row;
    }
}
