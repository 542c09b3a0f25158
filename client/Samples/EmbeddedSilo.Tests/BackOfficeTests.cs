using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Doozer;
using Orleans.Doozer.TestingHost;

namespace Orders.Tests;

public sealed class BackOfficeTests
{
    [Fact]
    public async Task Routes_AfterOrdersAndSignUps_ListTheOrdersAndRefuseATakenAddress()
    {
        await using var orders = new TestOrders();
        using var http = orders.CreateClient();
        var paid = await PlaceAsync("ann");
        var open = await PlaceAsync("ann");
        var newest = await PlaceAsync("bob");

        Assert.Equal(HttpStatusCode.OK, await PutAsync($"/payments/{paid}"));
        Assert.Equal(HttpStatusCode.OK, await PutAsync("/customers/ann?email=ann@example.com"));
        Assert.Equal(HttpStatusCode.Conflict, await PutAsync("/customers/bob?email=Ann@example.com"));

        Assert.Equal([open], (await http.GetFromJsonAsync<OrderRow[]>("/customers/ann/orders"))!.Select(row => row.Id));
        var admin = (await http.GetFromJsonAsync<AdminList>("/admin/orders"))!;
        Assert.Equal(2, admin.Total);
        Assert.Equal([newest, open], admin.Page.Select(row => row.Id));

        async Task<Guid> PlaceAsync(string customer)
        {
            using var response = await http.PostAsync($"/customers/{customer}/orders", null);
            return await response.Content.ReadFromJsonAsync<Guid>();
        }

        async Task<HttpStatusCode> PutAsync(string route)
        {
            using var response = await http.PutAsync(route, null);
            return response.StatusCode;
        }
    }

    [Fact]
    public async Task Order_UnpaidAfter30Minutes_IsCanceled()
    {
        await using var cluster = await DoozerTestCluster.StartAsync(nodes: 1, options =>
        {
            options.ConfigureSilo = silo => silo
                .AddDoozerGrainStorageAsDefault().AddDoozerGrainStorage("PubSubStore").AddDoozerStreams("events")
                .AddStateView<OrderGrain, Order, OrderRow>(
                    (id, order) => new(id.GetGuidKey(), order.Customer, order.Status, order.Placed));
            options.StartTimeout = TimeSpan.FromMinutes(2);
        });
        var view = cluster.Node(0).Services.GetRequiredService<StateView<OrderRow>>();
        var paid = cluster.ClusterClient.GetGrain<IOrderGrain>(Guid.NewGuid());
        await paid.PlaceAsync("ann");
        await paid.PayAsync();
        await cluster.ClusterClient.GetGrain<IOrderGrain>(Guid.NewGuid()).PlaceAsync("bob");

        await cluster.DefaultStore.AdvanceTimeAsync(TimeSpan.FromMinutes(30));
        await cluster.DefaultStore.WaitForStreamsAsync();

        var rows = await view.QueryAsync();
        Assert.Equal([OrderStatus.Paid, OrderStatus.Canceled], rows.OrderBy(row => row.Customer).Select(row => row.Status));
    }

    [Fact]
    public async Task Session_IsUsed_ExpiresOnly20MinutesAfterItsLastUse()
    {
        await using var cluster = await DoozerTestCluster.StartAsync(nodes: 1, options =>
        {
            options.ConfigureSilo = silo => silo
                .AddDoozerGrainStorageAsDefault().AddDoozerGrainStorage("PubSubStore").AddDoozerStreams("events");
            options.StartTimeout = TimeSpan.FromMinutes(2);
        });
        var session = cluster.ClusterClient.GetGrain<ISessionGrain>(Guid.NewGuid());
        await session.StartAsync("ann");

        Assert.Equal("ann", await UseAfterAsync(minutes: 15));
        Assert.Equal("ann", await UseAfterAsync(minutes: 15));
        Assert.Null(await UseAfterAsync(minutes: 21));

        async Task<string?> UseAfterAsync(int minutes)
        {
            await cluster.DefaultStore.AdvanceTimeAsync(TimeSpan.FromMinutes(minutes));
            await cluster.DefaultStore.WaitForStreamsAsync();
            return await session.UseAsync();
        }
    }

    private sealed record AdminList(int Total, OrderRow[] Page);
}
