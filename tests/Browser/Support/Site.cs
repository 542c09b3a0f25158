using System.Collections.Concurrent;
using Microsoft.Playwright;

namespace Orleans.Doozer.Viewer.BrowserTests;

/// <summary>A test's own or shared nodes (<see cref="SharedNode"/>), and its pages, which connect to the first node.</summary>
internal sealed class Site : IAsyncDisposable
{
    public const string ReadWrite = "read-write-secret";
    public const string ReadOnly = "read-only-secret";

    private readonly Browser _browser;
    private readonly Servers _servers;
    private readonly bool _ownsServers;
    private readonly ConcurrentQueue<string> _faults = new();
    private readonly List<IBrowserContext> _contexts = [];

    public Site(Browser browser, Servers servers, bool ownsServers)
    {
        _browser = browser;
        _servers = servers;
        _ownsServers = ownsServers;
    }

    public List<DoozerdProcess> Nodes => _servers.Nodes;

    public StoreClient Client => _servers.Client;

    public string Address => _servers.Address;

    /// <summary>Gets the errors that pages reported: uncaught exceptions and content security policy violations.</summary>
    public IReadOnlyCollection<string> Faults => _faults;

    /// <summary>Starts nodes; without a browser on the machine the test is skipped.</summary>
    public static async Task<Site> StartAsync(Browser browser, int nodes = 1, string? readWrite = null, string? readOnly = null, params string[] options)
    {
        Browser.Require();
        return new(browser, await Servers.StartAsync(nodes, readWrite, readOnly, options), ownsServers: true);
    }

    public string AddressOf(int node) => _servers.AddressOf(node);

    /// <summary>Opens a page as a first-time visitor. A whole URL can name another node or a proxy.</summary>
    public async Task<IPage> OpenAsync(string path, BrowserNewContextOptions? options = null)
    {
        var context = await _browser.NewContextAsync(options ?? new() { ViewportSize = new() { Width = 1280, Height = 800 } });
        _contexts.Add(context);
        return await OpenTabAsync(context, path);
    }

    /// <summary>Opens a page that shares the cookies of a context.</summary>
    public async Task<IPage> OpenTabAsync(IBrowserContext context, string path)
    {
        var page = await context.NewPageAsync();
        page.PageError += (_, error) => _faults.Enqueue(error);
        page.Console += (_, message) => Note(message);
        page.SetDefaultTimeout(30_000);
        await ServeFromDiskAsync(page);
        await page.GotoAsync(path.StartsWith('/') ? Address + path : path);
        return page;
    }

    /// <summary>Opens a page and waits until it is connected.</summary>
    public async Task<IPage> OpenLiveAsync(string path, BrowserNewContextOptions? options = null)
    {
        var page = await OpenAsync(path, options);
        await page.WaitForPhaseAsync("live");
        return page;
    }

    /// <summary>Opens a page and signs in.</summary>
    public async Task<IPage> OpenSignedInAsync(string path, string secret)
    {
        var page = await OpenAsync("/signin");
        await page.GetByTestId("secret").FillAsync(secret);
        await page.GetByTestId("secret").PressAsync("Enter");

        // WaitForURLAsync can miss a navigation that happens while it subscribes (microsoft/playwright-dotnet#3364).
        await Assertions.Expect(page).Not.ToHaveURLAsync(Address + "/signin");
        await GoLiveAsync(page, path);
        return page;
    }

    /// <summary>Navigates a page to another URL and waits until it is connected.</summary>
    public async Task GoLiveAsync(IPage page, string path)
    {
        await page.GotoAsync(Address + path);
        await page.WaitForPhaseAsync("live");
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var context in _contexts)
        {
            await context.DisposeAsync();
        }

        if (_ownsServers)
        {
            await _servers.DisposeAsync();
        }
    }

    /// <summary>
    /// Serves the page's files from DOOZER_WWWROOT, if set, instead of from doozerd, so that they can be edited without a build.
    /// </summary>
    private static async Task ServeFromDiskAsync(IPage page)
    {
        if (Environment.GetEnvironmentVariable("DOOZER_WWWROOT") is { Length: > 0 } folder)
        {
            await page.RouteAsync(
                url => new Uri(url).AbsolutePath is { } path && (path.StartsWith("/js/", StringComparison.Ordinal) || path.StartsWith("/css/", StringComparison.Ordinal)),
                route => route.FulfillAsync(new() { Path = folder + new Uri(route.Request.Url).AbsolutePath }));
        }
    }

    private void Note(IConsoleMessage message)
    {
        // The browser itself logs every rejected request; that is not an error in the page.
        if (message.Type == "error" && !message.Text.StartsWith("Failed to load resource", StringComparison.Ordinal)
            && !message.Text.Contains("WebSocket connection to", StringComparison.Ordinal))
        {
            _faults.Enqueue(message.Text);
        }
    }
}
