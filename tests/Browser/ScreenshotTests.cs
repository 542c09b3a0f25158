using Microsoft.Playwright;

namespace Orleans.Doozer.Viewer.BrowserTests;

/// <summary>Takes the README's screenshots, using three nodes with some files and load.</summary>
[Collection(OneBrowser.Name)]
[Trait(Tier.Name, Tier.Scheduled)]
public sealed class ScreenshotTests(Browser browser)
{
    private const string Config =
        """{"service":"checkout","replicas":4,"timeoutMs":250,"regions":["eu-west","us-east"],"features":{"newCart":true,"betaSearch":false},"owner":null}""";

    [SkippableFact]
    public async Task Screenshots_OfAClusterUnderLoad_AreTaken()
    {
        var folder = Environment.GetEnvironmentVariable("DOOZER_SCREENSHOTS") ?? "artifacts/screenshots";
        folder = Path.GetFullPath(folder, Programs.Root);
        await using var site = await Site.StartAsync(browser, nodes: 3, readWrite: Site.ReadWrite);
        await FillAsync(site);
        using var stop = new CancellationTokenSource();
        var load = LoadAsync(site, stop.Token);

        var page = await site.OpenSignedInAsync("/tree/app/checkout/config.json", Site.ReadWrite);
        await page.Locator(".json-key").First.WaitForAsync();
        await page.Row("jobs").ClickAsync();
        await page.Row("nightly-0").WaitForAsync();
        await page.Row("config.json").ClickAsync();
        await page.Locator(".json-key").First.WaitForAsync();
        await TakeAsync(page, folder, "tree");
        await page.GotoAsync(site.Address + "/");
        await Assertions.Expect(page.GetByTestId("first-look")).ToContainTextAsync("one more node may fail", new() { Timeout = 60_000 });
        await Assertions.Expect(page.GetByTestId("first-changes")).ToContainTextAsync("/app/motd");
        await Assertions.Expect(page.GetByTestId("first-waiting")).ToContainTextAsync("nightly-report");
        await TakeAsync(page, folder, "overview");
        await page.GotoAsync(site.Address + "/cluster");
        await Assertions.Expect(page.Locator(".verdict")).ToContainTextAsync("3 of 3 voters are reachable", new() { Timeout = 60_000 });
        await TakeAsync(page, folder, "cluster");
        await page.GotoAsync(site.Address + "/paxos");
        await page.Locator(".slots [data-focus=true] [data-cell=accepted]").First.WaitForAsync();
        await page.Locator(".message").First.WaitForAsync();
        await TakeAsync(page, folder, "paxos");
        await stop.CancelAsync();
        await load;
    }

    private static async Task FillAsync(Site site)
    {
        var now = DateTimeOffset.UtcNow;
        await site.Client.SetAsync("/lock/nightly-report/0000000000000001", $"{now.AddMinutes(-12):yyyy-MM-ddTHH:mm:ssZ} db1 ./report.sh");
        await site.Client.SetAsync("/lock/nightly-report/0000000000000002", $"{now.AddMinutes(-2):yyyy-MM-ddTHH:mm:ssZ} db3 ./report.sh");
        await site.Client.SetManyAsync(8, 4, i => ($"/jobs/nightly-{i}", "state=waiting\n"));
        await site.Client.SetManyAsync(6, 3, i => ($"/services/web/{i}/addr", $"10.0.0.{i}:80"));
        await site.Client.SetAsync("/elections/scheduler", "db1", "scheduler@db1");
        await site.Client.SetAsync("/app/motd", "Build carefully.\n", "alice@laptop");
        await site.Client.SetAsync("/app/checkout/old.json", "{}", "deploy@ci");
        await site.Client.DeleteAsync("/app/checkout/old.json", "deploy@ci");
        await site.Client.SetAsync("/app/checkout/config.json", Config, "deploy@ci");
    }

    private static Task LoadAsync(Site site, CancellationToken stop) => Task.Run(
        async () =>
        {
            for (var i = 0; !stop.IsCancellationRequested; i++)
            {
                await site.Client.SetAsync($"/jobs/nightly-{i % 2}", $"state=running\nstep={i}\n", "runner@db1");
                await Task.Delay(TimeSpan.FromMilliseconds(40), CancellationToken.None);
            }
        },
        CancellationToken.None);

    private static async Task TakeAsync(IPage page, string folder, string name)
    {
        var file = Path.Combine(folder, $"{name}.png");
        await page.ScreenshotAsync(new() { Path = file });
        Assert.True(new FileInfo(file).Length < 200 * 1024, $"{file} is larger than 200 KB");
    }
}
