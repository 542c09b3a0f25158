using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

#pragma warning disable CA1848, CA1873 // A reader must be able to paste an example without generated logging methods.

namespace Orleans.Doozer.SystemTests.Guides;

/// <summary>The examples of the guides, which <see cref="GuideExampleTests"/> runs. Most form one application.</summary>
/// <remarks>No grain here may inject a client, or the startup of every silo in this assembly would wait for the store.</remarks>
internal static class Snippets
{
    public static WebApplicationBuilder CreateBuilder(string[] args)
    {
        var builder = WebApplication.CreateBuilder(args);
        builder.UseOrleans(silo => silo.UseEmbeddedDoozer());
        return builder;
    }

    public static WebApplication Build(WebApplicationBuilder builder)
    {
        builder.Services.AddLeaderElectedService<HeartbeatService>("shop/heartbeat");
        builder.Services.AddScheduledJob<NightlyReport>("shop/report", "0 2 * * *");    // daily at 02:00 UTC
        builder.Services.AddDataProtection().PersistKeysToDoozer("shop");

        builder.Services.AnnounceDoozerEndpoint("shop");                // registers this instance
        builder.Services.AddServiceDiscovery().AddDoozerEndpoints();    // resolves http://shop
        builder.Services.ConfigureHttpClientDefaults(client => client.AddServiceDiscovery());

        builder.Services.Configure<DoozerOptions>(store => store.Stores.Add("prices"));
        builder.Services.AddKeyedSingleton(
            "prices", (services, _) => services.GetRequiredService<IClusterClient>().GetDoozer("prices"));

        builder.Services.AddHealthChecks().AddDoozer(tags: ["ready"]);
        var app = builder.Build();
        builder.Configuration.AddDoozer(
            app.Services.GetRequiredService<IDoozer>(), "/config/shop", source => source.Optional = true);
        app.MapHealthChecks("/readyz", new() { Predicate = check => check.Tags.Contains("ready") });
        app.MapGet("/discount", (IConfiguration settings) => settings["Prices:Discount"] ?? "0");

        app.MapPost("/tickets", (IDoozer doozer) => new Counter(doozer, "/shop/tickets").AddAsync(1));

        app.MapPost("/pages/{name}", (string name, IGrainFactory grains) => grains.GetGrain<IPageGrain>(name).VisitAsync());

        app.MapPost("/raise", ([FromKeyedServices("prices")] IDoozer prices) => new Counter(prices, "/tea").AddAsync(1));

        app.MapPost("/import", async (IDoozer doozer, CancellationToken aborted) =>
        {
            await using var held = await doozer.AcquireLockAsync("shop/import", aborted);
            await Task.Delay(100, held.Lost);    // your work, canceled if the lock is lost
            return held.Token.Value;             // the fencing token
        });

        app.MapGet("/hello", () => "hello");
        app.MapGet("/call", (HttpClient http) => http.GetStringAsync("http://shop/hello"));

        return app;
    }

    public static WebApplicationBuilder CreateClient(string[] args)
    {
        var builder = WebApplication.CreateBuilder(args);
        var cluster = builder.Configuration["cluster"] ?? "doozer:?ca=127.0.0.1:8046";
        builder.Services.AddDoozerClient(cluster);
        return builder;
    }

    public static WebApplication BuildClient(WebApplicationBuilder builder)
    {
        builder.Services.AddHealthChecks().AddDoozer().AddDoozerJobs();
        var app = builder.Build();
        app.MapHealthChecks("/health");
        app.MapPost("/visits", (IDoozer doozer) => new Counter(doozer, "/shop/visits").AddAsync(1));
        return app;
    }

    public static WebApplication BuildWithPrefixedNames(WebApplicationBuilder builder)
    {
        var name = $"shop-{builder.Environment.EnvironmentName.ToLowerInvariant()}";    // shop-staging
        builder.Services.AddScheduledJob($"{name}/report", "0 2 * * *", (_, stopping) => Task.Delay(100, stopping));
        builder.Services.AnnounceDoozerEndpoint(name);
        return builder.Build();
    }

