using Orleans.Doozer;

// A storage or routing silo that keeps calling two stores. The drill "silos routed" reads its output. It is separate
// from the drills' application, because it must also compile with the packages of a release.
var builder = Host.CreateApplicationBuilder(args);
builder.Logging.AddSimpleConsole(log => log.SingleLine = true).SetMinimumLevel(LogLevel.Warning);
builder.UseOrleans(silo => silo.UseEmbeddedDoozer().Configure<DoozerOptions>(store => store.Stores.Add("prices")));
builder.Services.AddHostedService<StoreLoad>();
builder.Build().Run();

// Like a web server, this service finishes its calls before the silo stops.
internal sealed class StoreLoad(IDoozer orders, IGrainFactory grains) : BackgroundService
{
    protected override Task ExecuteAsync(CancellationToken stop) =>
        Task.WhenAll(CallAsync(orders, stop), CallAsync(grains.GetDoozer("prices"), stop));

    private static async Task CallAsync(IDoozer store, CancellationToken stop)
    {
        var path = $"/load/{Guid.NewGuid():N}";
        var revision = Revision.Missing;
        for (var round = 1; !stop.IsCancellationRequested; round++)
        {
            try
            {
                // A lost or repeated write fails the next comparison, and a lost change keeps the watch waiting.
                await using var held = await store.AcquireLockAsync(path);
                revision = await store.SetAsync(path, $"{round}", revision);
                await store.WaitAsync(path, revision).WaitAsync(TimeSpan.FromSeconds(30));
                if ((await store.GetAsync(path))?.Revision != revision)
                {
                    throw new InvalidOperationException("the read is stale");
                }
            }
            catch (Exception exception)
            {
                Console.WriteLine($"call failed: {store.Store}: {exception.GetType().Name}: {exception.Message}");
                return;
            }

            Console.WriteLine($"served {store.Store}");
            await Task.Delay(100, CancellationToken.None);
        }
    }
}
