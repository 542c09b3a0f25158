using System.Text.RegularExpressions;
using Google.Protobuf;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace Orleans.Doozer.Viewer.BrowserTests;

/// <summary>A page shows the details that the CLI has, and says so where it omits something.</summary>
[Collection(OneBrowser.Name)]
public sealed class DetailTests(Browser browser, SharedWritableNode node)
{
    [SkippableFact]
    public async Task Jobs_OneIsPausedAndOneIsMissing_ShowItsZoneItsHeldRetryAndTheAbsence()
    {
        await using var site = await node.VisitAsync(browser);
        const string Time = "\"2020-01-01T02:00:00Z\"";
        const string Turn = $$""" "turn":{"first":{{Time}},"due":{{Time}},"count":1,"attempt":1} """;
        await site.Client.SetAsync("/job/held/state", $$"""
            { "plan":{"cron":"0 2 * * *","zone":"Europe/Paris"}, "isPaused":true, "retry":{ {{Turn}}, "at":{{Time}}, "number":1 },
              "last":{ {{Turn}}, "began":{{Time}}, "ended":{{Time}}, "owner":"db1", "error":"no ink" } }
            """);

        var page = await site.OpenAsAsync("/jobs?job=held&job=gone");

        var job = page.GetByTestId("job").Filter(new() { HasText = "held" });
        await Expect(job.Locator("td.code")).ToHaveTextAsync("0 2 * * * (Europe/Paris)");
        await Expect(page.GetByText("once the job is resumed")).ToBeVisibleAsync();
        await Expect(page.GetByTestId("missing-job")).ToContainTextAsync("no job gone ");
        await site.Client.DeleteAsync("/job/held/state");
    }

    [SkippableFact]
    public async Task Lock_HasALongQueue_ShowsItAfterOneClick()
    {
        await using var site = await node.VisitAsync(browser);
        await site.Client.SetManyAsync(30, 10, number => ($"/lock/crowded/{number + 1:D16}", "2026-12-17T21:00:00Z db1"));
        var page = await site.OpenAsAsync("/locks");

        await page.GetByText("and 20 others behind them").ClickAsync();

        await Expect(page.Locator(".place")).ToHaveCountAsync(30);
        await Task.WhenAll(Enumerable.Range(1, 30).Select(number => site.Client.DeleteAsync($"/lock/crowded/{number:D16}")));
    }

    [SkippableFact]
    public async Task Services_BrowsersClockIsAhead_ShowTheAgeByTheNodesClock()
    {
        await using var site = await node.VisitAsync(browser);
        await site.Client.SetAsync("/service/skewed/1/http", "http://shop.invalid");
        var page = await site.OpenAsAsync("/tree");
        await page.EvaluateAsync("() => { const now = Date.now; Date.now = () => now() + 9e9; }");

        await page.NavigateAsync("/services?search=skewed");

        await Expect(page.GetByTestId("instance-age")).ToHaveTextAsync(new Regex(@"^\d+ s$"));
    }

    [SkippableFact]
    public async Task Space_PathEndsWithASlash_MeasuresTheDirectory()
    {
        await using var site = await node.VisitAsync(browser);
        await site.Client.SetAsync("/slashed/x", "value");

        var space = await site.CallAsync(HttpMethod.Get, "/api/space?path=/slashed/");

        Assert.Equal(1, space.GetProperty("files").GetInt32());
    }

    [SkippableFact]
    public async Task Stream_KeyHas100CjkCharacters_IsShownAsText()
    {
        await using var site = await node.VisitAsync(browser);
        var key = new string('注', 100);
        await site.AddBatchAsync("wide", 1, $"orders {Uri.EscapeDataString(key)}");
        var page = await site.OpenAsAsync("/streams?search=wide/events");

        await page.GetByRole(AriaRole.Link, new() { Name = $"orders/{key}" }).ClickAsync();

        await Expect(page.GetByTestId("batch")).ToHaveCountAsync(1);
    }

