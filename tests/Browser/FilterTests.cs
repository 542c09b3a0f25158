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

    private static async Task RequireWholeAsync(ILocator name) => Assert.True(
        await name.EvaluateAsync<bool>(
            "name => name.scrollWidth <= name.clientWidth && name.scrollHeight <= name.clientHeight + 1"),
        "the path is truncated");
}
