namespace Shop.Tests;

/// <summary>One running instance of the unchanged shop.</summary>
public sealed class TestShop : WebApplicationFactory<Program>
{
    private readonly DoozerTestStore _store;

    public TestShop(DoozerTestStore store)
    {
        _store = store;
        UseKestrel();             // a real port, which service discovery announces
        Http = CreateClient();    // starts the shop
    }

    public HttpClient Http { get; }

    protected override void ConfigureWebHost(IWebHostBuilder builder) => builder
        .UseUrls("http://127.0.0.1:0")    // a free port; UseKestrel(0) would race with the startup
        .UseSetting("cluster", _store.ConnectionString)
        .ConfigureLogging(logging => logging.ClearProviders().AddProvider(_store.LoggerProvider))
        .ConfigureServices(services => services.Configure<DoozerClientOptions>(
            client => client.RequestTimeout = TimeSpan.FromSeconds(3)));    // calls fail sooner in an outage
}
