using Microsoft.Playwright;

namespace Orleans.Doozer.Viewer.BrowserTests;

[Collection(OneBrowser.Name)]
public sealed class ReconnectTests(Browser browser, SharedCluster cluster)
{
    private const int Missed = 40;

    [SkippableFact]
    public async Task Page_ItsNodeIsKilledWhileOthersContinue_ReconnectsAndMissesNothing()
    {
        await using var site = await cluster.VisitAsync(browser);
        await site.Client.SetAsync("/away/0", "before");
        var tree = await site.OpenLiveAsync("/tree/away/0");
        await tree.Row("0").WaitForAsync();
        var events = await site.OpenLiveAsync("/events?filter=/away/**");
        await Assertions.Expect(events.GetByTestId("events")).ToContainTextAsync("/away/0");
        await CollectRowsAsync(events);

        await site.Nodes[0].KillAsync();
        await tree.WaitForPhaseAsync("reconnecting");
        for (var i = 1; i <= Missed; i++)
        {
            await site.Client.SetAsync($"/away/{i:00}", $"while away {i}");
        }

        await site.Client.SetAsync("/away/0", "after");
        await site.Nodes[0].StartAsync();
        await tree.WaitForPhaseAsync("live");
        await Assertions.Expect(tree.Value()).ToContainTextAsync("after");
        await tree.UntilAsync($"() => document.querySelector('[role=treegrid]').getAttribute('aria-rowcount') >= {Missed + 1}");

        await Assertions.Expect(events.GetByTestId("events-note")).ToContainTextAsync($"{Missed + 2} changes");
        var revisions = (await events.EvaluateAsync<string[]>("() => [...window.rows]")).Select(row => long.Parse(row.Replace(",", "", StringComparison.Ordinal))).ToList();
        Assert.Equal(revisions.Distinct().Order().Reverse().Count(), revisions.Count);
        Assert.Empty(site.Faults);
    }

    /// <summary>The page cannot distinguish this from a killed node.</summary>
    [SkippableFact]
    [Trait(Tier.Name, Tier.Scheduled)]
    public async Task Page_NodeStopsServing_ReportsItAndReconnectsAutomatically()
    {
        await using var site = await cluster.VisitAsync(browser);
        await site.Client.SetAsync("/kept/x", "kept");
        var page = await site.OpenLiveAsync("/tree/kept/x");
        Assert.Equal(0, await site.Nodes[0].StopAsync());
        await page.WaitForPhaseAsync("reconnecting");
        await page.Locator("[data-testid=standing]", new() { HasText = "This node is not responding" }).WaitForAsync();

        await site.Nodes[0].StartAsync();
        await page.WaitForPhaseAsync("live");
        await Assertions.Expect(page.Value()).ToContainTextAsync("kept");
        await page.Locator("[data-testid=standing]", new() { HasText = "This node is not responding" }).WaitForAsync(new() { State = WaitForSelectorState.Detached });
    }

    /// <summary>Keeps the revision of every row that was ever drawn.</summary>
    private static async Task CollectRowsAsync(IPage page) => await page.EvaluateAsync(
        """
        () => {
            window.rows = new Set();
            const look = () => document.querySelectorAll('.event-scroller .event-revision').forEach(row => window.rows.add(row.textContent));
            look();
            new MutationObserver(look).observe(document.querySelector('.event-scroller'), { childList: true, subtree: true });
        }
        """);
}
