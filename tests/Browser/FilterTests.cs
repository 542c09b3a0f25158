using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace Orleans.Doozer.Viewer.BrowserTests;

[Collection(OneBrowser.Name)]
public sealed class FilterTests(Browser browser, SharedNode node)
{
    private const string Price = "/filtered/shop/Catalog/Regions/Europe/Products/Coffee/UnitPrice";

    [SkippableFact]
    public async Task Filter_PartOfAPathInAnyCaseOrADirectory_ListsWholePathsAndFollowsThem()
    {
        await using var site = await node.VisitAsync(browser);
        await site.Client.SetAsync($"{Price}Net", "10");
        await site.Client.SetAsync("/filtered/shopping", "other");
        var page = await site.OpenLiveAsync("/tree");
        var names = page.GetByTestId("tree").Locator(".name:visible");

        foreach (var text in new[] { "/filtered/shop", "/filtered/shop/", "/filtered/*", "unitprice" })
        {
            await page.GetByTestId("filter").FillAsync(text);
            var found = text == "/filtered/shop" ? "2 files match" : "1 file matches";
            await Expect(page.Locator(".tree-note")).ToHaveTextAsync($"{found} {text}");
        }

        await site.Client.SetAsync("/filtered/unrelated", "1");
        await site.Client.SetAsync($"{Price}Gross", "12");
        await Expect(names).ToHaveTextAsync([$"{Price}Gross", $"{Price}Net"]);
        await RequireWholeAsync(names.First);
        await page.ShowOnAPhoneAsync("filter");
        await RequireWholeAsync(names.First);
        Assert.Empty(site.Faults);
    }

    [SkippableFact]
    public async Task Filter_AnyDisplayedPath_FindsItsFileAndItsChanges()
    {
        await using var site = await node.VisitAsync(browser);
        string[] keys = ["cart/1", "http://a/b?c=*", "a  b ", "100% Zoë", "%2F", "a\u202e\u2066\n\u00a0b", "\U0001F600"];
        var hash = $"%~{new string('a', 64)}";
        string[] names = [.. keys.Select(DoozerPath.Escape), "%41%2f", "%FF", "%", $"a%2Fb%E2%82{hash}", $"a%2Fb%2{hash}"];
        var paths = names.Select((name, index) => $"/displayed/k%2F{index}/{name}/state").ToArray();
        await site.Client.SetManyAsync(paths.Length, 8, index => (paths[index], "x"));
        var page = await site.OpenLiveAsync("/events?filter=/displayed/k/0/cart/1/state");
        await Expect(page.Locator(".event-path")).ToHaveCountAsync(1);
        await site.Client.SetAsync(paths[0], "y");
        await Expect(page.Locator(".event-path")).ToHaveCountAsync(2);

        var missed = await page.EvaluateAsync<string[]>(
            """
            async paths => {
                const { readable } = await import('/js/lib/readable.js');
                const { resolveFilter } = await import('/js/model/filter-globs.js');
                const http = new (await import('/js/api/http.js')).Http();
                const missed = [];
                for (const path of paths) {
                    const shown = readable(path).textContent;
                    for (const typed of [shown, shown.slice(3).toUpperCase(), path]) {
                        const { globs } = await resolveFilter(http, typed, null, new AbortController().signal);
                        const { files } = await http.get('/api/find', globs[0]);
                        if (files.map(file => file.path).join() !== path) { missed.push(typed); }
                    }
                }
                return missed;
            }
            """,
            paths);

        Assert.Empty(missed);
        Assert.Empty(site.Faults);
    }

    private static async Task RequireWholeAsync(ILocator name) => Assert.True(
        await name.EvaluateAsync<bool>(
            "name => name.scrollWidth <= name.clientWidth && name.scrollHeight <= name.clientHeight + 1"),
        "the path is truncated");
}
