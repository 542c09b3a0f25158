using System.Net;
using Orleans.Doozer;

// One of three silos: dotnet run -- --silo 1, dotnet run -- --silo 2, dotnet run -- --silo 3
var builder = WebApplication.CreateBuilder(args);
var number = builder.Configuration.GetValue<int>("silo");
var basePort = builder.Configuration.GetValue("base-port", 7000);
var port = basePort + number;
string[] silos = [$"127.0.0.1:{basePort + 101}", $"127.0.0.1:{basePort + 102}", $"127.0.0.1:{basePort + 103}"];
builder.Host.UseOrleans(silo => silo
    .ConfigureEndpoints(IPAddress.Loopback, siloPort: port, gatewayPort: port + 50)
    .UseDoozerClustering(listen: silos[number - 1], silos, directory: null)     // membership without a database
    .AddDoozer(store => store.DataDirectory = $"data/{number}")                 // the store
    .AddDoozerEndpoints(endpoints =>
    {
        endpoints.Listen = $"127.0.0.1:{port + 300}";                           // for the doozer CLI
        endpoints.Web = $"127.0.0.1:{port + 400}";                              // the web UI
    }));
builder.Services.AddDoozerClient();                                             // registers IDoozer
builder.Services.AddHealthChecks().AddDoozerNode();

if (builder.Configuration.GetValue<bool>("memory"))
{
    builder.Services.PostConfigure<DoozerOptions>(store => (store.DataDirectory, store.InMemory) = (null, true));
}

var app = builder.Build();
app.MapHealthChecks("/health");
app.MapPost("/orders/{shop}", (string shop, IGrainFactory grains) => grains.GetGrain<IShopGrain>(shop).OrderAsync());

app.Run($"http://127.0.0.1:{port + 200}");

internal interface IShopGrain : IGrainWithStringKey
{
    Task<long> OrderAsync();
}

internal sealed class ShopGrain(IDoozer doozer) : Grain, IShopGrain
{
    public Task<long> OrderAsync() => new Counter(doozer, $"/orders/{this.GetPrimaryKeyString()}").AddAsync(1);
}