    [SkippableFact]
    public async Task History_OfABinaryValue_DistinguishesEqualLengthsAndAMissingFile()
    {
        await using var site = await node.VisitAsync(browser);
        await site.Client.SetAsync("/binary/detail", ByteString.CopyFrom(0xFF, 0, 1));
        await site.Client.SetAsync("/binary/detail", ByteString.CopyFrom(0xFF, 0, 2));
        var page = await site.OpenAsAsync("/history/binary/detail");
        await Expect(page.GetByText("They first differ at offset 2.")).ToBeVisibleAsync();

        await site.Client.DeleteAsync("/binary/detail");

        await Expect(page.GetByText("before, nothing now")).ToBeVisibleAsync();
    }

    [SkippableFact]
    public async Task Restore_OfOneFileOfATransaction_ShowsTheObjectionBeforeTheClick()
    {
        await using var site = await node.VisitAsync(browser);
        var revision = await site.Client.SetAsync("/paired/ann", "100");
        object[] changes = [new { path = "/paired/ann", revision, value = "60" }, new { path = "/paired/bob", revision = 0, value = "40" }];
        await site.CallAsync(HttpMethod.Post, "/api/transaction", new { changes });
        var page = await site.OpenAsAsync("/history/paired/ann");
        await page.Locator(".version").Last.ClickAsync();

        await page.GetByTestId("put-back").ClickAsync();

        await Expect(page.Locator("dialog")).ToContainTextAsync("choose /paired, which");
        Assert.Equal("60", await site.Client.GetAsync("/paired/ann"));
    }

    [SkippableFact]
    public async Task Conflict_UserContinuesEditing_KeepsTheOtherTextInViewAndSavesTheMergedOne()
    {
        await using var site = await node.VisitAsync(browser);
        await site.Client.SetAsync("/merged/x", "old");
        var page = await site.OpenAsAsync("/tree/merged/x");
        await page.TypeDraftAsync("mine");
        await site.Client.SetAsync("/merged/x", "their line");
        await page.GetByTestId("save").ClickAsync();

        await page.Button("Continue editing").ClickAsync();
        await Expect(page.GetByTestId("merged")).ToContainTextAsync("their line");
        await page.GetByTestId("editor").FillAsync("both lines");
        await page.SaveScreenshotAsync("editor-merge");
        await page.GetByTestId("save").ClickAsync();

        await Expect(page.Value()).ToContainTextAsync("both lines");
    }

    [SkippableFact]
    public async Task Value_IsLargeAndStartsWithCrlf_ClaimsThatOnlyForItsPreview()
    {
        await using var site = await node.VisitAsync(browser);
        await site.Client.SetAsync("/mixed/x", string.Concat(Enumerable.Repeat("a line of text\r\n", 40_000)) + "last\n");

        var page = await site.OpenAsAsync("/tree/mixed/x");

        await Expect(page.GetByText("The lines shown here end with CRLF.")).ToBeVisibleAsync();
    }

    [SkippableFact]
    public async Task Filter_HasTheFocusWhileTheUserGoesBack_ShowsTheEarlierText()
    {
        await using var site = await node.VisitAsync(browser);
        var page = await site.OpenAsAsync("/tree?filter=first");
        await page.NavigateAsync("/tree?filter=second");
        await Expect(page.GetByTestId("filter")).ToHaveValueAsync("second");
        await page.GetByTestId("filter").FocusAsync();

        await page.GoBackAsync();

        await Expect(page.GetByTestId("filter")).ToHaveValueAsync("first");
    }

    [SkippableFact]
    public async Task Denials_OfAFileAndOfACreation_NameThatFileAndThatAction()
    {
        await using var site = await node.VisitAsync(browser);
        await site.Client.SetAsync("/denied/x", "private");
        var token = await site.PermitAsync("denied", [], ["/elsewhere/**"]);
        var page = await site.OpenAsAsync("/tree/denied/x", token.ToString());
        await Expect(page.GetByText(new Regex("to read /denied/x$")).First).ToBeVisibleAsync();

        await page.GetByTestId("new-file").ClickAsync();
        await page.Locator("dialog input").FillAsync("/denied/y");
        await page.GetByTestId("create").ClickAsync();

        await Expect(page.GetByTestId("new-note")).ToContainTextAsync("to write /denied/y");
    }
}
