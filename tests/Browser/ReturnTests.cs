using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace Orleans.Doozer.Viewer.BrowserTests;

/// <summary>A page that is left takes its dialogs with it, and shows no old answer as current when the user returns.</summary>
[Collection(OneBrowser.Name)]
public sealed class ReturnTests(Browser browser, SharedWritableNode node)
{
    [SkippableFact]
    public async Task Directory_ChangesAfterItsAnswers_ReadsThemAgainOnReturnAndOnRequest()
    {
        await using var site = await node.VisitAsync(browser);
        await site.Client.SetAsync("/revisited/a", "old");
        var revision = await site.Client.SetAsync("/revisited/b", "old");
        var page = await site.OpenAsAsync("/tree/revisited");
        var changes = page.GetByTestId("directory-log").Locator("code");
        var times = page.GetByTestId("answer-time");
        await page.CompareWithAsync(revision);
        await page.GetByTestId("show-log").ClickAsync();
        await Expect(changes).ToHaveCountAsync(2);

        await page.NavigateAsync("/tree/revisited/a");
        await Expect(page.Value()).ToContainTextAsync("old");
        await site.Client.SetAsync("/revisited/a", "new");
        await page.GoBackAsync();
        await Expect(page.GetByTestId("since-summary")).ToContainTextAsync("1 file");
        await Expect(changes).ToHaveCountAsync(3);

        await site.Client.SetAsync("/revisited/b", "new");
        await Expect(times).ToContainTextAsync(["UTC", "UTC"]);
        await times.First.GetByRole(AriaRole.Button).ClickAsync();
        await Expect(page.GetByTestId("since-summary")).ToContainTextAsync("2 files");
        await times.Last.GetByRole(AriaRole.Button).ClickAsync();
        await Expect(changes).ToHaveCountAsync(4);
        await Expect(times.Last.GetByRole(AriaRole.Button)).ToBeFocusedAsync();
        await page.SaveScreenshotAsync("directory-times");
        Assert.Empty(site.Faults);
    }

    [SkippableFact]
    public async Task History_DeletedFileIsCreatedAndDeletedAgain_ListsTheNewVersions()
    {
        await using var site = await node.VisitAsync(browser);
        await CreateAndDeleteAsync();
        var page = await site.OpenAsAsync("/history/recreated");
        await Expect(page.Locator(".version")).ToHaveCountAsync(2);
        await page.NavigateAsync("/tree");

        await CreateAndDeleteAsync();
        await page.GoBackAsync();

        await Expect(page.Locator(".version")).ToHaveCountAsync(4);
        await Expect(page.GetByTestId("compare")).ToBeHiddenAsync();

        async Task CreateAndDeleteAsync()
        {
            await site.Client.SetAsync("/recreated", "x");
            await site.Client.DeleteAsync("/recreated");
        }
    }

    [SkippableFact]
    public async Task Dialog_UserGoesBack_IsClosed()
    {
        await using var site = await node.VisitAsync(browser);
        await site.Client.SetAsync("/asked", "x");
        var page = await site.OpenAsAsync("/tree");
        await page.NavigateAsync("/tree/asked");
        await page.GetByTestId("delete").ClickAsync();
        await page.GetByTestId("confirm-delete").WaitForAsync();

        await page.GoBackAsync();

        await Expect(page.Locator("dialog")).ToHaveCountAsync(0);
    }

    [SkippableFact]
    public async Task Link_ScriptsCannotBeLoaded_ReportsItAndOffersAReload()
    {
        await using var site = await node.VisitAsync(browser);
        var page = await site.OpenAsAsync("/tree");
        await page.RouteAsync("**/events-view.js", route => route.AbortAsync(), new() { Times = 1 });

        await page.NavigateAsync("/events");
        await page.GetByTestId("no-page").GetByRole(AriaRole.Button).ClickAsync();

        await Expect(page.GetByTestId("events-filter")).ToBeVisibleAsync();
        Assert.Empty(site.Faults);
    }
}