    public static WebApplicationBuilder CreateWithClustering(string[] args)
    {
        var builder = WebApplication.CreateBuilder(args);
        var listen = builder.Configuration["listen"] ?? "127.0.0.1:23046";
        var silos = builder.Configuration["silos"]?.Split(',') ?? [listen];
        builder.UseOrleans(silo => silo
            .ConfigureEndpoints(IPEndPoint.Parse(listen).Address, siloPort: 18046, gatewayPort: 28046)
            .UseDoozerClustering(listen, silos, Path.Combine(builder.Environment.ContentRootPath, "doozer-register")));
        return builder;
    }

    public static WebApplicationBuilder CreateWithIndividualCalls(string[] args)
    {
        var builder = WebApplication.CreateBuilder(args);
        var listen = builder.Configuration["listen"] ?? "127.0.0.1:23046";
        var silos = builder.Configuration["silos"]?.Split(',') ?? [listen];
        var data = builder.Configuration["data"] ?? Path.Combine(builder.Environment.ContentRootPath, "doozer-data");
        var ip = IPEndPoint.Parse(listen).Address;
        builder.UseOrleans(silo => silo
            .ConfigureEndpoints(ip, siloPort: 18046, gatewayPort: 28046)
            .UseDoozerClustering(listen, silos, directory: null, secret: builder.Configuration["DOOZER_SECRET"])
            .AddDoozer(store => store.DataDirectory = data)
            .AddDoozerEndpoints(endpoints => endpoints.Listen = $"{ip}:8046")
            .AddDoozerGrainStorageAsDefault()
            .AddDoozerGrainStorage("PubSubStore")
            .UseDoozerReminderService());
        builder.Services.AddDoozerClient();
        builder.Services.AddHealthChecks().AddDoozerNode();
        return builder;
    }

    public static IHostApplicationBuilder AddStreamsToAClient(IHostApplicationBuilder builder, string cluster)
    {
        builder.UseOrleansClient(client => client.UseDoozerClustering(cluster).UseDoozer().AddDoozerStreams("events"));
        return builder;
    }

    public static void AddStreamHealthCheck(IHostApplicationBuilder builder)
    {
        builder.Services.AddHealthChecks().AddDoozerStreams();
    }

    public static void AddWatcher(IHostApplicationBuilder builder)
    {
        builder.Services.AddLeaderElectedService<OrderWatcher>("shop/orders");
    }

    public static async Task<DoozerEntry?> ReadAtARevisionAsync(IDoozer doozer)
    {
        var before = await doozer.SetAsync("/shop/price", "9", Revision.Clobber);
        await doozer.SetAsync("/shop/price", "12", before);
        var old = await doozer.GetAsync("/shop/price", DoozerRead.At(before));    // "9"
        return old;
    }

    public static async Task<ReadOnlyMemory<byte>> UseBacklogAsync(IDoozer doozer)
    {
        var backlog = new Backlog(doozer, "/shop/mail");
        await backlog.AddAsync("welcome"u8.ToArray());
        var item = await backlog.TakeAsync();    // waits while the queue is empty
        return item;
    }

    public static async Task<bool> CreateExpiringAsync(IDoozer doozer, string path, TimeSpan ttl)
    {
        var created = await doozer.TrySetExpiringAsync(path, "seen", Revision.Missing, ttl);
        return created is not null;    // false while the file exists
    }

    public static void AddDraining(WebApplicationBuilder builder)
    {
        var drain = $"Drain:{Environment.MachineName}";
        builder.Services.AddHealthChecks().AddCheck(
            "drain", () => builder.Configuration[drain] is null ? HealthCheckResult.Healthy() : HealthCheckResult.Unhealthy());
        builder.Services.AnnounceDoozerEndpoint("billing", options =>
        {
            options.WithdrawWhenUnhealthy = true;
            options.HealthCheckInterval = TimeSpan.FromSeconds(1);
        });
    }

    public static void AddTag(WebApplicationBuilder builder)
    {
        builder.Services.AnnounceDoozerEndpoint("search");
        if (builder.Configuration.GetValue<bool>("Canary"))
        {
            builder.Services.AnnounceDoozerEndpoint("_canary.search");
        }
    }

