using System.Collections.Concurrent;
using Microsoft.Playwright;

namespace Orleans.Doozer.Viewer.BrowserTests;

/// <summary>One user with one tab, at a web UI that no <see cref="Site"/> has started.</summary>
internal sealed class Visitor : IAsyncDisposable
{
    private readonly ConcurrentQueue<string> _faults = new();
    private readonly Uri _address;

    private Visitor(IPage page, Uri address)
    {
        Page = page;
        _address = address;
        page.PageError += (_, error) => _faults.Enqueue(error);
    }

    public IPage Page { get; }

    /// <summary>Gets the page's uncaught exceptions.</summary>
    public IReadOnlyCollection<string> Faults => _faults;

    public static async Task<Visitor> CreateAsync(Browser browser, Uri address, BrowserNewContextOptions? options = null)
    {
        var context = await browser.NewContextAsync(options ?? new() { ViewportSize = new() { Width = 1280, Height = 800 } });
        return new(await context.NewPageAsync(), address);
    }

    public async Task SignInAsync(string secret)
    {
        await Page.GotoAsync($"{_address}signin");
        await Page.GetByTestId("secret").FillAsync(secret);
        await Page.GetByTestId("secret").PressAsync("Enter");
        await Assertions.Expect(Page).Not.ToHaveURLAsync($"{_address}signin");
        await Page.WaitForPhaseAsync("live");
    }

    /// <summary>Loads a page, and waits until it is connected.</summary>
    public async Task<IPage> OpenAsync(string path)
    {
        await Page.GotoAsync(new Uri(_address, path).AbsoluteUri);
        await Page.WaitForPhaseAsync("live");
        return Page;
    }

    /// <summary>Follows a link of the header, which keeps the page's state.</summary>
    public Task SwitchToAsync(string view) =>
        Page.GetByRole(AriaRole.Navigation).GetByRole(AriaRole.Link, new() { Name = view, Exact = true }).ClickAsync();

    public ILocatorAssertions Expect(string testId) => Assertions.Expect(Page.GetByTestId(testId));

    public ValueTask DisposeAsync() => Page.Context.DisposeAsync();
}
