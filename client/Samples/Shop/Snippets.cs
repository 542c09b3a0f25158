using System.Text;
using Orleans.Doozer;

namespace Shop;

/// <summary>Code samples of the manual that the shop does not use, kept here so that they compile.</summary>
internal static class Snippets
{
    /// <summary>The example in the client package's README.</summary>
    public static async Task GreetAsync()
    {
        await using var doozer = DoozerClient.Connect("doozer:?ca=127.0.0.1:8046");
        await doozer.SetAsync("/app/greeting", "hello", Revision.Clobber);    // unconditional write
        Console.WriteLine((await doozer.GetAsync("/app/greeting"))?.Text);    // linearizable read
    }

    /// <summary>The tutorial's program.</summary>
    public static void RunTutorial(string[] args)
    {
        var builder = WebApplication.CreateBuilder(args);
        var cluster = "doozer:?ca=127.0.0.1:8046";
        builder.Configuration.AddDoozer(cluster, "/config/shop");                 // settings from the cluster
        builder.Services.AddDoozerClient(cluster);                                // registers IDoozer
        builder.Services.AddScheduledJob<Report>("shop/report", "0 2 * * *");     // daily at 02:00 UTC, on one instance

        var app = builder.Build();
        app.MapGet("/", (IConfiguration config) => $"{config["Greeting"]}! The discount is {config["Prices:Discount"]}%.\n");
        app.Run();
    }

    /// <summary>Shows the basic file operations.</summary>
    public static async Task UseFilesAsync(IDoozer doozer)
    {
        await doozer.CreateAsync("/shop/notes/today", "open");                  // throws if the file exists
        var note = await doozer.GetAsync("/shop/notes/today");                  // null if it does not exist
        var names = await doozer.ListAsync("/shop/notes");                      // the names in one directory
        await foreach (var file in doozer.WalkAsync("/shop/notes/**"))          // all matching files, at one revision
        {
            await doozer.DeleteAsync(file.Path, file.Revision);                 // or Revision.Clobber, for any revision
        }
    }

    /// <summary>Shows every kind of lock.</summary>
    public static async Task LockAsync(IDoozer doozer, string address)
    {
        // Null if the lock is held. TimeSpan.Zero does not wait.
        await using var import = await doozer.TryAcquireLockAsync("shop/import", TimeSpan.Zero);

        // A reader lock. A writer calls AcquireLockAsync("shop/prices").
        await using var prices = await doozer.AcquireLockAsync(LockTarget.Shared("shop/prices"));

        // At most five holders. A semaphore is independent of a lock with the same name.
        await using var printer = await doozer.AcquireLockAsync(LockTarget.Semaphore("shop/printer", 5));

        // Completes when this process is the leader, and publishes its address.
        await using var leading = await doozer.CampaignAsync("shop/scheduler", Encoding.UTF8.GetBytes(address));

        // All locks or null. Dispose each one.
        var accounts = await doozer.TryAcquireLocksAsync(["shop/account-1", "shop/account-2"], TimeSpan.FromSeconds(5));

        // An ephemeral file, deleted when its lease expires.
        await using var lease = await doozer.TakeLeaseAsync(TimeSpan.FromSeconds(10));
        await doozer.Transaction().Set("/shop/present/me", address, lease.Id).CommitAsync();

        foreach (var account in accounts ?? [])
        {
            await account.DisposeAsync();
        }
    }

    /// <summary>Schedules a method as a job, with every option set.</summary>
    public static void AddJob(WebApplicationBuilder builder)
    {
        builder.Services.AddScheduledJob("shop/prices", "*/5 8-18 * * MON-FRI", ReadPricesAsync, job =>
        {
            job.TimeZone = "Europe/Berlin";                     // default: UTC
            job.StartWithin = TimeSpan.FromMinutes(5);          // skip a run that would start later
            job.TimeLimit = TimeSpan.FromMinutes(2);            // cancel and fail a longer run
            job.MaxRetries = 3;                                 // after 30 s, 1 min and 2 min
        });
    }

    /// <summary>Keeps the last valid options after an invalid change.</summary>
    public static void KeepValidOptions(WebApplicationBuilder builder)
    {
        builder.Services.AddOptions<ShopOptions>().BindConfiguration("Shop").ValidateDataAnnotations().KeepLastValid();
    }

    /// <summary>Gives each environment its own settings.</summary>
    public static void LayerSettings(WebApplicationBuilder builder, string cluster, string name)
    {
        builder.Configuration.AddDoozer(cluster, "/config/shop");
        builder.Configuration.AddDoozer(cluster, $"/config/{name}");
    }

    /// <summary>Announces the instance only while it is healthy.</summary>
    public static void AnnounceWhileHealthy(WebApplicationBuilder builder)
    {
        builder.Services.AnnounceDoozerEndpoint("shop", options => options.WithdrawWhenUnhealthy = true);
    }

    private static Task ReadPricesAsync(ScheduledRun run, CancellationToken stopping) =>
        Task.Delay(TimeSpan.FromSeconds(1), stopping);

    public sealed class ShopOptions
    {
        public decimal Price { get; set; }
    }
}

internal sealed class Report(IDoozer doozer) : IScheduledJob
{
    public async Task RunAsync(ScheduledRun run, CancellationToken stopping)
    {
        // Revision.Clobber overwrites a file, whatever its current revision is.
        await doozer.SetAsync("/shop/report/process", $"{Environment.ProcessId}", Revision.Clobber, stopping);
        await Task.Delay(run.Attempt == 1 ? Timeout.Infinite : 0, stopping);    // The first attempt hangs.
        await doozer.SetAsync("/shop/report/result", $"written in attempt {run.Attempt}", Revision.Clobber, stopping);
    }
}
