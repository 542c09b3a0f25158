using Microsoft.Playwright;

namespace Orleans.Doozer.Viewer.BrowserTests;

/// <summary>One Chromium instance for all tests. It uses the installed browser and downloads nothing.</summary>
public sealed class Browser : IAsyncLifetime
{
    // The headless shell has the same engine, but builds no window for each context.
    private static readonly string[] Candidates =
        ["/usr/bin/chromium-headless-shell", "/usr/bin/chromium", "/usr/bin/chromium-browser", "/usr/bin/google-chrome"];

    private static readonly string[] Arguments =
    [
        "--headless", "--no-sandbox", "--disable-gpu", "--disable-quic", "--no-first-run", "--disable-background-networking",
        "--disable-component-update", "--disable-sync",
    ];

    private IPlaywright? _playwright;
    private IBrowser? _browser;

    private static string? Executable { get; } = Environment.GetEnvironmentVariable("DOOZER_CHROMIUM") is { Length: > 0 } given
        ? given
        : Array.Find(Candidates, File.Exists);

    /// <summary>Skips the test where there is no browser.</summary>
    public static void Require() =>
        Skip.If(Executable is null, "there is no Chromium on this machine: install it (Debian: apt-get install chromium) or name one in DOOZER_CHROMIUM");

    public async Task InitializeAsync()
    {
        if (Executable is not null)
        {
            _playwright = await Playwright.CreateAsync();
            Assertions.SetDefaultExpectTimeout(30_000);
            _browser = await _playwright.Chromium.LaunchAsync(new() { ExecutablePath = Executable, Args = Arguments });
        }
    }

    /// <summary>Creates a browser context for another user, which shares no cookies.</summary>
    public Task<IBrowserContext> NewContextAsync(BrowserNewContextOptions? options = null) => _browser!.NewContextAsync(options);

    public async Task DisposeAsync()
    {
        if (_browser is not null)
        {
            await _browser.DisposeAsync();
        }

        _playwright?.Dispose();
    }
}

/// <summary>Runs the tests serially, because they measure time and the machine is small.</summary>
[CollectionDefinition(Name, DisableParallelization = true)]
public sealed class OneBrowser
    : ICollectionFixture<Browser>, ICollectionFixture<SharedNode>, ICollectionFixture<SharedWritableNode>,
        ICollectionFixture<SharedCluster>, ICollectionFixture<HostedCluster>
{
    public const string Name = "browser";
}
