using Carts;
using Orleans.Configuration;

var builder = WebApplication.CreateBuilder(args);

if (args is ["copy", .. var command])
{
    Environment.ExitCode = await Move.RunAsync(command, builder.Configuration);
    return;
}

// One build runs on both sets of providers, so that the move and the way back change only a setting.
builder.UseOrleans(silo =>
{
    if (builder.Configuration.GetValue<bool>("UseDoozer"))
    {
        silo.UseEmbeddedDoozer();
    }
    else
    {
        silo.Configure<ClusterOptions>(cluster => cluster.ClusterId = Move.OldClusterId);
        Move.AddOldProviders(silo, builder.Configuration);
    }
});

var app = builder.Build();
app.MapPost("/carts/{id}/{item}", (string id, string item, IGrainFactory grains) =>
    grains.GetGrain<ICartGrain>(id).AddAsync(item));
app.MapGet("/carts/{id}", (string id, IGrainFactory grains) => grains.GetGrain<ICartGrain>(id).DescribeAsync());
app.MapDelete("/carts/{id}", (string id, IGrainFactory grains) => grains.GetGrain<ICartGrain>(id).EmptyAsync());
app.Run();
