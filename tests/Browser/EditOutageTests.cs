using Microsoft.Playwright;

namespace Orleans.Doozer.Viewer.BrowserTests;

/// <summary>A fault of the cluster during an edit loses no text, saves it once, and shows no conflict.</summary>
[Collection(OneBrowser.Name)]
public sealed class EditOutageTests(Browser browser, HostedCluster hosted)
{
    [SkippableFact]
    public async Task Save_LeaderChanges_WritesTheTextOnce()
    {
        await using var user = await hosted.VisitAsync(browser);
        var page = await EditAsync(user, "/edited/leader");
        var store = hosted.Cluster.DefaultStore;
        var leader = await store.LeaderAsync();
        try
        {
            await store.PartitionNodeAsync(hosted.Cluster.Nodes.ToList().IndexOf(leader));
            Assert.NotSame(leader, await store.LeaderAsync());
            await SendSaveAsync(page);
        }
        finally
        {
            await store.HealAsync();
        }

        await RequireOneSaveAsync(user, "/edited/leader");
    }

    [SkippableFact]
    public async Task Save_QuorumIsLost_KeepsTheTextAndWritesItOnce()
    {
        await using var user = await hosted.VisitAsync(browser);
        var page = await EditAsync(user, "/edited/quorum");
        hosted.Cluster.DefaultStore.LoseQuorum();
        try
        {
            await SendSaveAsync(page);
            await user.Expect("standing").ToContainTextAsync("no quorum");
            await user.Expect("editor").ToHaveValueAsync("new");
        }
        finally
        {
            await hosted.Cluster.DefaultStore.HealAsync();
        }

        await RequireOneSaveAsync(user, "/edited/quorum");
    }

    [SkippableTheory]
    [InlineData("Retry", 1)]
    [InlineData("Discard", 0)]
    public async Task Repair_QuorumIsLost_ReportsThatAndCanBeRepeated(string command, int queued)
    {
        await using var user = await hosted.VisitAsync(browser);
        var root = $"/orleans-stream/outage/{command}";
        await hosted.Client.CreateAsync($"{root}/failed/0/0000000000000001", "batch/1 orders 1 0\nevents");
        var page = await user.OpenAsync($"/streams?service=outage&provider={command}&stream=orders/1");
        await page.Batch("Failed").ExactButton(command).ClickAsync();
        hosted.Cluster.DefaultStore.LoseQuorum();
        try
        {
            await page.GetByTestId("agree").ClickAsync();
            await Assertions.Expect(page.GetByRole(AriaRole.Dialog)).ToContainTextAsync("did not complete: no majority");
            Assert.DoesNotContain("fresh=false", await page.ContentAsync(), StringComparison.Ordinal);
        }
        finally
        {
            await hosted.Cluster.DefaultStore.HealAsync();
        }

        await hosted.Client.RevisionAsync();
        await page.GetByTestId("agree").ClickAsync();

        await user.Expect("repair-result").ToContainTextAsync("1 batch.");
        Assert.Equal(queued, await hosted.Client.WalkAsync($"{root}/**").CountAsync());
        await hosted.Client.DeleteAsync($"{root}/0/0000000000000001", Revision.Clobber);
    }

    private static async Task SendSaveAsync(IPage page) =>
        await page.RunAndWaitForRequestAsync(() => page.GetByTestId("save").ClickAsync(), request => request.Method == "PUT");

    private static async Task RequireOneSaveAsync(Visitor user, string path)
    {
        // The first save may outlast the fault or fail. After a failure, the user saves again.
        await user.Page.UntilAsync(
            """
            () => {
                const save = document.querySelector('[data-testid=save]');
                if (save?.checkVisibility()) { save.click(); }
                return save === null;
            }
            """);

        await user.Expect("value").ToContainTextAsync("new");
        var versions = await user.Page.EvaluateAsync<string[]>(
            "async path => (await (await fetch(`/api/history?path=${path}`)).json()).versions.map(version => version.value)",
            path);
        Assert.Equal(["new", "old"], versions);
        Assert.Empty(user.Faults);
    }

    private async Task<IPage> EditAsync(Visitor user, string path)
    {
        await hosted.Client.SetAsync(path, "old", Revision.Clobber);
        await user.Page.NavigateAsync($"/tree{path}");
        await user.Page.TypeDraftAsync("new");
        return user.Page;
    }
}
