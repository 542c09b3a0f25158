using System.Globalization;
using Microsoft.Playwright;

namespace Orleans.Doozer.Viewer.BrowserTests;

[Collection(OneBrowser.Name)]
public sealed class ScaleTests(Browser browser, SharedNode node)
{
    private const int Files = 20_000;
    private const int Burst = 1000;

    [SkippableFact]
    [Trait(Tier.Name, Tier.Scheduled)]
    public async Task Tree_TwentyThousandFiles_ScrollsSmoothlyAndFindsAny()
    {
        await using var site = await node.VisitAsync(browser);
        await site.Client.SetManyAsync(Files, 400, i => ($"/bulk/file-{i:000000}", $"value {i}"));
        var page = await site.OpenLiveAsync("/tree/bulk/file-012321");
        await Assertions.Expect(page.Value()).ToContainTextAsync("value 12321");
        await page.Row("file-012321").WaitForAsync();
        Assert.True(await RowsAsync(page) >= Files);

        await page.Locator("[role=treegrid]").FocusAsync();
        await page.Keyboard.PressAsync("Home");
        await page.Row("bulk").WaitForAsync();
        await page.GetByTestId("tree").PressAsync("ArrowDown");
        var frames = await ScrollAsync(page);
        var median = frames[frames.Length / 2];
        Assert.True(median < Deadline.Of(0.25).TotalMilliseconds, $"the p50 frame time while scrolling was {median:0} ms");
        Assert.True(await page.Locator("[role=treegrid] [role=row]").CountAsync() < 200, "the page rendered rows outside the viewport");

        // The last row is reachable, and shows live changes.
        await page.Locator("[role=treegrid]").FocusAsync();
        await page.Keyboard.PressAsync("End");
        await page.Row("ctl").WaitForAsync();
        await page.Row("file-019999").WaitForAsync();
        await site.Client.SetAsync("/bulk/file-019999", "changed");
        await Assertions.Expect(page.Row("file-019999").Locator(".cell-size")).ToHaveTextAsync("7 bytes");
        await site.Client.SetAsync("/bulk/file-000000a", "in the middle of what is not loaded");
        await page.UntilAsync($"() => document.querySelector('[role=treegrid]').getAttribute('aria-rowcount') > {Files}");
        Assert.Empty(site.Faults);
    }

    [SkippableFact]
    public async Task Tree_ThousandsOfChanges_StaysUsableAndConverges()
    {
        await using var site = await node.VisitAsync(browser);
        await site.Client.SetManyAsync(300, 50, i => ($"/busy/f{i:000}", "0"));
        var page = await site.OpenLiveAsync("/tree/busy/f150");
        await page.Row("f150").WaitForAsync();

        await site.Client.SetManyAsync(Burst, 32, i => ($"/busy/f{i % 300:000}", $"first {i}"));
        var writes = site.Client.SetManyAsync(2 * Burst, 32, i => ($"/busy/f{i % 300:000}", $"second {i}"));

        // The page stays responsive under the load: clicking a row shows its value.
        await page.Row("f151").ClickAsync();
        await Assertions.Expect(page.GetByTestId("path")).ToContainTextAsync("f151");
        await writes;
        var last = await site.Client.SetAsync("/busy/f151", "the end");
        await Assertions.Expect(page.Value()).ToContainTextAsync("the end");
        await Assertions.Expect(page.Row("f151").Locator(".cell-revision")).ToHaveTextAsync(last.ToString("N0", CultureInfo.InvariantCulture));
        await page.WaitForPhaseAsync("live");
        Assert.Empty(site.Faults);
    }

    private static async Task<int> RowsAsync(IPage page) =>
        int.Parse((await page.Locator("[role=treegrid]").GetAttributeAsync("aria-rowcount"))!, CultureInfo.InvariantCulture);

    /// <summary>Scrolls through all rows in 120 frames.</summary>
    /// <returns>How long each frame took, sorted.</returns>
    private static Task<double[]> ScrollAsync(IPage page) => page.EvaluateAsync<double[]>(
        """
        () => new Promise(done => {
            const scroller = document.querySelector('.grid-scroller');
            const frames = [];
            let last = performance.now();
            const step = now => {
                frames.push(now - last);
                last = now;
                scroller.scrollTop = scroller.scrollHeight * frames.length / 120;
                frames.length < 120 ? requestAnimationFrame(step) : done(frames.sort((a, b) => a - b));
            };
            requestAnimationFrame(step);
        })
        """);
}
