using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Extensions.DependencyInjection;

namespace Orleans.Doozer.SystemTests.Drills;

/// <summary>The HTTP API of a silo. The route for books is also that of the released sample applications.</summary>
internal static class OrderRoutes
{
    public static void Map(WebApplication application)
    {
        var grains = application.Services.GetRequiredService<IGrainFactory>();
        application.MapHealthChecks("/health");
        application.MapPost("/orders/books", () => grains.GetGrain<IDrillShopGrain>("books").OrderAsync());
        application.MapPost("/orders/{id:long}", async (long id) =>
        {
            await grains.GetGrain<IDrillOrderGrain>(id).PlaceAsync();
            await grains.GetDoozer(NodePlan.SecondStore).SetAsync($"/prices/{id}", "9.90", Revision.Clobber);
        });
        application.MapGet("/orders/{id:long}", (long id) => grains.GetGrain<IDrillOrderGrain>(id).IsPlacedAsync());
        application.MapGet("/backup", async ([FromServices] DoozerBackup backup, HttpResponse response) =>
        {
            await backup.WriteAsync(response.Body);
        });
    }
}

internal interface IDrillShopGrain : IGrainWithStringKey
{
    /// <summary>Returns the next order number.</summary>
    Task<long> OrderAsync();
}

internal interface IDrillOrderGrain : IGrainWithIntegerKey
{
    Task PlaceAsync();

    /// <summary>Determines whether the order has its stored state and its reminder.</summary>
    Task<bool> IsPlacedAsync();
}

internal sealed class DrillShopGrain : Grain, IDrillShopGrain
{
    public Task<long> OrderAsync() =>
        new Counter(ServiceProvider.GetRequiredService<IDoozer>(), $"/orders/{this.GetPrimaryKeyString()}").AddAsync(1);
}

internal sealed class DrillOrderGrain : Grain<DrillAmount>, IDrillOrderGrain, IRemindable
{
    public async Task PlaceAsync()
    {
        await this.RegisterOrUpdateReminder("invoice", TimeSpan.FromDays(1), TimeSpan.FromDays(1));
        State.Value = 1;
        await WriteStateAsync();
    }

    public async Task<bool> IsPlacedAsync()
    {
        await ReadStateAsync();
        return State.Value == 1 && await this.GetReminder("invoice") is not null;
    }

    public Task ReceiveReminder(string reminderName, TickStatus status) => Task.CompletedTask;
}
