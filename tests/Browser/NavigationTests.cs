using Microsoft.Playwright;

namespace Orleans.Doozer.Viewer.BrowserTests;

[Collection(OneBrowser.Name)]
public sealed class NavigationTests(Browser browser, NavigationTests.NamedNode node) : IClassFixture<NavigationTests.NamedNode>
{
    private const string ClusterName = "warehouse-production-eu1";

    [SkippableTheory]
    [InlineData(390)]
    [InlineData(1024)]
    [InlineData(1280)]
    public async Task Header_LongClusterName_ShowsItWholeAndReachesEveryPage(int width)
    {
        await using var site = await node.VisitAsync(browser);
        var page = await site.OpenSignedInAsync("/tokens", Site.ReadWrite);
        await page.SetViewportSizeAsync(width, 800);
        await site.GoLiveAsync(page, "/tokens");
        var name = page.Locator(".cluster-name");
        var links = page.GetByRole(AriaRole.Navigation, new() { Name = "Pages" }).GetByRole(AriaRole.Link);

        await Assertions.Expect(name).ToHaveTextAsync(ClusterName);
        await Assertions.Expect(name).ToBeInViewportAsync(new() { Ratio = 1 });
        Assert.True(await name.EvaluateAsync<bool>("name => name.scrollWidth <= name.clientWidth"), "the name is truncated");
        Assert.Equal(width, await page.EvaluateAsync<int>("() => document.documentElement.scrollWidth"));
        await Assertions.Expect(links.Last).ToBeInViewportAsync(new() { Ratio = 0.9f });
        Assert.Equal(width < 1024, await page.Locator(".nav").EvaluateAsync<bool>("row => row.scrollWidth > row.clientWidth"));
        await page.SaveScreenshotAsync($"navigation-{width}");

        await Assertions.Expect(links).ToHaveCountAsync(12);
        foreach (var link in await links.AllAsync())
        {
            var title = await link.InnerTextAsync();
            await link.ClickAsync();
            await Assertions.Expect(link).ToHaveAttributeAsync("aria-current", "page");
            await Assertions.Expect(page).ToHaveURLAsync($"{site.Address}/{(title == "Overview" ? "" : title.ToLowerInvariant())}");
        }

        Assert.Empty(site.Faults);
    }

    /// <summary>A node with a long name and two stores, so that the header has all its controls.</summary>
    public sealed class NamedNode : SharedNode
    {
        protected override string? ReadWrite => Site.ReadWrite;

        protected override string[] Options => ["-c", ClusterName, "--stores", "default,prices"];
    }
}
