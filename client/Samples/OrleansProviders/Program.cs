using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Newspaper;

// Runs three silos. The first time, name a reader: dotnet run -- ann. Stop with Ctrl-C and restart without a name: ann still
// receives each issue, and the count continues.
var cluster = Environment.GetEnvironmentVariable("ConnectionStrings__coordination") ?? "doozer:?ca=127.0.0.1:8046";
var silos = Enumerable.Range(1, 3).Select(Build).ToList();
await Task.WhenAll(silos.Select(silo => silo.StartAsync()));

var grains = silos[0].Services.GetRequiredService<IGrainFactory>();
foreach (var reader in args)
{
    await grains.GetGrain<IReader>(reader).SubscribeAsync("gazette");
    await grains.GetGrain<IPress>("gazette").PrintEveryAsync(TimeSpan.FromSeconds(5));
}

await silos[0].WaitForShutdownAsync();
await Task.WhenAll(silos.Skip(1).Select(silo => silo.StopAsync()));

IHost Build(int number)
{
    var builder = Host.CreateApplicationBuilder();
    builder.Logging
        .AddFilter("", LogLevel.Error)
        .AddFilter("Orleans.Doozer", LogLevel.Warning)
        .AddFilter("Newspaper", LogLevel.Information);
    builder.UseOrleans(silo => silo
        .UseDoozer(cluster)                             // membership, reminders and stream subscriptions
        .AddDoozerGrainStorage("readers", cluster));    // small grain state

    builder.UseOrleans(silo => silo
        .ConfigureEndpoints(IPAddress.Loopback, siloPort: 7300 + number, gatewayPort: 7350 + number)
        .AddMemoryStreams("news")
        .Configure<ReminderOptions>(reminders => reminders.MinimumReminderPeriod = TimeSpan.FromSeconds(1)));
    return builder.Build();
}
