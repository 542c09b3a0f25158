using Microsoft.Playwright;

namespace Orleans.Doozer.Viewer.BrowserTests;

[Collection(OneBrowser.Name)]
public sealed class EventTests(Browser browser, HostedCluster hosted)
{
    private const string Note = "events-note";

    [SkippableFact]
    public async Task Events_OpenedAfterTheSessionsRevisionHasLeftTheHistory_ListTheNewestChanges()
    {
        await using var user = await hosted.VisitAsync(browser);
        await user.OpenAsync("/tree");
        await hosted.WriteManyAsync("/noise", HostedCluster.History + 1000);
        await SetAsync("/events/newest");

        await user.SwitchToAsync("Events");

        await user.Expect("events").ToContainTextAsync("/events/newest");
        await user.Expect(Note).ToContainTextAsync("200 changes since revision");
        Assert.Empty(user.Faults);
    }

    [SkippableFact]
    public async Task Events_BegunAgainWhileLoading_ListEachChangeOnce()
    {
        await using var user = await hosted.VisitAsync(browser);
        await SetAsync("/once/a");
        var held = new TaskCompletionSource<IRoute>(TaskCreationOptions.RunContinuationsAsynchronously);
        await user.Page.RouteAsync("**/api/events?*", async route =>
        {
            if (!held.TrySetResult(route))
            {
                await route.ContinueAsync();
            }
        });
        var page = await user.OpenAsync("/events?filter=/once/**");
        var first = await held.Task.WaitAsync(TestTimes.Hang);
        await user.SwitchToAsync("Locks");
        await user.Expect("locks-summary").ToBeVisibleAsync();
        await page.GoBackAsync();
        await user.Expect("events").ToContainTextAsync("/once/a");

        await first.ContinueAsync();
        await first.Request.ResponseAsync();
        await SetAsync("/once/b");
        await user.Expect("events").ToContainTextAsync("/once/b");
        await SetAsync("/once/c");

        await Assertions.Expect(page.Locator(".event-path")).ToHaveTextAsync(["/once/c", "/once/b", "/once/a"]);
        Assert.Empty(user.Faults);
    }

    [SkippableFact]
    public async Task Filter_FileChangedLongAgo_FindsItsChange()
    {
        await using var user = await hosted.VisitAsync(browser);
        await SetAsync("/rare/a");
        await hosted.WriteManyAsync("/noise", 1500);

        await user.OpenAsync("/events?filter=/rare/**");

        await user.Expect(Note).ToContainTextAsync("1 change of /rare/**");
    }

    [SkippableTheory]
    [InlineData("/plain", "/plain/Shop", false)]
    [InlineData("/slash", "/slash/Shop/", false)]
    [InlineData("/cased", "/CASED/shop", true)]
    [InlineData("/partial", "TIAL/shop", false)]
    public async Task Filter_DirectoryOrPartOfAPathInAnyCase_ListsAndFollowsItsChanges(string root, string text, bool hasStart)
    {
        await using var user = await hosted.VisitAsync(browser);
        var first = await SetAsync($"{root}/Shop/old");
        await SetAsync($"{root}/other");
        var page = await user.OpenAsync(hasStart ? $"/events?filter={text}&from={first}" : $"/events?filter={text}");
        await Assertions.Expect(page.Locator(".event-path")).ToHaveTextAsync([$"{root}/Shop/old"]);

        await SetAsync($"{root}/other");
        await SetAsync($"{root}/Shop/new");

        await Assertions.Expect(page.Locator(".event-path")).ToHaveTextAsync([$"{root}/Shop/new", $"{root}/Shop/old"]);
        Assert.Empty(user.Faults);
    }

    [SkippableFact]
    public async Task Start_AtAnOldRevision_ListsEveryChangeInPagesAndSurvivesAnotherFilter()
    {
        await using var user = await hosted.VisitAsync(browser);
        var first = await SetAsync("/paged/first");
        await hosted.WriteManyAsync("/paged", 5200);
        await SetAsync("/paged/last");
        var page = await user.OpenAsync("/events?filter=/paged/**");
        var from = page.GetByLabel("Start at revision");

        await from.FillAsync($"{first}");
        await from.PressAsync("Enter");
        await user.Expect(Note).ToContainTextAsync("4,999 changes of /paged/** from revision");
        await page.SaveScreenshotAsync("events-paged");
        await page.GetByText("Show later changes").ClickAsync();
        await user.Expect(Note).ToContainTextAsync("232 changes of /paged/** since revision");
        await page.GetByTestId("events-filter").FillAsync("/paged/first");
        await user.Expect(Note).ToContainTextAsync("No changes of /paged/first since revision");
        Assert.Empty(user.Faults);
    }

    [SkippableTheory]
    [InlineData("/flood", "/flood", 5700, "1,500 changes")]
    [InlineData("/lost", "/noise", HostedCluster.History + 1000, "1 change")]
    public async Task Events_AfterALongDisconnection_ContinueWithTheNewestChanges(
        string watched, string busy, int missed, string listed)
    {
        await using var user = await hosted.VisitAsync(browser);
        var page = await user.OpenAsync($"/events?filter={watched}/**");
        await user.Expect(Note).ToContainTextAsync("No changes");

        hosted.Viewer.Pause(ViewerNode.Restarting, "the test pauses it");
        try
        {
            await page.WaitForPhaseAsync("waiting");
            await SetAsync($"{watched}/early");
            await hosted.WriteManyAsync(busy, missed);
            await SetAsync($"{watched}/late");
        }
        finally
        {
            hosted.Viewer.Serve(hosted.Cluster.Node(0).Services);
        }

        await user.Expect("events").ToContainTextAsync("/late");
        await user.Expect(Note).ToContainTextAsync($"{listed} of");

        // The gap is below the newest 1,000 changes, whose rows are 32 px high.
        await page.GetByTestId("events").EvaluateAsync("list => list.scrollTo(0, 1000 * 32 - 100)");
        await Assertions.Expect(page.Locator(".event-gap")).ToHaveCountAsync(1);
        Assert.Empty(user.Faults);
    }

    [SkippableFact]
    public async Task Events_FirstRequestFails_AreLoadedLater()
    {
        await using var user = await hosted.VisitAsync(browser);
        await SetAsync("/retried/a");
        await user.Page.RouteAsync("**/api/events?*", route => route.AbortAsync(), new() { Times = 1 });

        await user.OpenAsync("/events?filter=/retried/**");

        await user.Expect("events").ToContainTextAsync("/retried/a");
    }

    private Task<Revision> SetAsync(string path) => hosted.Client.SetAsync(path, "x", Revision.Clobber);
}
