using System.Diagnostics;
using System.Reflection;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.ServiceDiscovery;
using Orleans.Configuration;
using Orleans.Doozer.Security;
using Orleans.Doozer.SystemTests.Documentation;
using Orleans.Doozer.TestingHost;

namespace Orleans.Doozer.SystemTests.Guides;

/// <summary>Runs the examples of the guides, most of them in or against silos that call <c>UseEmbeddedDoozer</c>.</summary>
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
        Assert.Equal(["Starting with 1 orders"], await WatchInASiloUntilAsync(first));

        var second = await Store.CreateAsync("/orders/2", "milk");
        Assert.Equal(["Set /orders/2"], await WatchInASiloUntilAsync(second));

        var deleted = await Store.DeleteAsync("/orders/1", first);
        Assert.Equal(["Delete /orders/1"], await WatchInASiloUntilAsync(deleted));
    }

    [Fact]
    public async Task Watcher_CursorHasLeftTheHistory_ReadsAllOrdersAgain()
    {
        const int History = 20;
        await using var compacting = await DoozerTestCluster.StartAsync(1, options =>
        {
            options.StartTimeout = TestTimes.Hang;
            options.ConfigureNode = (_, node) => node.History = History;
        });
        var store = compacting.Client;
        var last = await store.CreateAsync("/orders/1", "tea");
        await store.SetAsync("/shop/cursor", last.Value, Revision.Clobber);
        for (var write = 0; write < 2 * History; write++)
        {
            last = await store.SetAsync("/orders/2", $"{write}", Revision.Clobber);
        }

        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Logging.AddProvider(cluster.Log);
        builder.Services.AddSingleton(store);
        Snippets.AddWatcher(builder);
        using var host = builder.Build();

        Assert.Equal(["Starting with 2 orders"], await WatchUntilAsync(host, store, last));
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
    public async Task ExpiringFile_CreatedTwice_IsRefusedUntilItHasExpired()
    {
        Assert.True(await Snippets.CreateExpiringAsync(Store, "/shop/seen/long", TimeSpan.FromHours(1)));
        Assert.True(await Snippets.CreateExpiringAsync(Store, "/shop/seen/short", TimeSpan.FromSeconds(1)));

        await Wait.UntilAsync(async () => await CountAsync("/shop/seen/short") == 0, "the file expires");

        Assert.False(await Snippets.CreateExpiringAsync(Store, "/shop/seen/long", TimeSpan.FromHours(1)));
        Assert.True(await Snippets.CreateExpiringAsync(Store, "/shop/seen/short", TimeSpan.FromSeconds(1)));
    }

    [Fact]
    public async Task Instance_NamedInTheDrainSetting_IsWithdrawnUntilTheSettingIsDeleted()
    {
        var builder = cluster.CreateBuilder(Snippets.CreateClient, $"--cluster={cluster.Uri}");
        builder.Configuration.AddDoozer(Store, "/config/billing", source => source.Optional = true);
        Snippets.AddDraining(builder);
        await cluster.StartAsync(() => Snippets.BuildClient(builder));
        await Wait.UntilAsync(async () => await CountAsync("/service/billing/*") == 1, "the instance is announced");
        var setting = $"/config/billing/Drain/{DoozerPath.Escape(Environment.MachineName)}";

        await Store.CreateAsync(setting, "true");
        await Wait.UntilAsync(async () => await CountAsync("/service/billing/*") == 0, "the instance is withdrawn");

        await Store.DeleteAsync(setting, Revision.Clobber);
        await Wait.UntilAsync(async () => await CountAsync("/service/billing/*") == 1, "the instance is announced again");
    }

    [Fact]
    public async Task Tag_OnOneOfTwoInstances_ResolvesOnlyThatInstance()
    {
        var canary = await StartAsync(isCanary: true);
        await StartAsync(isCanary: false);
        await Wait.UntilAsync(async () => await CountAsync("/service/*search/*") == 3, "all announcements are made");
        var resolver = cluster.Routing.Services.GetRequiredService<ServiceEndpointResolver>();

        await Wait.UntilAsync(
            async () => (await resolver.GetEndpointsAsync("http://search", default)).Endpoints.Count == 2, "both are resolved");
        var tagged = await resolver.GetEndpointsAsync("http://_canary.search", default);

        Assert.Equal(new Uri(canary.Urls.Single()).Authority, Assert.Single(tagged.Endpoints).ToString());

        Task<WebApplication> StartAsync(bool isCanary)
        {
            var builder = cluster.CreateBuilder(Snippets.CreateClient, $"--cluster={cluster.Uri}", $"--Canary={isCanary}");
            Snippets.AddTag(builder);
            return cluster.StartAsync(() => Snippets.BuildClient(builder));
        }
    }

    [Fact]
    public async Task Barrier_ClosedAndOpened_WritesAndDeletesItsFile()
    {
        await Snippets.UseBarrierAsync(Store).WaitAsync(TestTimes.Hang);

        var changes = Store.WatchAsync("/shop/maintenance", new Revision(1)).Take(2).Select(change => change.Kind);
        var kinds = await changes.ToListAsync().AsTask().WaitAsync(TestTimes.Hang);
        Assert.Equal([DoozerEventKind.Set, DoozerEventKind.Delete], kinds);
    }

    [Fact]
    public async Task DoubleBarrier_EnteredOnOneSilo_WaitsForTheOther()
    {
        var store = DispatchProxy.Create<IDoozer, ObservedStore>();
        var observed = (ObservedStore)store;
        observed.Inner = Store;
        var first = Snippets.UseDoubleBarrierAsync(store);
        await Task.WhenAny(first, observed.Waits.Task).WaitAsync(TestTimes.Hang);
        Assert.False(first.IsCompleted);
        Assert.Single(await Store.ListAsync("/shop/round/member"));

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

        await Wait.UntilAsync(ShortenInTimeAsync, "the reminder is registered before it is due");

        await Wait.UntilAsync(async () => await CountAsync("/reminder/**/expire") == 0, "the trial expires", 2 * TestTimes.Hang);
        Assert.Equal(0, await CountAsync("/reminder/**/meter"));
        Assert.Contains("expire ann", cluster.Log.All);

        // Orleans skips a tick that becomes due during a slow registration, and the next one follows a minute later.
        async Task<bool> ShortenInTimeAsync()
        {
            var length = TimeSpan.FromSeconds(1);
            var start = Stopwatch.GetTimestamp();
            await trial.StartAsync(length);
            return Stopwatch.GetElapsedTime(start) < length / 2;
        }
    }

    [Fact]
    public async Task GrainState_Written_IsInTheStore()
    {
        using var response = await Http.PostAsync(new Uri(cluster.Routing.Urls.Single() + "/pages/home"), null);
        response.EnsureSuccessStatusCode();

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

    [Fact]
    public async Task SecondStore_WrittenOnEachSilo_IsSeparateFromTheDefaultStore()
    {
        Assert.Equal(1, await PostAsync(cluster.Storage, "/raise"));
        Assert.Equal(2, await PostAsync(cluster.Routing, "/raise"));
        Assert.Null(await Store.GetAsync("/tea"));
    }

    [Fact]
    public async Task Client_OfASeparateCluster_WritesAndIsHealthy()
    {
        var builder = cluster.CreateBuilder(Snippets.CreateClient, $"--cluster={cluster.Uri}");
        var app = await cluster.StartAsync(() => Snippets.BuildClient(builder));

        Assert.Equal(1, await PostAsync(app, "/visits"));
        Assert.Equal(1, (await Store.GetAsync<long>("/shop/visits"))!.Value);
        await Wait.UntilAsync(IsHealthyAsync, "the application is healthy");

        async Task<bool> IsHealthyAsync()
        {
            using var response = await Http.GetAsync(new Uri(app.Urls.Single() + "/health"));
            return await response.Content.ReadAsStringAsync() == "Healthy";
        }
    }

    [Fact]
    public async Task Names_InStaging_StartWithTheEnvironmentsPrefix()
    {
        var builder = cluster.CreateBuilder(Snippets.CreateClient, $"--cluster={cluster.Uri}", "--environment=Staging");
        var app = await cluster.StartAsync(() => Snippets.BuildWithPrefixedNames(builder));

        var run = await app.Services.GetRequiredService<IDoozer>().RunJobAsync("shop-staging/report").WaitAsync(TestTimes.Hang);

        Assert.True(run.Succeeded, run.Error);
        await Wait.UntilAsync(async () => await CountAsync("/service/shop-staging/*") == 1, "the instance is announced");
    }

    [Fact]
    public async Task Clustering_WithoutAStore_ListsTheSiloAsActive()
    {
        var silo = await cluster.StartAsync(CreateOnFreePorts(Snippets.CreateWithClustering).Build);

        var members = silo.Services.GetRequiredService<IClusterMembershipService>().CurrentSnapshot.Members;

        Assert.Equal(SiloStatus.Active, Assert.Single(members.Values).Status);
    }

    [Fact]
    public async Task IndividualCalls_WithASecret_ServeGrainStateOnTheClientPort()
    {
        var secret = ClusterSecret.Create();
        var address = $"127.0.0.1:{TestPorts.Take()}";
        var builder = CreateOnFreePorts(Snippets.CreateWithIndividualCalls, $"--DOOZER_SECRET={secret}");
        builder.Services.Configure<DoozerEndpointOptions>(endpoints => endpoints.Listen = address);
        var silo = await cluster.StartAsync(builder.Build);

        await silo.Services.GetRequiredService<IGrainFactory>().GetGrain<IPageGrain>("home").VisitAsync();

        await using var client = DoozerClient.Connect(
            $"doozer:?ca={address}",
            new() { SinglePort = true, Identity = new() { Secret = secret }, RequestTimeout = TestTimes.Hang });
        Assert.Single(await client.WalkAsync("/grain/*/Default/page*/*").ToListAsync());
    }

    [Fact]
    public async Task Import_Pasted_PrintsTheImportedSetting() =>
        Assert.EndsWith("\n10", await PasteAsync("reference/configuration", blocks: 1), StringComparison.Ordinal);

    [Fact]
    public async Task Rollback_Pasted_RestoresTheFirstValue()
    {
        var output = await PasteAsync("guides/versions", blocks: 2);

        Assert.EndsWith("\nchange /config/demo/Limit\n", output, StringComparison.Ordinal);
        Assert.Equal("10", (await Store.GetAsync("/config/demo/Limit"))?.Text);
    }

    [Fact]
    public async Task Encryption_Pasted_StoresCiphertextAndPrintsThePlaintext()
    {
        Assert.Contains("hello", await PasteAsync("guides/secrets", blocks: 1), StringComparison.Ordinal);

        var written = await Store.WaitAsync("/config/demo/Password", new Revision(1)).WaitAsync(TestTimes.Hang);
        Assert.DoesNotContain("hello", written.Text, StringComparison.Ordinal);
    }

    private static Task<string> GetAsync(WebApplication silo, string path) =>
        Http.GetStringAsync(new Uri(silo.Urls.Single() + path));

    private static async Task<long> PostAsync(WebApplication silo, string path)
    {
        using var response = await Http.PostAsync(new Uri(silo.Urls.Single() + path), null);
        return await response.EnsureSuccessStatusCode().Content.ReadFromJsonAsync<long>();
    }

    private ValueTask<int> CountAsync(string glob) => Store.WalkAsync(glob).CountAsync();

    private WebApplicationBuilder CreateOnFreePorts(Func<string[], WebApplicationBuilder> example, params string[] arguments)
    {
        var ports = TestPorts.Take(3);
        var builder = cluster.CreateBuilder(example, [.. arguments, $"--listen=127.0.0.1:{ports[0]}"]);
        builder.Services.Configure<EndpointOptions>(endpoints =>
        {
            endpoints.SiloPort = ports[1];
            endpoints.GatewayPort = ports[2];
        });
        return builder;
    }

    /// <summary>Runs a page's first shell blocks in an empty directory, and returns their output.</summary>
    private async Task<string> PasteAsync(string page, int blocks)
    {
        using var home = new ScratchDirectory();
        var variables = new Dictionary<string, string>
        {
            ["PATH"] = $"{Path.GetDirectoryName(Programs.Doozer)}:/usr/bin:/bin",
            ["HOME"] = home.Path,
        };

        // The blocks share their variables. Only the exit code of a whole block stops the reader.
        var steps = Manual.Blocks(Manual.Read($"docs/{page}.md"), "sh").Take(blocks).Prepend("cd\n");
        var script = string.Concat(steps.Select(step => $"{{ {step} }} || exit\n"));
        var result = await Programs.RunAsync("/bin/bash", ["-c", script], uri: cluster.Uri, environment: variables);
        Assert.True(result.ExitCode == 0, $"{script}: {result}");
        return result.Output;
    }

    private async Task<List<string>> WatchInASiloUntilAsync(Revision revision)
    {
        var builder = await cluster.CreateRoutingSiloAsync();
        Snippets.AddWatcher(builder);
        await using var silo = builder.Build();
        return await WatchUntilAsync(silo, Store, revision);
    }

    /// <summary>Runs the watcher's host until it has saved a revision, and returns what it has reported.</summary>
    private async Task<List<string>> WatchUntilAsync(IHost host, IDoozer store, Revision revision)
    {
        var earlier = ListReports().Count();
        await Task.Run(() => host.StartAsync()).WaitAsync(TestTimes.Hang);
        await Wait.UntilAsync(
            async () => (await store.GetAsync<long>("/shop/cursor"))?.Value >= revision.Value, "the cursor is saved");
        await host.StopAsync();
        return [.. ListReports().Skip(earlier)];

        // The election logs in the service's category too.
        IEnumerable<string> ListReports() => cluster.Log.Of(typeof(OrderWatcher).FullName!)
            .Where(line => line.Split(' ')[0] is "Starting" or "Set" or "Delete");
    }

    /// <summary>Forwards every call, and signals when the caller begins to wait for a change.</summary>
    public class ObservedStore : DispatchProxy
    {
        internal IDoozer Inner { get; set; } = null!;

        internal TaskCompletionSource Waits { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args)
        {
            if (targetMethod!.Name == nameof(IDoozer.WaitAsync))
            {
                Waits.TrySetResult();
            }

            return targetMethod.Invoke(Inner, args);
        }
    }
}
