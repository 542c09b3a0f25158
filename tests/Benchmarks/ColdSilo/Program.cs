// Prints "ready" when the cluster is complete, and answers each line with the rate of this silo's state writes.
using System.Diagnostics;
using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Doozer.Benchmarks.Providers;

const int Callers = 21;
const int Grains = 300;

var builder = WebApplication.CreateBuilder(new WebApplicationOptions { Args = args, ContentRootPath = AppContext.BaseDirectory });
var redis = builder.Configuration["redis"];
var port = builder.Configuration.GetValue<int>("port");
var duration = TimeSpan.FromSeconds(builder.Configuration.GetValue<double>("seconds"));
builder.Logging.ClearProviders();
builder.UseOrleans(silo =>
{
    if (redis is null)
    {
        silo.UseEmbeddedDoozer();
    }
    else
    {
        silo.ConfigureEndpoints(IPAddress.Loopback, port, gatewayPort: 0)
            .UseRedisProviders(redis, builder.Configuration.GetValue<bool>("replicated"));
    }
});

var app = builder.Build();
await app.StartAsync();
await SiloReadiness.WaitAsync(app.Services, isEmbedded: redis is null, app.Lifetime.ApplicationStopping);
var grains = app.Services.GetRequiredService<IGrainFactory>();
Console.WriteLine("ready");
while (await Console.In.ReadLineAsync() is not null)
{
    var writes = 0L;
    var clock = Stopwatch.StartNew();
    await Task.WhenAll(Enumerable.Range(0, Callers).Select(async _ =>
    {
        while (clock.Elapsed < duration)
        {
            // The port gives each silo its own range of grains.
            var grain = (port * Grains) + (Interlocked.Increment(ref writes) % Grains);
            await grains.GetGrain<IStateGrain>(grain).WriteAsync();
        }
    }));
    Console.WriteLine(writes / clock.Elapsed.TotalSeconds);
}
