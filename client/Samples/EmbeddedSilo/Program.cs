using Orders;
using Orleans.Doozer;
using Orleans.Doozer.Grains;

var builder = WebApplication.CreateBuilder(args);
builder.UseOrleans(silo => silo.UseEmbeddedDoozer().AddDoozerStreams("events"));

builder.Services.AddHealthChecks().AddDoozerViews();
builder.UseOrleans(silo => silo
    .AddStateView<OrderGrain, Order, OrderRow>(
        (id, order) => new(id.GetGuidKey(), order.Customer, order.Status, order.Placed), key: row => row.Customer)
    .AddUniqueKey<AccountGrain, Account>("email", account => account.Email?.ToLowerInvariant()));

var app = builder.Build();
app.MapHealthChecks("/livez", new() { Predicate = check => check.Tags.Contains("live") });
app.MapHealthChecks("/readyz", new() { Predicate = check => check.Tags.Contains("ready") });
app.MapPost("/orders/{shop}", (string shop, IGrainFactory grains) => grains.GetGrain<IShopGrain>(shop).OrderAsync());
app.MapGet("/orders/{shop}", (string shop, IGrainFactory grains) => grains.GetGrain<IShopGrain>(shop).CountAsync());

// The request completes when the review and its event are durable. The rating follows, even if this silo crashes.
app.MapPost("/reviews/{shop}", (string shop, IGrainFactory grains, int stars = 5) =>
    grains.GetGrain<IReviewGrain>(Guid.NewGuid()).SubmitAsync(shop, stars));
app.MapGet("/reviews/{shop}", (string shop, IGrainFactory grains) => grains.GetGrain<IRatingGrain>(shop).TotalAsync());

app.MapPost("/customers/{customer}/orders", (string customer, IGrainFactory grains) =>
    grains.GetGrain<IOrderGrain>(Guid.NewGuid()).PlaceAsync(customer));
app.MapPut("/payments/{order}", (Guid order, IGrainFactory grains) => grains.GetGrain<IOrderGrain>(order).PayAsync());

// The answer includes the order that was just placed, on whichever silo.
app.MapGet("/customers/{customer}/orders", async (string customer, StateView<OrderRow> orders) =>
    (await orders.FindAsync(customer)).Where(row => row.Status == OrderStatus.Open));

app.MapGet("/admin/orders", async (StateView<OrderRow> orders, OrderStatus status = OrderStatus.Open, int page = 0) =>
{
    var rows = await orders.QueryAsync(row => row.Status == status);
    return new { Total = rows.Count, Page = rows.OrderByDescending(row => row.Placed).Skip(page * 20).Take(20) };
});

app.MapPut("/customers/{customer}", async (string customer, string email, IGrainFactory grains) =>
    await grains.GetGrain<IAccountGrain>(customer).SignUpAsync(email) ? Results.Ok() : Results.Conflict("The address is taken."));

// The directory as a grain: list it, then follow its changes from the revision of the list.
app.MapGet("/orders", async (IGrainFactory grains) =>
{
    var orders = grains.GetGrain<IDirectoryGrain>("/orders");
    var page = await orders.List();
    return page.Status.Error is DoozerErrorCode.None or DoozerErrorCode.NoEntry
        ? Results.Ok(new { Shops = page.Names, Next = page.Status.Revision.Next.Value })
        : Results.Problem(page.Status.Detail);
});

app.MapGet("/orders/from/{revision}", async (long revision, IGrainFactory grains, HttpContext http) =>
{
    // The host waits for open requests before it stops the silo.
    using var stop = CancellationTokenSource.CreateLinkedTokenSource(http.RequestAborted, app.Lifetime.ApplicationStopping);

    try
    {
        await new DirectorySubscriber(grains, "/orders", new Revision(revision)).RunAsync(
            changes => http.Response.WriteAsync(
                string.Concat(changes.Select(change => $"{change.Path} {change.Text}\n")), stop.Token),
            stop.Token);
    }
    catch (OperationCanceledException) when (stop.IsCancellationRequested)
    {
        // The response is complete, and the client can continue on another silo.
    }
});

app.Run();
