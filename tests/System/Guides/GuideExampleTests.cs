using System.Net.Http.Json;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Orleans.Doozer.SystemTests.Guides;

/// <summary>Runs the examples of the guides in silos that call <c>UseEmbeddedDoozer</c>.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class GuideExampleTests(GuideCluster cluster) : IClassFixture<GuideCluster>
{
    private static readonly HttpClient Http = new();

    private IDoozer Store => cluster.Storage.Services.GetRequiredService<IDoozer>();

    private IGrainFactory GrainFactory => cluster.Routing.Services.GetRequiredService<IGrainFactory>();

    [Fact]
    public async Task Watcher_Restarted_ReceivesOnlyTheChangesThatItMissed()
    {
        var first = await Store.CreateAsync("/orders/1", "tea");
        Assert.Equal(["Starting with 1 orders"], await WatchUntilAsync(first));

        var second = await Store.CreateAsync("/orders/2", "milk");
        Assert.Equal(["Set /orders/2"], await WatchUntilAsync(second));

        var deleted = await Store.DeleteAsync("/orders/1", first);
        Assert.Equal(["Delete /orders/1"], await WatchUntilAsync(deleted));
    }

    [Fact]
    public async Task Read_AtAnEarlierRevision_ReturnsTheOldValue() =>
        Assert.Equal("9", (await Snippets.ReadAtARevisionAsync(Store))?.Text);

    [Fact]
    public async Task ElectedService_LeadershipBroken_RunsInANewTerm()
    {
        var first = await Store.WaitAsync("/shop/heartbeat", new Revision(1)).WaitAsync(TestTimes.Hang);
        var queue = LockTarget.Exclusive("leader/shop/heartbeat").Path;
        var holder = await Store.WalkAsync($"{queue}/*").FirstAsync();

        var broken = await Store.DeleteAsync(holder.Path, Revision.Clobber);

        var next = await Store.WaitAsync("/shop/heartbeat", broken).WaitAsync(TestTimes.Hang);
        Assert.NotEqual(first.Text, next.Text);
    }

    [Fact]
    public async Task Lock_TakenOnEachSilo_HasRisingTokens()
    {
        var first = await PostAsync(cluster.Storage, "/import");
        var second = await PostAsync(cluster.Routing, "/import");

        Assert.True(second > first, $"the token {second} followed {first}");
    }

    [Fact]
    public async Task Counter_IncrementedOnEachSilo_CountsBoth()
    {
        Assert.Equal(1, await PostAsync(cluster.Storage, "/tickets"));
        Assert.Equal(2, await PostAsync(cluster.Routing, "/tickets"));
        Assert.Equal(2, (await Store.GetAsync<long>("/shop/tickets"))!.Value);
    }

    [Fact]
    public async Task Backlog_ItemAdded_ReturnsIt()
    {
        var item = await Snippets.UseBacklogAsync(Store).WaitAsync(TestTimes.Hang);

        Assert.Equal("welcome"u8.ToArray(), item.ToArray());
    }

    [Fact]
    public async Task Barrier_Opened_ReleasesItsWaiter()
    {
        await Snippets.UseBarrierAsync(Store).WaitAsync(TestTimes.Hang);

        Assert.Null(await Store.GetAsync("/shop/maintenance"));
    }

    [Fact]
    public async Task DoubleBarrier_EnteredOnOneSilo_WaitsForTheOther()
    {
        var first = Snippets.UseDoubleBarrierAsync(Store);
        await Store.WaitAsync("/shop/round/**", new Revision(1)).WaitAsync(TestTimes.Hang);
        Assert.False(first.IsCompleted);

        var second = Snippets.UseDoubleBarrierAsync(cluster.Routing.Services.GetRequiredService<IDoozer>());

        await Task.WhenAll(first, second).WaitAsync(TestTimes.Hang);
    }

    [Fact]
    public async Task Job_RunOnRequest_WritesItsReport()
    {
        var run = await Store.RunJobAsync("shop/report").WaitAsync(TestTimes.Hang);

        Assert.True(run.Succeeded, run.Error);
        Assert.NotNull(await Store.GetAsync("/shop/report"));
    }

    [Fact]
    public async Task Trial_Expired_RemovesBothReminders()
    {
        var trial = GrainFactory.GetGrain<ITrialGrain>("ann");
        await trial.StartAsync(TimeSpan.FromDays(14));
        Assert.Equal(2, await CountAsync("/reminder/**/meter") + await CountAsync("/reminder/**/expire"));

        await trial.StartAsync(TimeSpan.FromSeconds(1));

        // A busy machine can miss the first tick, and the second follows a minute later.
        await Wait.UntilAsync(async () => await CountAsync("/reminder/**/expire") == 0, "the trial expires", 2 * TestTimes.Hang);
        Assert.Equal(0, await CountAsync("/reminder/**/meter"));
        Assert.Contains("expire ann", cluster.Log.All);
    }

    [Fact]
    public async Task GrainState_Written_IsInTheStore()
    {
        await GrainFactory.GetGrain<IPageGrain>("home").VisitAsync();

        var state = Assert.Single(await Store.WalkAsync("/grain/*/Default/page*/*").ToListAsync());
        Assert.Contains("\"Visits\":1", state.Text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Setting_Changed_ReachesEachSilo()
    {
        Assert.Equal("0", await GetAsync(cluster.Storage, "/discount"));

        await Store.CreateAsync("/config/shop/Prices/Discount", "10");

        await Wait.UntilAsync(async () => await GetAsync(cluster.Storage, "/discount") == "10", "the storage silo has it");
        await Wait.UntilAsync(async () => await GetAsync(cluster.Routing, "/discount") == "10", "the routing silo has it");
    }

    [Fact]
    public async Task Service_Announced_IsCalledByName()
    {
        // A name without instances would be resolved as a host name.
        await Wait.UntilAsync(async () => await CountAsync("/service/shop/*") == 2, "both silos are announced");

        Assert.Equal("hello", await GetAsync(cluster.Routing, "/call"));
    }

    [Fact]
    public async Task Data_ProtectedOnOneSilo_IsReadOnTheOther()
    {
        var cookie = await Task.Run(() => cluster.Storage.Services.GetDataProtector("cookie").Protect("ann"));

        Assert.Equal("ann", await Task.Run(() => cluster.Routing.Services.GetDataProtector("cookie").Unprotect(cookie)));
        Assert.NotEmpty(await Store.ListAsync("/keys/shop"));
    }

    private static Task<string> GetAsync(WebApplication silo, string path) =>
        Http.GetStringAsync(new Uri(silo.Urls.Single() + path));

    private static async Task<long> PostAsync(WebApplication silo, string path)
    {
        using var response = await Http.PostAsync(new Uri(silo.Urls.Single() + path), null);
        return await response.EnsureSuccessStatusCode().Content.ReadFromJsonAsync<long>();
    }

    private ValueTask<int> CountAsync(string glob) => Store.WalkAsync(glob).CountAsync();

    /// <summary>Runs the watcher in a new host until it has saved a revision, and returns what it has reported.</summary>
    private async Task<List<string>> WatchUntilAsync(Revision revision)
    {
        var earlier = ListReports().Count();
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Logging.AddProvider(cluster.Log);
        builder.Services.AddSingleton(Store);
        Snippets.AddWatcher(builder);
        using var host = builder.Build();

        await host.StartAsync();
        await Wait.UntilAsync(
            async () => (await Store.GetAsync<long>("/shop/cursor"))?.Value >= revision.Value, "the cursor is saved");
        await host.StopAsync();
        return [.. ListReports().Skip(earlier)];

        // The election logs in the service's category too.
        IEnumerable<string> ListReports() => cluster.Log.Of(typeof(OrderWatcher).FullName!)
            .Where(line => line.Split(' ')[0] is "Starting" or "Set" or "Delete");
    }
}
