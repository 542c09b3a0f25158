using Carts;
using Orleans.Configuration;
using StackExchange.Redis;

var builder = WebApplication.CreateBuilder(args);
var redis = ConfigurationOptions.Parse(builder.Configuration.GetConnectionString("redis")!);
builder.UseOrleans(silo => silo
    .Configure<ClusterOptions>(cluster => cluster.ClusterId = "blue")
    .UseRedisClustering(options => options.ConfigurationOptions = redis)
    .UseRedisReminderService(options => options.ConfigurationOptions = redis)
    .AddRedisGrainStorageAsDefault(options => options.ConfigurationOptions = redis));
builder.Services.AddHealthChecks();

// The argument "copy" copies the data instead of starting the silo, and the setting UseDoozer=true starts the silo on Doozer.
if (await builder.MoveToDoozerAsync(args)) return;

var app = builder.Build();
app.MapHealthChecks("/livez", new() { Predicate = check => check.Tags.Contains("live") });
app.MapHealthChecks("/readyz", new() { Predicate = check => check.Tags.Contains("ready") });
app.MapPost("/carts/{id}/{item}", (string id, string item, IGrainFactory grains) =>
    grains.GetGrain<ICartGrain>(id).AddAsync(item));
app.MapGet("/carts/{id}", (string id, IGrainFactory grains) => grains.GetGrain<ICartGrain>(id).DescribeAsync());
app.MapDelete("/carts/{id}", (string id, IGrainFactory grains) => grains.GetGrain<ICartGrain>(id).EmptyAsync());
app.Run();
