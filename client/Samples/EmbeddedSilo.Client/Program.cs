using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orders;

var builder = Host.CreateApplicationBuilder(args);
builder.Logging.SetMinimumLevel(LogLevel.Warning);

var cluster = builder.Configuration["DOOZER_URI"] ?? "doozer:?ca=127.0.0.1";
builder.UseOrleansClient(client => client.UseDoozerClustering(cluster).UseDoozer());

using var host = builder.Build();
await host.StartAsync();
var shop = host.Services.GetRequiredService<IGrainFactory>().GetGrain<IShopGrain>(builder.Configuration["shop"] ?? "north");
Console.WriteLine($"Placed order {await shop.OrderAsync()}.");
await host.StopAsync();
