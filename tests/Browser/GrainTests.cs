using System.Security.Cryptography;
using System.Text;
using Microsoft.Playwright;

namespace Orleans.Doozer.Viewer.BrowserTests;

[Collection(OneBrowser.Name)]
public sealed class GrainTests(Browser browser)
{
    private const string States = "/grain/shop/Default/";
    private const string Reminders = "/reminder/shop/0000002a-";

    [SkippableFact]
    public async Task Filter_GrainId_ListsAndFollowsItsFilesWithReadableNames()
    {
        const string Key = "0f8fad5bd9cb469fa16570867728950e";
        var longId = $"cart/{new string('k', 300)}";
        var hash = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(longId)));
        (string Typed, string Stored, string Shown)[] grains =
        [
            ("cart/2A", "cart%2F2A", "cart/2A"),
            ($"cart/{Guid.Parse(Key)}", $"cart%2F{Key}", $"cart/{Key}"),
            (longId, $"cart%2F{longId[5..32]}%~{hash}", $"{longId[..32]}…{hash[..8]}"),
            ("cart/<b>*</b>", "cart%2F%3Cb%3E%2A%3C%2Fb%3E", "cart/<b>*</b>"),
            ("cart/eu/zoë lee", "cart%2Feu%2Fzo%C3%AB%20lee", "cart/eu/zoë lee"),
        ];
        await using var site = await Site.StartAsync(browser);
        await site.Client.SetAsync($"{States}cart%2F2A0/state", "{}");
        var page = await site.OpenLiveAsync("/tree");
        var names = page.Locator("[role=treegrid] .name");

        foreach (var (typed, stored, shown) in grains)
        {
            await site.Client.SetAsync($"{States}{stored}/state", "{}", "shop@app1");
            await page.GetByTestId("filter").FillAsync(typed);
            await Assertions.Expect(names).ToHaveTextAsync([$"{States}{shown}/state"]);
            await site.Client.SetAsync($"{Reminders}{stored}/expire", "{}");
            await Assertions.Expect(names).ToHaveTextAsync([$"{States}{shown}/state", $"{Reminders}{shown}/expire"]);
            await names.First.ClickAsync();
            await Assertions.Expect(page.GetByTestId("path")).ToHaveTextAsync($"{States}{stored}/state");
            await Assertions.Expect(page.GetByTestId("readable-path")).ToHaveTextAsync($"{States}{shown}/state");
        }

        await page.GetByTestId("filter").FillAsync("cart/42");
        await Assertions.Expect(page.Locator(".tree-note")).ToContainTextAsync("integer key is cart/2A");
        await page.GetByTestId("filter").FillAsync("zoë l");
        await Assertions.Expect(names).ToHaveCountAsync(2);
        await page.GetByTestId("filter").FillAsync("shop/Default");
        await Assertions.Expect(names).ToHaveCountAsync(grains.Length + 1);
        Assert.Empty(site.Faults);
    }
}
