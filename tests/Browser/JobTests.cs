using Microsoft.Playwright;

namespace Orleans.Doozer.Viewer.BrowserTests;

[Collection(OneBrowser.Name)]
public sealed class JobTests(Browser browser, SharedWritableNode node)
{
    [SkippableFact]
    public async Task Jobs_UserPausesAndRunsOne_WritesWhatItsProcessesRead()
    {
        await using var site = await node.VisitAsync(browser);
        await site.Client.SetAsync(
            "/job/a%20report/state",
            """{"plan":{"cron":"0 2 * * *","zone":"UTC"},"next":"2026-12-22T02:00:00+00:00","isPaused":false,"colour":"blue","last":{"turn":{"first":"2026-12-21T02:00:00+00:00","due":"2026-12-21T02:00:00+00:00","count":1,"attempt":1},"began":"2026-12-21T02:00:00+00:00","ended":"2026-12-21T02:00:00+00:00","owner":"db1","error":"no paper"}}""");
        await site.Client.SetAsync("/job/%/state", "rubbish");
        var page = await site.OpenSignedInAsync("/jobs", Site.ReadWrite);
        var job = page.GetByTestId("job");
        await Assertions.Expect(job).ToContainTextAsync("next at 2026-12-22 02:00:00 UTC");
        await Assertions.Expect(job).ToContainTextAsync("failed: no paper");

        await job.GetByRole(AriaRole.Button, new() { Name = "Pause" }).ClickAsync();
        await Assertions.Expect(job.GetByTestId("job-state")).ToHaveTextAsync("paused");
        await job.GetByRole(AriaRole.Button, new() { Name = "Resume" }).ClickAsync();
        await Assertions.Expect(job.GetByTestId("job-state")).ToHaveTextAsync("waits");
        await job.GetByRole(AriaRole.Button, new() { Name = "Run now" }).ClickAsync();
        await Assertions.Expect(job.GetByTestId("job-state")).ToHaveTextAsync("begins");
        await site.Client.SetAsync("/job/a%20report/claim", "2026-12-21T12:00:00Z db2 shop");

        await Assertions.Expect(job.GetByTestId("job-state")).ToHaveTextAsync("runs");
        await Assertions.Expect(job).ToContainTextAsync("db2 shop");
        Assert.Matches("^{\"plan\":{\"cron\":\"0 2 \\* \\* \\*\",\"zone\":\"UTC\"},\"isPaused\":false,\"colour\":\"blue\",.*\"turn\":{\"first\":", await site.Client.GetAsync("/job/a%20report/state"));
        Assert.Empty(site.Faults);
    }
}
