using Microsoft.Playwright;

namespace Orleans.Doozer.Viewer.BrowserTests;

/// <summary>Searches lists of 5,000 entries. They have a node of their own, because they would hide other tests' entries.</summary>
[Collection(OneBrowser.Name)]
[Trait(Tier.Name, Tier.Scheduled)]
public sealed class SearchTests(Browser browser, SearchTests.CrowdedNode node) : IClassFixture<SearchTests.CrowdedNode>
{
    private const int Entries = 5000;
    private const int Writers = 200;

    [SkippableFact]
    public async Task Services_FiveThousand_FindsAnyByAddressAndTheInvalidOnes()
    {
        await using var site = await node.VisitAsync(browser);
        await site.Client.SetManyAsync(Entries, Writers, i => ($"/service/shop-{i:0000}/a", $"http://10.0.{i / 100}.{i % 100}"));
        await site.Client.SetAsync("/service/shop-4000/b", "10.0.0.1:80");
        await site.Client.SetAsync("/service/shop-4001/b", "http://0.0.0.0:80");
        var page = await site.OpenLiveAsync("/services");
        var names = page.GetByTestId("service").GetByRole(AriaRole.Heading);

        await Assertions.Expect(page.GetByTestId("list-count")).ToHaveTextAsync("Showing 100 of 5,002.");
        await page.GetByRole(AriaRole.Button, new() { Name = "Show more" }).ClickAsync();
        await Assertions.Expect(names).ToHaveCountAsync(200);
        await page.GetByTestId("search").FillAsync("10.0.49.99");
        await Assertions.Expect(names).ToHaveTextAsync(["shop-4999"]);
        await RequireProblemsAsync(page, names, "shop-4000", "shop-4001");
        await Assertions.Expect(page.GetByTestId("service").First).ToContainTextAsync("2 instances");
        await Assertions.Expect(page.GetByTestId("instance-problem")).ToContainTextAsync(["not a URL", "wildcard"]);
        Assert.Empty(site.Faults);
    }

    [SkippableFact]
    public async Task Locks_FiveThousand_FindsOneBeyondTheFeedAndFollowsIt()
    {
        await using var site = await node.VisitAsync(browser);
        const string Entry = "2026-12-17T21:00:00Z db1";
        await site.Client.SetManyAsync(Entries, Writers, i => ($"/lock/order-{i:0000}/0000000000000001", Entry));
        var page = await site.OpenLiveAsync("/locks");
        var locks = page.GetByTestId("lock");

        await Assertions.Expect(page.GetByTestId("list-count")).ToHaveTextAsync("Showing 100 of 5,000.");
        await page.GetByTestId("search").FillAsync("ORDER-4999");
        await Assertions.Expect(locks.GetByRole(AriaRole.Heading)).ToHaveTextAsync(["order-4999"]);
        await site.Client.SetAsync("/lock/order-4999/0000000000000002", Entry);
        await Assertions.Expect(locks).ToContainTextAsync("1 waiting");
        await page.RunAndWaitForResponseAsync(
            () => page.GetByTestId("only-problems").CheckAsync(),
            response => response.Ok && response.Url.EndsWith("search=ORDER-4999&problems=true", StringComparison.Ordinal));
        await page.SaveScreenshotAsync("search-locks");
        await page.GetByTestId("search").FillAsync("missing");
        await Assertions.Expect(page.GetByTestId("list-count")).ToHaveTextAsync("Nothing matches.");
        Assert.Empty(site.Faults);
    }

    [SkippableFact]
    public async Task Jobs_FiveThousand_FindsAnyAndTheLateOne()
    {
        await using var site = await node.VisitAsync(browser);
        await site.Client.SetManyAsync(Entries, Writers, i => ($"/job/report-{i:0000}/state", State(year: i == 4000 ? 2020 : 2126)));
        var page = await site.OpenLiveAsync("/jobs?job=report-3000");
        var names = page.GetByTestId("job").GetByRole(AriaRole.Button, new() { Name = "report-" });

        await Assertions.Expect(page.GetByTestId("jobs-summary")).ToHaveTextAsync("5,000 jobs, 1 needs attention");
        await Assertions.Expect(page.GetByTestId("job")).ToHaveCountAsync(100);
        await Assertions.Expect(names.First).ToContainTextAsync("report-3000");
        await page.GetByTestId("search").FillAsync("Report-4999");
        await Assertions.Expect(names).ToHaveTextAsync(["report-4999"]);
        await RequireProblemsAsync(page, names, "report-4000");
        Assert.Empty(site.Faults);

        // A state is longer than the default preview of a listing.
        static string State(int year) =>
            $$"""{"note":"{{new string('n', 200)}}","plan":{"cron":"0 2 * * *","zone":"UTC"},"next":"{{year}}-01-01T02:00:00Z"}""";
    }

    private static async Task RequireProblemsAsync(IPage page, ILocator names, params string[] expected)
    {
        await page.GetByTestId("only-problems").CheckAsync();
        await Assertions.Expect(page.GetByTestId("list-count")).ToHaveTextAsync("Nothing matches.");
        await page.GetByTestId("search").ClearAsync();
        await Assertions.Expect(names).ToHaveTextAsync(expected);
        await page.SaveScreenshotAsync($"search-{new Uri(page.Url).Segments[^1]}");
    }

    public sealed class CrowdedNode : SharedNode;
}
