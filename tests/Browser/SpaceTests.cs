using Microsoft.Playwright;

namespace Orleans.Doozer.Viewer.BrowserTests;

[Collection(OneBrowser.Name)]
public sealed class SpaceTests(Browser browser, SharedWritableNode node)
{
    [SkippableFact]
    public async Task Space_OpenedFromTheOverview_LeadsToTheLargestGrain()
    {
        await using var site = await node.VisitAsync(browser);
        await site.Client.SetAsync("/grain/shop/Default/user%2F1/state", "{}");
        await site.Client.SetAsync("/grain/shop/Default/%3Cb%3Ecart%2F1/state", "{}");
        await site.Client.SetAsync("/grain/shop/Default/%3Cb%3Ecart%2F2/state", new string('x', 100_000));
        var page = await site.OpenSignedInAsync("/", Site.ReadWrite);
        await Assertions.Expect(page.GetByTestId("first-capacity")).ToContainTextAsync("%), limited by");

        await page.GetByText("What uses the space").ClickAsync();
        var links = page.GetByTestId("space").GetByRole(AriaRole.Link);
        await links.Filter(new() { HasText = "/grain" }).ClickAsync();
        await Assertions.Expect(links).ToHaveTextAsync(["<b>cart", "user"]);
        await links.First.ClickAsync();

        await Assertions.Expect(links.First).ToHaveTextAsync("/grain/shop/Default/%3Cb%3Ecart%2F2");
        Assert.Empty(site.Faults);
    }

    [SkippableFact]
    public async Task Space_FilesWereDeleted_ShowsWhenItMeasuredAndMeasuresAgain()
    {
        await using var site = await node.VisitAsync(browser);
        await site.Client.SetAsync("/measured/x", "x");
        var page = await site.OpenAsAsync("/space?path=/measured");
        await Assertions.Expect(page.GetByTestId("answer-time")).ToContainTextAsync("UTC");
        await site.Client.DeleteAsync("/measured/x");

        await page.Button("Refresh").ClickAsync();

        await Assertions.Expect(page.GetByTestId("summary")).ToContainTextAsync("no files");
    }

    [SkippableFact]
    public async Task Space_MissingPath_ReportsThatItHasNoFiles()
    {
        await using var site = await node.VisitAsync(browser);

        var page = await site.OpenSignedInAsync("/space?path=/mistyped", Site.ReadWrite);

        await Assertions.Expect(page.GetByTestId("summary")).ToContainTextAsync("There are no files at /mistyped");
    }
}
