using System.Net;
using Orleans.Configuration;
using Orleans.Doozer;

// One of three silos with two stores. Its ports are the silo, gateway, register, client, web UI and HTTP ports.
var builder = WebApplication.CreateBuilder(args);
builder.Logging.AddFilter("Microsoft", LogLevel.Warning);
var settings = builder.Configuration;
var ports = settings["ports"]!.Split(',').Select(int.Parse).ToArray();
builder.Host.UseOrleans(silo =>
{
    silo.ConfigureEndpoints(IPAddress.Loopback, ports[0], ports[1])
        .Configure<ClusterOptions>(ids => (ids.ClusterId, ids.ServiceId) = ("local", "orders"));
    if (settings["table"] is { } table)
    {
        silo.UseDoozerMembership(table);
    }
    else
    {
        silo.UseDoozerClustering($"127.0.0.1:{ports[2]}", settings["silos"]!.Split(','), settings["register"]);
    }

    silo.AddDoozer(store =>
        {
            store.DataDirectory = settings["data"];
            store.Stores.Add("prices");
            store.FirstVoters = 3;
        })
        .AddDoozerEndpoints(endpoints =>
        {
            endpoints.Listen = $"127.0.0.1:{ports[3]}";
            endpoints.Web = $"127.0.0.1:{ports[4]}";
        })
        .AddDoozerGrainStorageAsDefault()
        .UseDoozerReminderService();
});
builder.Services.AddDoozerClient();
builder.Services.AddHealthChecks().AddDoozerNode();

var app = builder.Build();
var prices = app.Services.GetRequiredService<IGrainFactory>().GetDoozer("prices");
app.MapHealthChecks("/health");
app.MapPost("/orders/{id}", async (long id, IGrainFactory grains) =>
{
    await grains.GetGrain<IOrderGrain>(id).PlaceAsync();
    await prices.SetAsync($"/prices/{id}", "9.90", Revision.Clobber);
});
app.MapGet("/orders/{id}", (long id, IGrainFactory grains) => grains.GetGrain<IOrderGrain>(id).IsPlacedAsync());
app.MapGet("/backup", async (DoozerBackup backup, HttpResponse response) => { await backup.WriteAsync(response.Body); });
app.Run($"http://127.0.0.1:{ports[5]}");

public interface IOrderGrain : IGrainWithIntegerKey
{
    Task PlaceAsync();

    Task<bool> IsPlacedAsync();
}

[GenerateSerializer]
public sealed class Order
{
    [Id(0)]
    public bool IsPlaced { get; set; }
}

public sealed class OrderGrain([PersistentState("order")] IPersistentState<Order> order) : Grain, IOrderGrain, IRemindable
{
    public async Task PlaceAsync()
    {
        await this.RegisterOrUpdateReminder("invoice", TimeSpan.FromDays(1), TimeSpan.FromDays(1));
        order.State.IsPlaced = true;
        await order.WriteStateAsync();
    }

    public async Task<bool> IsPlacedAsync()
    {
        await order.ReadStateAsync();
        return order.State.IsPlaced && await this.GetReminder("invoice") is not null;
    }

    public Task ReceiveReminder(string reminderName, TickStatus status) => Task.CompletedTask;
}