    public static async Task UseBarrierAsync(IDoozer doozer)
    {
        var barrier = new Orleans.Doozer.Barrier(doozer, "/shop/maintenance");    // System.Threading has one too
        await barrier.CloseAsync();
        var opened = barrier.WaitAsync();    // in any process
        await barrier.OpenAsync();
        await opened;
    }

    public static async Task UseDoubleBarrierAsync(IDoozer doozer)
    {
        var round = new DoubleBarrier(doozer, "/shop/round", count: 2);
        await using var lease = await doozer.TakeLeaseAsync(TimeSpan.FromSeconds(10));
        var entry = await round.EnterAsync(lease);    // waits for the second process
        await round.LeaveAsync(entry);
    }
}

internal sealed class OrderWatcher(IDoozer doozer, ILogger<OrderWatcher> log) : BackgroundService
{
    protected override async Task ExecuteAsync(CancellationToken stopping)
    {
        var saved = await doozer.GetAsync<long>("/shop/cursor", stopping);
        var last = saved is null ? await ReadAllAsync(stopping) : new Revision(saved.Value);
        while (!stopping.IsCancellationRequested)
        {
            try
            {
                await foreach (var change in doozer.WatchAsync("/orders/**", last.Next, stopping))
                {
                    log.LogInformation("{Kind} {Path}", change.Kind, change.Path);
                    await doozer.SetAsync("/shop/cursor", change.Revision.Value, Revision.Clobber, stopping);
                }
            }
            catch (DoozerTooLateException)    // The store no longer has changes this old, so read all files again.
            {
                last = await ReadAllAsync(stopping);
            }
        }
    }

    private async Task<Revision> ReadAllAsync(CancellationToken stopping)
    {
        var all = await doozer.FollowAsync("/orders/**", stopping).FirstAsync(stopping);
        log.LogInformation("Starting with {Count} orders", all.Files.Count);
        await doozer.SetAsync("/shop/cursor", all.Revision.Value, Revision.Clobber, stopping);
        return all.Revision;
    }
}

internal sealed class HeartbeatService(Leadership leadership) : BackgroundService
{
    protected override async Task ExecuteAsync(CancellationToken stopping)
    {
        while (!stopping.IsCancellationRequested)
        {
            // This write applies only while the instance is the leader.
            await leadership.Lock.Transaction().Set("/shop/heartbeat", $"{leadership.Lock.Token}").CommitAsync(stopping);
            await Task.Delay(TimeSpan.FromSeconds(10), stopping);
        }
    }
}

internal sealed class NightlyReport(IDoozer doozer) : IScheduledJob
{
    public Task RunAsync(ScheduledRun run, CancellationToken stopping) =>
        doozer.SetAsync("/shop/report", $"due at {run.Due:u}", Revision.Clobber, stopping);
}

public interface ITrialGrain : IGrainWithStringKey
{
    Task StartAsync(TimeSpan length);
}

public sealed class TrialGrain(ILogger<TrialGrain> log) : Grain, ITrialGrain, IRemindable
{
    public async Task StartAsync(TimeSpan length)
    {
        await this.RegisterOrUpdateReminder("meter", dueTime: TimeSpan.FromMinutes(90), period: TimeSpan.FromMinutes(90));

        // One-off work: the period only retries a missed or failed tick.
        await this.RegisterOrUpdateReminder("expire", dueTime: length, period: TimeSpan.FromMinutes(1));
    }

    public async Task ReceiveReminder(string reminderName, TickStatus status)
    {
        log.LogInformation("{Work} {Customer}", reminderName, this.GetPrimaryKeyString());    // your idempotent work
        if (reminderName == "expire")
        {
            await CancelAsync("meter");
            await CancelAsync("expire");
        }
    }

    private async Task CancelAsync(string name)
    {
        if (await this.GetReminder(name) is { } reminder)
        {
            await this.UnregisterReminder(reminder);
        }
    }
}

public interface IPageGrain : IGrainWithStringKey
{
    Task VisitAsync();
}

[GenerateSerializer]
public sealed class PageState
{
    [Id(0)]
    public int Visits { get; set; }
}

public sealed class PageGrain : Grain<PageState>, IPageGrain
{
    public Task VisitAsync()
    {
        State.Visits++;
        return WriteStateAsync();
    }
}
