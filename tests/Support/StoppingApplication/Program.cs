using System.Threading.Channels;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans.Doozer;
using Orleans.Doozer.StoppingApplication;

var builder = Host.CreateApplicationBuilder(args);
var settings = builder.Configuration.Get<Settings>()!;
builder.Logging.SetMinimumLevel(LogLevel.Warning).AddSimpleConsole(console =>
{
    console.SingleLine = true;
    console.TimestampFormat = "HH:mm:ss.f ";
});
builder.Services.AddSingleton(settings).AddSingleton(Channel.CreateUnbounded<int>());
builder.Services.Configure<HostOptions>(host => host.ShutdownTimeout = settings.Timeout);
var services = settings.Services.Split(' ');
foreach (var service in services)
{
    Register(service);
}

using var host = builder.Build();
await host.StartAsync();
if (services.Contains("silo"))
{
    var grains = host.Services.GetRequiredService<IGrainFactory>();
    await Task.WhenAll(Enumerable.Range(0, settings.Grains)
        .Select(number => grains.GetGrain<ICounterGrain>($"{settings.Name}-{number}").AddAsync()));
}

if (services.Contains("job"))
{
    await BillingJob.StartAsync(host.Services.GetRequiredService<IDoozer>());
}

var stopping = host.Services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping;
stopping.Register(() => Events.Print("stopping"));
Events.Print("started");
if (settings.Delay > TimeSpan.Zero)
{
    await Task.Delay(Timeout.Infinite, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    await Task.Delay(settings.Delay);
}

await host.WaitForShutdownAsync();

void Register(string service)
{
    _ = service switch
    {
        "silo" => builder.UseOrleans(silo => silo.UseEmbeddedDoozer()).Services,
        "orleans-client" => builder.UseOrleansClient(client => client.UseDoozerClustering(settings.Uri).UseDoozer()).Services,
        "plain-client" => builder.Services.AddDoozerClient(settings.Uri),
        "announcement" => builder.Services.AnnounceDoozerEndpoint("shop", new Uri("http://shop.invalid")),
        "job" => builder.Services.AddScheduledJob<BillingJob>(BillingJob.Name, "0 3 1 1 *"),
        "sender" => builder.Services.AddLeaderElectedService<Sender>("sender"),
        "collector" => builder.Services.AddHostedService<Collector>(),
        _ => throw new ArgumentException($"unknown service '{service}'", nameof(service)),
    };
}
