using System.Text.Json;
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
            """{"plan":{"cron":"0 2 * * *","zone":"UTC"},"next":"2126-12-22T02:00:00+00:00","isPaused":false,"colour":"blue","last":{"turn":{"first":"2026-12-21T02:00:00+00:00","due":"2026-12-21T02:00:00+00:00","count":1,"attempt":1},"began":"2026-12-21T02:00:00+00:00","ended":"2026-12-21T02:00:00+00:00","owner":"db1","error":"no paper"}}""");
        await site.Client.SetAsync("/job/%/state", "rubbish");
        var page = await site.OpenSignedInAsync("/jobs", Site.ReadWrite);
        var job = page.GetByTestId("job").Filter(new() { HasText = "a report" });
        await Assertions.Expect(job.GetByTestId("job-state")).ToHaveTextAsync("Failed");
        await Assertions.Expect(job).ToContainTextAsync("0 2 * * *");
        await Assertions.Expect(job).ToContainTextAsync("failed in its last run: no paper");

        await job.GetByRole(AriaRole.Button, new() { Name = "Pause" }).ClickAsync();
        await Assertions.Expect(job.GetByTestId("job-state")).ToHaveTextAsync("Paused");
        await job.GetByRole(AriaRole.Button, new() { Name = "Resume" }).ClickAsync();
        await Assertions.Expect(job.GetByTestId("job-state")).ToHaveTextAsync("Failed");
        await job.GetByRole(AriaRole.Button, new() { Name = "Run now" }).ClickAsync();
        await Assertions.Expect(job.GetByTestId("job-state")).ToHaveTextAsync("Pending");
        await site.Client.SetAsync("/job/a%20report/claim", "2026-12-21T12:00:00Z db2 shop");

        await Assertions.Expect(job.GetByTestId("job-state")).ToHaveTextAsync("Running");
        await job.GetByRole(AriaRole.Button, new() { Name = "a report" }).ClickAsync();
        await Assertions.Expect(job).ToContainTextAsync("db2 shop");
        using var stored = JsonDocument.Parse(await site.Client.GetAsync("/job/a%20report/state"));
        var fields = stored.RootElement.EnumerateObject().Select(field => field.Name);
        Assert.Equal(["colour", "isPaused", "last", "plan", "turn", "unattendedSince"], fields.Order());
        Assert.False(stored.RootElement.GetProperty("isPaused").GetBoolean());
        Assert.Empty(site.Faults);
    }

    [SkippableFact]
    public async Task Jobs_OneExceedsItsTimeLimit_IsAWarningAndCanBeCanceled()
    {
        await using var site = await node.VisitAsync(browser);
        const string Time = "2020-01-01T02:00:00+00:00";
        const string Turn = $$"""{"first":"{{Time}}","due":"{{Time}}","count":1,"attempt":2}""";
        await site.Client.SetAsync("/job/hung/claim", "2020-01-01T02:00:00Z db2 shop");
        await site.Client.SetAsync("/job/hung/state", $$"""
            {"plan":{"cron":"0 2 * * *","zone":"UTC"},"turn":{{Turn}},
            "started":{"turn":{{Turn}},"began":"{{Time}}","owner":"db2 shop","timeLimit":"00:05:00"},
            "history":[null,{"turn":{{Turn}},"began":"{{Time}}","ended":"{{Time}}","owner":"db1","outcome":"failed",
            "error":"<b>outer</b> ---> inner","exception":"at Report.Print()"}]}
            """);
        var page = await site.OpenSignedInAsync("/", Site.ReadWrite);
        var warnings = page.GetByTestId("first-soon");
        await Assertions.Expect(warnings).ToContainTextAsync("hung is still running");
        await Assertions.Expect(warnings).ToContainTextAsync("limit of 00:05:00");
        await page.SaveScreenshotAsync("overview-jobs");

        await warnings.GetByRole(AriaRole.Link, new() { Name = "hung" }).ClickAsync();

        var job = page.GetByTestId("job").Filter(new() { HasText = "hung" });
        await Assertions.Expect(job.GetByTestId("job-state")).ToHaveTextAsync("Timed out");
        await Assertions.Expect(job.GetByTestId("job-attempt")).ToContainTextAsync("<b>outer</b> ---> inner");
        await Assertions.Expect(job).ToContainTextAsync("at Report.Print()");
        await page.SaveScreenshotAsync("jobs-timed-out");
        await job.GetByRole(AriaRole.Button, new() { Name = "Cancel" }).ClickAsync();
        await job.GetByRole(AriaRole.Button, new() { Name = "Force cancel" }).ClickAsync();
        Assert.Contains($"\"cancel\":{{\"turn\":{Turn}", await site.Client.GetAsync("/job/hung/state"), StringComparison.Ordinal);
        Assert.NotEmpty(await site.Client.GetAsync("/job/hung/claim"));
        await page.GetByTestId("confirm-force").ClickAsync();
        await Wait.UntilAsync(async () => await site.Client.GetAsync("/job/hung/claim") == "", "the claim is deleted");
        await Assertions.Expect(job.GetByTestId("job-state")).ToHaveTextAsync("Canceled");
        Assert.Empty(site.Faults);
    }

    [SkippableFact]
    public async Task Cancel_AProcessStartsTheRunDuringTheClick_CancelsIt()
    {
        static string CreateState(int attempt) => $$$"""
            {"plan":{"cron":"0 2 * * *","zone":"UTC"},
            "turn":{"first":"2126-01-01T02:00:00Z","due":"2126-01-01T02:00:00Z","count":0,"attempt":{{{attempt}}}}}
            """;
        await using var site = await node.VisitAsync(browser);
        await site.Client.SetAsync("/job/starting/state", CreateState(attempt: 0));
        var page = await site.OpenAsAsync("/jobs?search=starting");
        await page.RouteAsync("**/api/job?*", async route =>
        {
            await site.Client.SetAsync("/job/starting/state", CreateState(attempt: 1));
            await route.ContinueAsync();
        });
        var job = page.GetByTestId("job").Filter(new() { HasText = "starting" });

        await job.ExactButton("Cancel").ClickAsync();

        await Assertions.Expect(job.GetByTestId("job-state")).ToHaveTextAsync("Canceled");
    }

    [SkippableTheory]
    [InlineData("resume", "Resume", true, "Interrupted", "interrupted")]
    [InlineData("cancel", "Cancel", false, "Canceled", "canceled")]
    [InlineData("run", "Run now", true, "Pending", "pending")]
    public async Task Command_ProcessDiedDuringARun_HasTheResultOfTheCli(
        string command, string button, bool isPaused, string badge, string status)
    {
        await using var site = await node.VisitAsync(browser);
        const string Time = "2020-01-01T02:00:00+00:00";
        const string Turn = $$"""{"first":"{{Time}}","due":"{{Time}}","count":1,"attempt":1}""";
        var state = $$$"""
            {"plan":{"cron":"0 2 * * *","zone":"UTC"},"isPaused":{{{JsonSerializer.Serialize(isPaused)}}},"turn":{{{Turn}}},
            "started":{"turn":{{{Turn}}},"began":"{{{Time}}}","owner":"db2 shop"}}
            """;
        await site.Client.SetAsync($"/job/cli-{command}/state", state);
        await site.Client.SetAsync($"/job/web-{command}/state", state);
        await RunCliAsync(site, command, $"cli-{command}");
        var expected = await DescribeAsync(site, $"cli-{command}");
        Assert.StartsWith($"{status}:", expected, StringComparison.Ordinal);
        var page = await site.OpenSignedInAsync($"/jobs?job=web-{command}", Site.ReadWrite);
        var job = page.GetByTestId("job").Filter(new() { HasText = $"web-{command}" });

        await job.GetByRole(AriaRole.Button, new() { Name = button, Exact = true }).ClickAsync();

        await Assertions.Expect(job.GetByTestId("job-state")).ToHaveTextAsync(badge);
        await Assertions.Expect(job.GetByTestId("job-paused")).ToBeVisibleAsync(new() { Visible = command == "run" });
        await Assertions.Expect(job.GetByTestId("job-attempt")).ToContainTextAsync("db2 shop");
        Assert.Equal(expected, await DescribeAsync(site, $"web-{command}"));
        await page.SaveScreenshotAsync($"jobs-{command}");
        Assert.Empty(site.Faults);
    }

    /// <summary>Returns a job's status and the outcomes of its attempts, as the CLI reports them.</summary>
    private static async Task<string> DescribeAsync(Site site, string name)
    {
        using var job = JsonDocument.Parse(await RunCliAsync(site, "show", name, "--json"));
        var outcomes = job.RootElement.GetProperty("history").EnumerateArray().Select(run => run.GetProperty("outcome"));
        return $"{job.RootElement.GetProperty("status")}: {string.Join(", ", outcomes)}";
    }

    private static async Task<string> RunCliAsync(Site site, params string[] arguments)
    {
        var result = await Programs.RunAsync(
            Programs.Doozer, ["jobs", .. arguments], uri: $"{site.Nodes[0].Uri}&sk={Site.ReadWrite}");
        Assert.True(result.ExitCode == 0, result.Error);
        return result.Output;
    }
}
