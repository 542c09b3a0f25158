using Microsoft.Playwright;
using Orleans.Doozer.TestingHost;

namespace Orleans.Doozer.Viewer.BrowserTests;

/// <summary>Tests the store selector on an embedded silo with two stores.</summary>
[Collection(OneBrowser.Name)]
public sealed class StoreTests(Browser browser)
{
    [SkippableFact]
    public async Task Selector_ChoosesAnotherStore_ShowsAndEditsOnlyThatStore()
    {
        Browser.Require();
        var address = $"127.0.0.1:{TestPorts.Take()}";
        await using var cluster = await DoozerTestCluster.StartAsync(1, options =>
        {
            options.StartTimeout = TestTimes.Hang;
            options.ConfigureNode = (_, node) => node.Stores.Add("prices");
            options.ConfigureSilo = silo => silo.AddDoozerEndpoints(
                endpoints => (endpoints.Web, endpoints.ReadWriteSecret, endpoints.Insecure) = (address, Site.ReadWrite, true));
        });
        var prices = cluster.ClusterClient.GetDoozer("prices");
        await cluster.Client.SetAsync("/item", "in default", Revision.Missing);
        await prices.SetAsync("/item", "in prices", Revision.Missing);
        await using var context = await browser.NewContextAsync(new() { ViewportSize = new() { Width = 1280, Height = 800 } });
        var page = await context.NewPageAsync();
        await page.GotoAsync($"http://{address}/signin");
        await page.GetByTestId("secret").FillAsync(Site.ReadWrite);
        await page.GetByTestId("secret").PressAsync("Enter");
        await page.GetByRole(AriaRole.Button, new() { Name = "Sign out" }).WaitForAsync();
        await page.GotoAsync($"http://{address}/tree/item");
        await Assertions.Expect(page.Value()).ToContainTextAsync("in default");

        await page.GetByLabel("Store", new() { Exact = true }).SelectOptionAsync("prices");
        await Assertions.Expect(page).ToHaveURLAsync($"http://{address}/stores/prices/tree");
        await page.Row("item").ClickAsync();

        await Assertions.Expect(page).ToHaveURLAsync($"http://{address}/stores/prices/tree/item");
        await Assertions.Expect(page.Value()).ToContainTextAsync("in prices");
        await prices.SetAsync("/item", "changed live", Revision.Clobber);
        await Assertions.Expect(page.Value()).ToContainTextAsync("changed live");
        await page.GetByTestId("edit").ClickAsync();
        await page.GetByTestId("editor").FillAsync("edited");
        await page.GetByTestId("save").ClickAsync();
        await Wait.UntilAsync(async () => (await prices.GetAsync("/item"))!.Text == "edited", "the edit reaches the store");
        Assert.Equal("in default", (await cluster.Client.GetAsync("/item"))!.Text);

        // Signing out discards the drafts of every store, so it asks in every store.
        await page.TypeDraftAsync("unsaved");
        await page.GotoAsync($"http://{address}/tree");
        await page.Button("Sign out").ClickAsync();
        await Assertions.Expect(page.Button("Discard and sign out")).ToBeVisibleAsync();
    }
}
