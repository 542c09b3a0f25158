using Microsoft.Playwright;

namespace Orleans.Doozer.Viewer.BrowserTests;

[Collection(OneBrowser.Name)]
public sealed class LockTests(Browser browser, SharedNode node, SharedWritableNode writable)
{
    [SkippableFact]
    public async Task Locks_HolderLeaves_ShowsTheNextHolderWhateverItsName()
    {
        await using var site = await node.VisitAsync(browser);
        await site.Client.SetAsync("/lock/job/0000000000000001", "2026-12-17T21:00:00Z db1 ./report.sh");
        await site.Client.SetAsync("/lock/job/0000000000000002", "2026-12-17T21:00:01Z <img src=x>\u202e" + new string('w', 500));
        var page = await site.OpenLiveAsync("/locks", new() { ViewportSize = new() { Width = 390, Height = 844 } });
        var job = page.GetByTestId("lock").Filter(new() { Has = page.GetByRole(AriaRole.Link, new() { Name = "job", Exact = true }) });
        await Assertions.Expect(job).ToContainTextAsync("1 waiting");
        await Assertions.Expect(job.Locator("[data-state=holds]")).ToContainTextAsync("db1 ./report.sh");
        Assert.True(await page.EvaluateAsync<int>("() => document.documentElement.scrollWidth") <= 390, "the page is wider than a phone");

        // Keyboard focus survives updates to the surrounding elements.
        var name = job.GetByRole(AriaRole.Link, new() { Name = "job", Exact = true });
        await name.FocusAsync();
        await site.Client.DeleteAsync("/lock/job/0000000000000001");
        await Assertions.Expect(job.Locator("[data-state=holds]")).ToContainTextAsync("<img src=x>U+202Ewww");
        await Assertions.Expect(name).ToBeFocusedAsync();
        await page.Keyboard.PressAsync("Enter");
        await Assertions.Expect(page).ToHaveURLAsync(site.Address + "/tree/lock/job");
        Assert.Empty(site.Faults);
    }

    [SkippableFact]
    public async Task ForceRelease_HolderHangs_WarnsAndGrantsTheLockToTheNextWaiter()
    {
        await using var site = await writable.VisitAsync(browser);
        await site.Client.SetAsync("/lock/hung/0000000000000001", "2026-12-17T21:00:00Z db1 hangs");
        await site.Client.SetAsync("/lock/hung/0000000000000002", "2026-12-17T21:00:01Z db2 waits");
        var page = await site.OpenSignedInAsync("/locks", Site.ReadWrite);
        var place = page.Locator(".place").Filter(new() { HasText = "db1 hangs" });
        await place.GetByTestId("free").ClickAsync();
        await Assertions.Expect(page.GetByRole(AriaRole.Dialog)).ToContainTextAsync("both run until it detects the loss");
        await page.GetByTestId("confirm-free").ClickAsync();
        await Assertions.Expect(page.Locator(".place[data-state=holds]").Filter(new() { HasText = "db2 waits" })).ToHaveCountAsync(1);
        Assert.Empty(site.Faults);
    }
}
