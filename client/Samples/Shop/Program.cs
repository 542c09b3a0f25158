using Shop;

var builder = WebApplication.CreateBuilder(args);
var cluster = builder.Configuration["cluster"] ?? "doozer:?ca=127.0.0.1:8046";

builder.Configuration.AddDoozer(cluster, "/config/shop");                       // live configuration
builder.Services.AddDoozerClient(cluster);                                      // registers IDoozer
builder.Services.AddScheduledJob<NightlyReport>("shop/report", "0 2 * * *");    // at least once, on one instance
builder.Services.AddLeaderElectedService<StockWatch>("shop/stock");             // runs on one instance at a time
builder.Services.AnnounceDoozerEndpoint("shop");                                // registers this instance
builder.Services.AddServiceDiscovery().AddDoozerEndpoints();                    // resolves http://shop
builder.Services.AddHealthChecks().AddDoozer().AddDoozerJobs();

builder.Services.ConfigureHttpClientDefaults(client => client.AddServiceDiscovery());
var shop = builder.Build();
shop.MapHealthChecks("/health");
shop.MapGet("/price", (IConfiguration settings) => settings["Price"] ?? "not set");
shop.MapGet("/price/elsewhere", (HttpClient client) => client.GetStringAsync("http://shop/price"));
shop.MapPost("/import", Import.RunAsync);
shop.MapPost("/sell/{item}", Stock.SellAsync);
shop.MapPost("/rename/{item}/{name}", Stock.RenameAsync);
await shop.RunAsync();
