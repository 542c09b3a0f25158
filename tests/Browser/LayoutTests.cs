using Microsoft.Playwright;

namespace Orleans.Doozer.Viewer.BrowserTests;

/// <summary>Nothing that tells two rows apart is truncated or hidden.</summary>
[Collection(OneBrowser.Name)]
public sealed class LayoutTests(Browser browser, SharedCluster cluster)
{
    private const string FindTruncated = """
        selector => [...document.querySelectorAll(selector)]
            .filter((each) => each.clientWidth === 0 || each.scrollWidth > each.clientWidth + 1
                || each.scrollHeight > each.clientHeight + 1 || each.getBoundingClientRect().right > innerWidth)
            .map((each) => each.textContent)
        """;

    [SkippableTheory]
    [InlineData(1280)]
    [InlineData(390)]
    public async Task Pages_AtDesktopAndPhoneWidth_ShowWhatDistinguishesTheirRows(int width)
    {
        await using var site = await cluster.VisitAsync(browser);
        await site.Client.SetAsync("/lock/layout-nightly-report/0000000000000001", "2026-12-17T21:00:00Z web-1 ./report.sh");
        await site.Client.SetAsync("/lock/layout-nightly-report/0000000000000002", "2026-12-17T21:00:01Z web-2 ./report.sh");
        await site.Client.SetAsync(
            "/job/layout/state", """{"plan":{"cron":"0 2 * * *","zone":"UTC"},"next":"2020-01-01T02:00:00Z"}""");
        var stream = await site.AddFailedBatchAsync(
            "layout", 1, $"orders-of-the-northern-warehouse {Guid.Empty:N}{Guid.Empty:N}", $"Shop.Billing.{new string('X', 90)}");
        await site.Client.SetAsync("/service/layout/1", "https://shop-1.internal.example.com:8443/", "shop@web-1");
        await site.Client.SetAsync("/layout/config/shop/ConnectionTimeout", "00:00:30", "deploy@build-agent-12");
        var page = await site.OpenLiveAsync(
            "/cluster", new() { ViewportSize = new() { Width = width, Height = 900 }, TimezoneId = "Asia/Kolkata" });
        (string Name, string Path, string Cells)[] views =
        [
            ("overview", "/", "[data-testid=first-changes] td, [data-testid=first-nodes] td:first-child"),
            ("cluster", "/cluster", ".node h2, .node-where"),
            ("paxos", "/paxos", ".slots tbody th"),
            ("locks", "/locks", ".lock h2, .place-owner"),
            ("jobs", "/jobs?job=layout", ".job-name, .job-note"),
            ("streams", "/streams", ".stream-name, .stream-text, .stream-bar p"),
            ("stream", stream, ".stream-name, .batch h2, .batch-details p, .batch-details > div > pre"),
            ("services", "/services", ".instances td"),
            ("events", "/events?filter=/layout/**", ".event-path, .event-stamp"),
            ("space", "/space", ".space td"),
        ];

        var unnamed = page.Locator(".slots tbody th").Filter(new() { HasNotText = "127.0.0.1" });
        foreach (var (name, path, cells) in views)
        {
            await site.GoLiveAsync(page, path);
            await Assertions.Expect(page.Locator(cells).First).ToBeVisibleAsync();
            await Assertions.Expect(page.Locator("main")).Not.ToContainTextAsync("Loading");
            await Assertions.Expect(unnamed).ToHaveCountAsync(0);
            await page.SaveScreenshotAsync($"layout-{name}-{width}");
            Assert.Empty(await page.EvaluateAsync<string[]>(FindTruncated, cells));
        }

        var hasLabels = await page.EvaluateAsync<bool>("""
            () => document.querySelector('.space thead').clientWidth > 1
                || getComputedStyle(document.querySelector('.space td:nth-child(3)'), '::before').content.includes('Files')
            """);
        Assert.True(hasLabels, "the numbers of the Space page have no labels");
        await site.GoLiveAsync(page, "/events?filter=/layout/**");
        await Assertions.Expect(page.Locator(".event-stamp").First).ToContainTextAsync("UTC+5:30 deploy@build-agent-12");
        Assert.Empty(site.Faults);
    }
}
