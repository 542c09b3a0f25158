using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Doozer;

namespace Orders.Tests;

public sealed class ApplicationTests
{
    [Fact]
    public async Task OpenRequest_ApplicationStops_Completes()
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(2));
        await using var orders = new TestOrders();
        using var http = orders.CreateClient();
        await orders.Services.GetRequiredService<IDoozer>().SetAsync("/orders/north", "1", Revision.Missing);
        Assert.Single(orders.Data.GetFiles("journal.db", SearchOption.AllDirectories));
        using var changes = new StreamReader(await http.GetStreamAsync("/orders/from/1", timeout.Token));
        Assert.Equal("/orders/north 1", await changes.ReadLineAsync(timeout.Token));

        orders.Services.GetRequiredService<IHostApplicationLifetime>().StopApplication();

        Assert.Empty(await changes.ReadToEndAsync(timeout.Token));
    }

    [Fact]
    public async Task Hosts_StartedTogether_HaveSeparateStores()
    {
        await using var orders = new TestOrders();
        await using var variant = orders.WithWebHostBuilder(_ => { });
        var hosts = await Task.WhenAll(Task.Run(() => orders.Services), Task.Run(() => variant.Services));

        await hosts[0].GetRequiredService<IDoozer>().SetAsync("/orders/north", "1", Revision.Missing);

        Assert.Null(await hosts[1].GetRequiredService<IDoozer>().GetAsync("/orders/north"));
    }
}
