using Microsoft.Playwright;

namespace Orleans.Doozer.Viewer.BrowserTests;

[Collection(OneBrowser.Name)]
public sealed class ClusterTests(Browser browser, SharedCluster cluster)
{
    [SkippableFact]
    public async Task ClusterAndPaxos_ThreeNodesUnderLoad_ShowVotersSlotsAndSteps()
    {
        await using var site = await cluster.VisitAsync(browser);
        var page = await site.OpenLiveAsync("/cluster");
        await Assertions.Expect(page.GetByTestId("node")).ToHaveCountAsync(3);
        await Assertions.Expect(page.Locator(".verdict")).ToContainTextAsync("3 of 3 voters are reachable", new() { Timeout = 60_000 });
        await Assertions.Expect(page.Locator(".node[data-role=leader]")).ToHaveCountAsync(1);

        using var stop = new CancellationTokenSource();
        var load = Task.Run(async () =>
        {
            for (var i = 0; !stop.IsCancellationRequested; i++)
            {
                await site.Client.SetAsync("/app/x", $"{i}");
            }
        });
        await page.GotoAsync(site.Address + "/paxos");
        await Assertions.Expect(page.Locator(".slots [data-cell=decided]").First).ToBeVisibleAsync();
        await Assertions.Expect(page.Locator(".steps li").Nth(3)).ToBeVisibleAsync();
        await page.GetByTestId("paxos-pause").ClickAsync();

        // The step shown at the pause may be too old to return to; from here on, no steps are dropped.
        var paused = await page.GetByTestId("step").TextContentAsync();
        await page.GetByTestId("step-forward").ClickAsync();
        await Assertions.Expect(page.GetByTestId("step")).Not.ToHaveTextAsync(paused!);
        var before = await page.GetByTestId("step").TextContentAsync();
        await page.GetByTestId("step-forward").ClickAsync();
        await Assertions.Expect(page.GetByTestId("step")).Not.ToHaveTextAsync(before!);
        await page.GetByTestId("step-back").ClickAsync();
        await Assertions.Expect(page.GetByTestId("step")).ToHaveTextAsync(before!);

        await page.GotoAsync(site.Address + "/charts");
        await Assertions.Expect(page.Locator(".chart").First).ToContainTextAsync("writes");
        await page.UntilAsync("() => document.querySelectorAll('.chart-line')[1].getAttribute('d')?.includes('L')");
        await stop.CancelAsync();
        await load;
        Assert.Empty(site.Faults);
    }

    [SkippableFact]
    public async Task Cluster_VoterIsKilled_IsShownAsUnreachable()
    {
        await using var site = await cluster.VisitAsync(browser);
        var page = await site.OpenLiveAsync("/cluster");
        await Assertions.Expect(page.Locator(".verdict")).ToContainTextAsync("3 of 3 voters are reachable", new() { Timeout = 60_000 });
        await site.Nodes[1].KillAsync();
        await Assertions.Expect(page.Locator(".verdict")).ToContainTextAsync("2 of 3 voters are reachable", new() { Timeout = 60_000 });
        await Assertions.Expect(page.GetByTestId("standing")).ToContainTextAsync("no other node may fail now");
        await Assertions.Expect(page.Locator(".node[data-reachable=false]")).ToHaveCountAsync(1);
        await site.Nodes[1].StartAsync();
    }

    [SkippableFact]
    public async Task ClusterAndOverview_VoterIsRemoved_ShowItAsAStandby()
    {
        await using var site = await Site.StartAsync(browser, nodes: 3);
        var address = site.Nodes[1].Address.ToString();
        var removed = await Programs.RunAsync(Programs.Doozer, ["members", "remove", address], uri: site.Nodes[0].Uri);
        Assert.True(removed.ExitCode == 0, removed.Error);

        var page = await site.OpenLiveAsync("/cluster");

        var card = page.GetByTestId("node").Filter(new() { HasText = $" at {address}" });
        await Assertions.Expect(card.Locator(".role")).ToHaveTextAsync("standby");
        await Assertions.Expect(card.Locator(".node-lag")).ToHaveTextAsync("healthy");
        await page.SaveScreenshotAsync("cluster-standby");
        await site.GoLiveAsync(page, "/");
        var row = page.GetByTestId("first-nodes").GetByRole(AriaRole.Row).Filter(new() { HasText = address });
        await Assertions.Expect(row).ToContainTextAsync("standby");
        Assert.Empty(site.Faults);
    }

    /// <summary>An operator who was just paged opens the root URL.</summary>
    [SkippableFact]
    public async Task Overview_VotersDieOrHang_NamesThemWithinThreeSeconds()
    {
        await using var site = await cluster.VisitAsync(browser);
        await site.Client.SetAsync("/config/x", "changed last");
        var page = await site.OpenLiveAsync("/");
        var look = page.GetByTestId("first-look");
        await Assertions.Expect(look).ToContainTextAsync("one more node may fail", new() { Timeout = 60_000 });
        await Assertions.Expect(page.GetByTestId("first-changes")).ToContainTextAsync("/config/x");

        await site.Nodes[1].KillAsync();
        await RequireWithinThreeSecondsAsync(page, "no other node may fail now");
        await Assertions.Expect(page.GetByTestId("first-nodes")).ToContainTextAsync("has not responded since");
        await Assertions.Expect(page.GetByTestId("status")).ToHaveAttributeAsync("data-standing", "warning");

        site.Nodes[2].Signal("STOP");
        await RequireWithinThreeSecondsAsync(page, "Writes are unavailable");
        await Assertions.Expect(page.GetByTestId("status")).ToHaveAttributeAsync("data-standing", "stopped");
        await page.GotoAsync(site.Address + "/tree");
        await Assertions.Expect(page.GetByTestId("standing")).ToContainTextAsync("Writes are unavailable");

        // The suggested next step is to start the voters, and that restores the cluster.
        site.Nodes[2].Signal("CONT");
        await site.Nodes[1].StartAsync();
        await Assertions.Expect(page.GetByTestId("standing")).ToContainTextAsync("The cluster can write", new() { Timeout = 60_000 });
        Assert.Empty(site.Faults);
    }

    // This checks in every frame. The polls of Expect are too far apart to use the end of the time limit.
    private static Task<IJSHandle> RequireWithinThreeSecondsAsync(IPage page, string text) => page.WaitForFunctionAsync(
        "text => document.querySelector('[data-testid=first-look]').textContent.includes(text)", text,
        new() { Timeout = (float)Deadline.Of(3).TotalMilliseconds });
}
