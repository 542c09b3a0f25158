using System.Collections.Concurrent;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Primitives;
using Orleans.Doozer.Grains;

namespace Orleans.Doozer.Integration.Tests.TestingHost;

/// <summary>The isolation, faults and clock of a test's store.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class TestStoreTests : IsolatedStoreTest
{
    [Fact]
    public async Task AdvanceTime_BeyondTheTtlOfOneFile_DeletesOnlyThatFile()
    {
        await Store.Client.TrySetExpiringAsync("/cooldown/hour", "", Revision.Clobber, TimeSpan.FromHours(1));
        await Store.Client.TrySetExpiringAsync("/cooldown/day", "", Revision.Clobber, TimeSpan.FromDays(1));

        await Store.AdvanceTimeAsync(TimeSpan.FromHours(2));

        Assert.Equal(["day"], await Store.Client.ListAsync("/cooldown"));
    }

    [Fact]
    public async Task Stores_InParallel_ShareNeitherDataNorFaultsNorTime()
    {
        await Store.Client.SetAsync("/file", "first", Revision.Missing);
        await Store.AdvanceTimeAsync(TimeSpan.FromDays(100));
        Store.MakeOutcomeUnknown("/**");
        Store.LoseQuorum();

        await Task.WhenAll(Enumerable.Range(0, 10).Select(number => Task.Run(async () =>
        {
            await using var other = await Cluster.CreateStoreAsync(startTime: Noon);
            Assert.Equal(["ctl"], await other.Client.ListAsync("/"));
            await other.Connect().Client.SetAsync("/file", $"{number}", Revision.Missing);
            var file = await other.Client.GetAsync("/file");
            Assert.Equal(($"{number}", Noon.Date), (file!.Text, file.Time!.Value.Date));
        })));
    }

    [Fact]
    public async Task Store_Disposed_LeavesTheNodesAndStopsLogging()
    {
        var lines = new ConcurrentQueue<string>();
        var store = await Cluster.CreateStoreAsync(lines.Enqueue);
        var logger = store.LoggerProvider.CreateLogger("Shop");
        logger.Log(LogLevel.Information, default, "during", null, (text, _) => text);

        await store.DisposeAsync();
        logger.Log(LogLevel.Information, default, "after", null, (text, _) => text);

        Assert.Single(lines, line => line.Contains("Shop: ", StringComparison.Ordinal));
        Assert.Throws<DoozerException>(() => Cluster.Node(0).GetStore(store.Name));
        Assert.Throws<ObjectDisposedException>(() => store.ConnectionString);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Token_PresentedOrImplied_LimitsTheClient(bool isPresented)
    {
        var token = await Store.CreateTokenAsync("shop", services: ["shop"], write: ["/shop/**"]);
        var connection = isPresented
            ? Store.Connect(client => client.Identity = new() { Token = token })
            : Store.Connect(token: token);

        await connection.Client.SetAsync("/shop/a", "1", Revision.Missing);
        await using var held = await connection.Client.AcquireLockAsync("shop/import");
        var denied = await Assert.ThrowsAnyAsync<DoozerException>(() => connection.Client.GetAsync("/bank/a"));

        Assert.Equal(DoozerErrorCode.AccessDenied, denied.Code);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task UnknownOutcome_AmongConcurrentWrites_HitsOneWriteOnce(bool applied)
    {
        Store.MakeOutcomeUnknown("/7", applied);

        var failures = await Task.WhenAll(Enumerable.Range(0, 20).Select(
            number => Record.ExceptionAsync(() => Store.Client.SetAsync($"/{number}", "", Revision.Missing))));

        Assert.IsType<DoozerOutcomeUnknownException>(Assert.Single(failures, failure => failure is not null));
        Assert.Equal(applied, await Store.Client.GetAsync("/7") is not null);
        await Store.Client.SetAsync("/7", "", Revision.Clobber);
    }

    [Fact]
    public async Task UnknownOutcome_OverTcp_OutlastsTheRetries()
    {
        var client = Store.Connect(client => client.RequestTimeout = TimeSpan.FromSeconds(3)).Client;
        Store.MakeOutcomeUnknown("/a");

        await Assert.ThrowsAsync<DoozerOutcomeUnknownException>(() => client.SetAsync("/a", "", Revision.Missing));

        Assert.NotNull(await Store.Client.GetAsync("/a"));
    }

    [Fact]
    public async Task ExpireLock_WithAWaiter_SparesIt()
    {
        await using var held = await Store.Connect().Client.AcquireLockAsync("a/b");
        await Store.WaitForLockAsync("a/b");
        var waiting = Store.Connect().Client.AcquireLockAsync("a/b");
        await Store.UntilAsync(async () => (await Store.Client.ListAsync(LockTarget.Exclusive("a/b").Path)).Count == 2);
        var queued = await Store.Client.RevisionAsync();

        await Store.ExpireLockAsync("a/b");

        await using var next = await waiting.WaitAsync(TestTimes.Hang);
        Assert.True(next.Token <= queued);
    }

    [Fact]
    public async Task PartitionedNode_RelaysACallToAnotherNode_FailsUntilHealed()
    {
        var isolated = await Store.LeaderAsync();
        await Store.PartitionNodeAsync(isolated.Index);
        var other = (await Store.LeaderAsync()).Id.Value;
        var relay = isolated.Services.GetRequiredService<IGrainFactory>().GetGrain<IStoreGrain>(RelayKeys.Create(Store.Name, other));

        await Assert.ThrowsAsync<DoozerUnavailableException>(() => relay.Route());

        await Store.HealAsync();
        Assert.Equal(other, (await relay.Route()).Node);
    }

    [Fact]
    public async Task PartitionedNode_Healed_CatchesUp()
    {
        var client = Store.Connect().Client;
        var leader = await Store.LeaderAsync();
        await client.NopAsync();
        await Store.PartitionNodeAsync(leader.Index);
        await client.SetAsync("/a", "", Revision.Missing);
        Assert.Null(leader.GetStore(Store.Name).Current.GetEntry("/a"));

        await Store.HealAsync();

        Assert.NotNull(leader.GetStore(Store.Name).Current.GetEntry("/a"));
    }

    [Fact]
    public async Task Time_AdvancedWithoutAQuorum_RunsTheJobAfterwardAndKeepsLeases()
    {
        using var application = await StartAsync(builder => builder.Services
            .AddScheduledJob("report", "0 2 * * *", (_, _) => Task.CompletedTask));
        await Store.WaitForJobAsync("report");
        await using var held = await Store.Client.AcquireLockAsync("a");

        Store.LoseQuorum();
        await Store.AdvanceTimeAsync(TimeSpan.FromDays(3));
        await Store.HealAsync();

        Assert.Equal(Store.Clock.GetUtcNow().Date, Assert.Single(await Store.WaitForJobAsync("report")).Due.Date);
        Assert.NotNull(await Store.Client.GetAsync(held.Lease.Path));
        await application.StopAsync();
    }

    [Fact]
    public async Task RunJob_CalledConcurrently_ReturnsEachRunsOwnResult()
    {
        var runs = 0;
        using var application = await StartAsync(builder => builder.Services.AddScheduledJob(
            "report", "0 2 * * *", (_, _) => ++runs == 1 ? throw new IOException("no paper") : Task.CompletedTask));
        await Store.WaitForJobAsync("report");

        var results = await Task.WhenAll(Store.Client.RunJobAsync("report"), Store.Client.RunJobAsync("report"))
            .WaitAsync(TestTimes.Hang);

        Assert.Equal(2, runs);
        Assert.Contains("no paper", Assert.Single(results, result => !result.Succeeded).Error, StringComparison.Ordinal);
        var unknown = await Assert.ThrowsAnyAsync<DoozerException>(() => Store.Client.RunJobAsync("other"));
        Assert.Equal(DoozerErrorCode.NoEntry, unknown.Code);
        await application.StopAsync();
    }

    [Fact]
    public async Task RunJob_WithARetry_WaitsForIt()
    {
        using var application = await StartAsync(builder => builder.Services.AddScheduledJob(
            "report",
            "0 2 * * *",
            (run, _) => run.Attempt == 1 ? throw new IOException("no paper") : Task.CompletedTask,
            job => (job.MaxRetries, job.RetryDelay) = (1, TimeSpan.FromMinutes(10))));
        await Store.WaitForJobAsync("report");
        var running = Store.Client.RunJobAsync("report");
        await Store.UntilAsync(async () => await Store.WaitForJobAsync("report") is [{ Succeeded: false }]);

        await Store.AdvanceTimeAsync(TimeSpan.FromHours(1));

        Assert.True(await running.WaitAsync(TestTimes.Hang) is { Succeeded: true, Attempt: 2 });
        await application.StopAsync();
    }

    [Fact]
    public async Task WaitForSetting_WhileListenersRun_DoesNotReturn()
    {
        await Store.Client.SetAsync("/config/Price", "1", Revision.Clobber);
        using var application = await StartAsync(builder => builder.Configuration.AddDoozer(Store.Client, "/config"));
        var configuration = application.Services.GetRequiredService<IConfiguration>();
        await Store.WaitForSettingAsync(application.Services, "Price", "1");
        bool? returnedEarly = null;
        using var listener = ChangeToken.OnChange(
            configuration.GetReloadToken,
            () => { returnedEarly = Store.WaitForSettingAsync(application.Services, "Price", "2").IsCompleted; });

        await Store.Client.SetAsync("/config/Price", "2", Revision.Clobber);
        await Store.WaitForSettingAsync(application.Services, "Price", "2");

        Assert.False(returnedEarly);
    }
}
