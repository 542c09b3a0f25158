using Microsoft.Playwright;

namespace Orleans.Doozer.Viewer.BrowserTests;

/// <summary>A page states an absence only after a complete and successful read.</summary>
[Collection(OneBrowser.Name)]
[Trait(Tier.Name, Tier.Scheduled)]
public sealed class UnknownStateTests(Browser browser)
{
    [SkippableTheory]
    [InlineData("/", "first-soon", "Loading the access tokens, jobs and streams.", "unknown", "No warnings")]
    [InlineData("/streams", "streams-summary", "Loading the streams.", "unknown", "No stream has")]
    [InlineData("/streams?service=a&provider=b&stream=c/d", "stream-summary", "Loading the batches.", "unknown", "has no queued")]
    [InlineData("/jobs", "jobs-summary", "Loading the jobs.", "unknown", "There are no jobs.")]
    [InlineData("/services", "summary", "Loading.", "unknown", "No service is announced.")]
    public async Task Page_WhileItsRequestIsPendingOrFails_StatesNoAbsenceAndRetries(
        string path, string id, string loading, string failed, string absent)
    {
        await using var site = await Site.StartAsync(browser);
        var page = await site.OpenLiveAsync("/cluster");
        var failure = new TaskCompletionSource();
        await page.RouteAsync("**/api/{find,jobs,warnings,streams,stream}?*", async route =>
        {
            await failure.Task;
            await route.AbortAsync();
        });
        await site.GoLiveAsync(page, path);

        // The overview's first lines are about the node, and depend on the file system of its directory.
        var text = Assertions.Expect(path == "/" ? page.GetByTestId(id).Locator("li").Last : page.GetByTestId(id));

        await text.ToHaveTextAsync(loading);
        failure.SetResult();
        await text.ToContainTextAsync(failed);
        await text.Not.ToContainTextAsync(absent);
        await page.UnrouteAllAsync();
        await text.ToContainTextAsync(absent);
    }

    [SkippableFact]
    public async Task TreeFilter_AfterAFailedRequest_Retries()
    {
        await using var site = await Site.StartAsync(browser);
        await site.Client.SetAsync("/config/limit", "1");
        var page = await site.OpenLiveAsync("/tree/");
        await page.RouteAsync("**/api/find?*", route => route.AbortAsync(), new() { Times = 1 });

        await page.Locator("input.filter").FillAsync("/config/*");

        await Assertions.Expect(page.Locator("main")).ToContainTextAsync("1 file matches");
    }

    [SkippableFact]
    public async Task Pages_WithTooManyLocksAndAnUnreadableJob_NameWhatIsUnknown()
    {
        await using var site = await Site.StartAsync(browser);
        await site.Client.SetManyAsync(10_002, 200, i => ($"/lock/cart-{i:00000}/0000000000000001", "2026-12-17T21:00:00Z db1"));
        await site.Client.SetAsync("/job/report/state", "damaged");
        var page = await site.OpenLiveAsync("/");

        await Assertions.Expect(page.GetByTestId("first-soon")).ToContainTextAsync("report has a state that cannot be read");
        await Assertions.Expect(page.GetByTestId("first-waiting")).ToContainTextAsync("2 further locks were not examined");
        await site.GoLiveAsync(page, "/locks");
        await page.GetByTestId("search").FillAsync("cart-10001");
        await Assertions.Expect(page.GetByTestId("list-count")).ToContainTextAsync("not all entries were searched");
        Assert.Empty(site.Faults);
    }
}
