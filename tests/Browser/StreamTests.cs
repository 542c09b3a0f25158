using System.Text.RegularExpressions;
using System.Web;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace Orleans.Doozer.Viewer.BrowserTests;

/// <summary>The page for streams, on files that the tests write. Each test has a service of its own.</summary>
[Collection(OneBrowser.Name)]
public sealed class StreamTests(Browser browser, SharedWritableNode node)
{
    [SkippableFact]
    public async Task Discard_OfTheBlockingBatch_SaysWhatStaysAndADoubleClickSendsOneCommand()
    {
        await using var site = await node.VisitAsync(browser);
        var address = await site.AddBlockingBatchAsync("blocked", 1, "orders 1", "no paper");
        await site.AddBatchAsync("blocked", 2, "orders 1");
        await site.AddBatchAsync("blocked", 3, "orders 1");
        var page = await site.OpenAsAsync(address);
        var commands = 0;
        page.Request += (_, request) => commands += request.Method == "POST" ? 1 : 0;
        await Expect(page.GetByTestId("batch-event")).ToContainTextAsync("9007199254740993");
        await Expect(page.Batch("Blocking").ExactButton("Retry")).ToBeHiddenAsync();

        await page.Button("Discard all, including healthy").ClickAsync();
        await Expect(page.GetByRole(AriaRole.Dialog)).ToContainTextAsync("including healthy ones");
        await page.SaveScreenshotAsync("streams-discard-all");
        await page.Button("Cancel").ClickAsync();
        await page.Batch("Blocking").ExactButton("Discard").DblClickAsync();
        await Expect(page.GetByRole(AriaRole.Dialog)).ToContainTextAsync("2 other queued batches");
        await Expect(page.GetByRole(AriaRole.Dialog)).ToContainTextAsync("still be delivered");
        await page.ShowOnAPhoneAsync("streams-discard");
        await page.GetByTestId("agree").DblClickAsync();

        await Expect(page.GetByTestId("repair-result")).ToHaveTextAsync("Discarded 1 batch.");
        await Expect(page.GetByTestId("repair-result")).ToBeFocusedAsync();
        await Expect(page.GetByTestId("batch").GetByRole(AriaRole.Heading, new() { Level = 2 }))
            .ToHaveTextAsync(["Batch 2", "Batch 3"]);
        Assert.Equal(1, commands);
        Assert.Empty(site.Faults);
    }

    [SkippableFact]
    public async Task Discard_OfAWaitingBatch_WarnsThatItMayBeHealthyAndOrdersTheSteps()
    {
        await using var site = await node.VisitAsync(browser);
        var page = await site.OpenAsAsync(await site.AddBlockingBatchAsync("hanging", 1, "orders 1", "no answer", "TimedOut"));

        await page.Batch("Waiting").ExactButton("Discard").ClickAsync();

        await Expect(page.GetByRole(AriaRole.Dialog)).ToContainTextAsync("It may be healthy");
        await Expect(page.GetByRole(AriaRole.Dialog)).ToContainTextAsync("hang again, and then restart its silo");
        await page.GetByTestId("agree").ClickAsync();
        await Expect(page.GetByTestId("repair-result")).ToHaveTextAsync("Discarded 1 batch.");
        Assert.Empty(site.Faults);
    }

    [SkippableFact]
    public async Task Discard_OfAnOverdueBatch_KeepsTheScheduledOne()
    {
        await using var site = await node.VisitAsync(browser);
        await site.AddBatchAsync("later", 1, "later 1", "delayed/0032000000000000-0");
        await site.AddBatchAsync("later", 2, "later 1", "delayed/0001000000000000-0");
        var page = await site.OpenAsAsync("/streams");
        await Expect(page.Stream("later/1").Locator("[data-label=Scheduled]")).ToHaveTextAsync(new Regex("^2due "));
        await page.SaveScreenshotAsync("streams-scheduled");
        await page.Stream("later/1").GetByRole(AriaRole.Link).ClickAsync();

        await page.Batch("Overdue").ExactButton("Discard").ClickAsync();
        await page.GetByTestId("agree").ClickAsync();

        await Expect(page.GetByTestId("stream-summary")).ToContainTextAsync("1 scheduled batch, the first due 2984-");
        await Expect(page.GetByTestId("batch").GetByTestId("stream-state")).ToHaveTextAsync(["Scheduled"]);
        Assert.Empty(site.Faults);
    }

    [SkippableFact]
    public async Task Discard_OfANamedTimeout_ShowsItsNameAndGrainAsTextAndDeletesItsPointer()
    {
        const string Place = "0032000000000000-0";
        await using var site = await node.VisitAsync(browser);
        var address = await site.AddBatchAsync("named", 1, "sessions 1", $"delayed/{Place}");
        var pointer = await AddTimeoutAsync(2, "<b>expiry</b>", "session/<i>ann");
        await AddTimeoutAsync(4, "renewal", "session/bob");
        var page = await site.OpenAsAsync(address);
        await Expect(page.GetByTestId("batch-timeout")).ToHaveTextAsync(
            ["", "Timeout <b>expiry</b> of the grain session/<i>ann", "Timeout renewal of the grain session/bob"]);
        await page.SaveScreenshotAsync("streams-named");

        await page.Batch("expiry").ExactButton("Discard").ClickAsync();
        await page.GetByTestId("agree").ClickAsync();

        await Expect(page.GetByTestId("batch-timeout")).ToHaveTextAsync(["", "Timeout renewal of the grain session/bob"]);
        Assert.Equal("", await site.Client.GetAsync(pointer));
        Assert.Empty(site.Faults);

        async Task<string> AddTimeoutAsync(int id, string name, string grain)
        {
            await site.AddBatchAsync("named", id, "sessions 1", $"delayed/{Place}");
            var path = $"/orleans-stream/named/events/timeouts/state.name{id}.{Place}/{id + 1:D16}";
            await site.Client.SetAsync(path, $$"""{"name":"{{name}}","grain":"{{grain}}"}""");
            return path;
        }
    }

    [SkippableFact]
    public async Task DiscardAllFailed_ABatchFailsDuringTheConfirmation_KeepsItAndTheQueuedOnes()
    {
        await using var site = await node.VisitAsync(browser);
        await site.AddFailedBatchAsync("seen", 1, "seen 1", "no paper");
        await site.AddBlockingBatchAsync("seen", 2, "seen 2", "no paper");
        await site.AddFailedBatchAsync("neighbor", 3, "seen 3", "no paper");
        var page = await site.OpenAsAsync("/streams");
        await page.GetByTestId("provider").Filter(new() { HasText = "seen" }).ExactButton("Discard all failed").ClickAsync();
        await site.AddFailedBatchAsync("seen", 4, "seen 4", "no paper");
        await Expect(page.Stream("seen/4")).ToBeVisibleAsync();

        await page.Button("Discard 1 failed batch").ClickAsync();

        await Expect(page.Stream("seen/").GetByRole(AriaRole.Link)).ToHaveTextAsync(["seen/2", "seen/3", "seen/4"]);
        Assert.Empty(site.Faults);
    }

    [SkippableFact]
    public async Task DiscardAll_OneBatchFailsAndOneIsDeliveredDuringTheConfirmation_AccountsForBoth()
    {
        const string Queue = "/orleans-stream/counted/events/0";
        await using var site = await node.VisitAsync(browser);
        await site.AddBatchAsync("counted", 1, "counted 1");
        await site.AddBatchAsync("counted", 2, "counted 1");
        var page = await site.OpenAsAsync(await site.AddBatchAsync("counted", 3, "counted 1"));
        await page.Button("Discard all, including healthy").ClickAsync();
        await site.Client.DeleteAsync($"{Queue}/{1:D16}");
        await site.Client.DeleteAsync($"{Queue}/{2:D16}");
        await site.AddFailedBatchAsync("counted", 2, "counted 1", "no paper");

        await page.Button("Discard 3 batches").ClickAsync();

        await Expect(page.GetByTestId("repair-result"))
            .ToHaveTextAsync(new Regex(@"^Discarded 1 batch\. Kept 1 batch .*\. 1 batch had already"));
        Assert.Empty(site.Faults);
    }

    [SkippableFact]
    public async Task DiscardAll_NodeExaminesOnlyAPart_ReportsThatBatchesMayRemain()
    {
        await using var site = await node.VisitAsync(browser);
        await site.AddBatchAsync("partial", 1, "partial 1");
        var page = await site.OpenAsAsync(await site.AddBatchAsync("partial", 2, "partial 1"));
        await page.RouteAsync(
            new Regex("command=discard"),
            route => route.FulfillAsync(new() { Json = new { done = 1, kept = 0, remaining = 0, unexamined = 5 } }));
        await page.Button("Discard all, including healthy").ClickAsync();

        await page.Button("Discard 2 batches").ClickAsync();

        await Expect(page.GetByTestId("repair-result")).ToContainTextAsync("1 batch may remain");
    }

    [SkippableFact]
    public async Task List_KeysDifferInWhatCannotBeSeen_ShowsDifferentNamesThatItsSearchFinds()
    {
        string[] keys =
        [
            "a%20b%2Fc", "a%20%20b%2Fc", "a%20b%2Fc%20", "%20a%20b%2Fc", "a%C2%A0b%2Fc", "a%2520%2520b%2Fc", "a%E2%80%8B%20b%2Fc",
            "%C3%A9", "e%CC%81", "%FE", "%FF", $"{new string('k', 600)}1", $"{new string('k', 600)}2",
        ];
        string[] streams = [.. keys.Select(key => $"alike {key}"), "alike%2Fa%20b c"];
        await using var site = await node.VisitAsync(browser);
        await Task.WhenAll(streams.Select((stream, index) => site.AddBatchAsync("alike", index + 1, stream)));
        var page = await site.OpenAsAsync("/streams?search=alike");
        var links = page.GetByTestId("stream").GetByRole(AriaRole.Link);
        await Expect(links).ToHaveCountAsync(streams.Length);

        var names = await links.AllInnerTextsAsync();

        Assert.Distinct(names.Select(name => name.Trim().Replace('\u00a0', ' ').Replace("\u200b", "").Normalize()));
        Assert.Contains("alike/a b/c", names);
        foreach (var (index, name) in names.Index())
        {
            var found = await site.CallAsync(HttpMethod.Get, $"/api/streams?service=alike&search={Uri.EscapeDataString(name)}");
            var stream = HttpUtility.ParseQueryString((await links.Nth(index).GetAttributeAsync("href"))!)["stream"];
            Assert.Contains(found.GetProperty("streams").EnumerateArray(), row => row.GetProperty("stream").ValueEquals(stream));
        }
    }

    [SkippableFact]
    public async Task List_UserOpensAStreamAndReturnsOrReloads_KeepsItsPositionAndItsSearch()
    {
        await using var site = await node.VisitAsync(browser);
        await Task.WhenAll(Enumerable.Range(10, 30).Select(id => site.AddBatchAsync("scrolled", id, $"scrolled {id}")));
        var page = await site.OpenAsAsync("/streams");
        await page.GetByTestId("search").FillAsync("scrolled/");
        await Expect(page.GetByTestId("stream")).ToHaveCountAsync(30);
        await page.GetByTestId("stream").Last.GetByRole(AriaRole.Link).ClickAsync();
        await Expect(page.GetByTestId("batch")).ToHaveCountAsync(1);

        await page.GoBackAsync();

        await Expect(page.GetByTestId("stream").Last).ToBeInViewportAsync();
        await page.ReloadAsync();
        await Expect(page.GetByTestId("search")).ToHaveValueAsync("scrolled/");
        Assert.Empty(site.Faults);
    }

    [SkippableFact]
    public async Task Retry_IsSlowAndFails_ReportsBothEvenIfTheDialogIsClosed()
    {
        await using var site = await node.VisitAsync(browser);
        var page = await site.OpenAsAsync(await site.AddFailedBatchAsync("refused", 1, "orders 1", "no paper"));
        var failure = new TaskCompletionSource();
        await page.RouteAsync("**/api/stream?*command=retry", async route =>
        {
            await failure.Task;
            await route.FulfillAsync(new() { Status = 503, Json = new { error = new { message = "no quorum" } } });
        });
        var dialog = Expect(page.GetByRole(AriaRole.Dialog));
        await page.Button("Retry failed").ClickAsync();
        await dialog.ToContainTextAsync("has no list of the subscribers that handled it");

        await page.GetByTestId("agree").ClickAsync();
        await dialog.ToContainTextAsync("Retrying...");
        await page.Keyboard.PressAsync("Escape");
        failure.SetResult();
        await Expect(page.GetByTestId("repair-result")).ToHaveTextAsync("The retry did not complete: no quorum");
        await page.Button("Retry failed").ClickAsync();
        await page.GetByTestId("agree").ClickAsync();
        await dialog.ToContainTextAsync("The retry did not complete: no quorum");
        await page.UnrouteAllAsync();
        await page.GetByTestId("agree").ClickAsync();

        await Expect(page.GetByTestId("repair-result")).ToHaveTextAsync("Retried 1 batch.");
        await Expect(page.GetByTestId("batch").GetByTestId("stream-state")).ToHaveTextAsync("Queued");
        Assert.Empty(site.Faults);
    }

    [SkippableFact]
    public async Task DiscardAll_MoreBatchesThanOneRequestTakes_DiscardsAll()
    {
        await using var site = await node.VisitAsync(browser);
        await site.Client.SetManyAsync(
            5100, 200, i => ($"/orleans-stream/many/events/0/{i + 2:D16}", "batch/1 orders 1 0\nevents"));
        var page = await site.OpenAsAsync(await site.AddBatchAsync("many", 1, "orders 1"));
        await Expect(page.GetByTestId("list-count")).ToHaveTextAsync("Showing 100 of 5,101.");

        await page.Button("Discard all, including healthy").ClickAsync();
        await page.Button("Discard 5,101 batches").ClickAsync();

        await Expect(page.GetByTestId("repair-result")).ToHaveTextAsync("Discarded 5,101 batches.");
        await Expect(page.GetByTestId("stream-summary")).ToContainTextAsync("no queued or failed events");
    }

    [SkippableTheory]
    [InlineData("createStreamFeed(http, filter, () => {})")]
    [InlineData("createBatchFeed(http, {}, filter, () => {})")]
    public async Task Feed_BacklogIsLarge_PollsLessOften(string feed)
    {
        await using var site = await node.VisitAsync(browser);
        var page = await site.OpenAsync("/signin");
        var measurePause = $$"""
            async (backlog) => {
                const feeds = await import('/js/views/streams/stream-feeds.js');
                const http = { get: async () => ({ providers: [{ backlog, failed: 0 }], examined: backlog }) };
                const filter = { limit: 100, search: '', onlyProblems: false };
                const original = setTimeout;
                const pause = await new Promise((resolve) => {
                    window.setTimeout = (_, delay) => resolve(delay);
                    feeds.{{feed}}.start();
                });
                window.setTimeout = original;
                return pause;
            }
            """;

        var small = await page.EvaluateAsync<double>(measurePause, 10);
        var large = await page.EvaluateAsync<double>(measurePause, 100_000);

        Assert.True(large > small, $"the pause was {small} ms for a small backlog, and {large} ms for a large one");
    }

    [SkippableFact]
    public async Task Pages_StoredTextIsMarkupOrInvisible_ShowItAsText()
    {
        await using var site = await node.VisitAsync(browser);
        await site.AddFailedBatchAsync("markup", 1, "%3Cimg%3E %E2%80%AE%26x%3D1", "<img src=x>\u202e");
        var page = await site.OpenAsAsync("/streams");

        await page.Stream("<img src=x>U+202E").GetByRole(AriaRole.Link, new() { Name = "%3Cimg%3E/%E2%80%AE" }).ClickAsync();

        await Expect(page.GetByTestId("batch-failure")).ToContainTextAsync("<img src=x>U+202E");
        await page.Button("Discard failed").ClickAsync();
        await Expect(page.GetByRole(AriaRole.Dialog)).ToContainTextAsync("%3Cimg%3E/%E2%80%AE");
        await Expect(page.Locator("img")).ToHaveCountAsync(0);
        Assert.DoesNotContain('\u202e', (await page.Locator("body").TextContentAsync())!);
        Assert.Empty(site.Faults);
    }

    [SkippableFact]
    public async Task Event_IsStoredWithEscapes_IsShownWithOnlyThoseThatJsonNeeds()
    {
        await using var site = await node.VisitAsync(browser);
        var address = await site.AddFailedBatchAsync("escapes", 1, "orders 1", "Zoë +1 \U0001F600 \" \\u0041");

        var page = await site.OpenAsAsync(address);

        await Expect(page.GetByTestId("batch-event")).ToContainTextAsync("\"note\": \"Zoë +1 \U0001F600 \\\" \\\\u0041\"");
    }

    [SkippableFact]
    public async Task Batch_IsEncrypted_LeavesItsProvidersStreamsUnknownAndCanBeDiscarded()
    {
        const string Path = "/orleans-stream/secret/events/failed/0/0000000000000001";
        await using var site = await node.VisitAsync(browser);
        await site.Client.SetAsync(Path, "doozer:jwe:ciphertext");
        var page = await site.OpenAsAsync("/streams");

        await Expect(page.Stream("(encrypted)").Locator("[data-label=Age]")).ToContainTextAsync("failed");
        await page.GetByTestId("search").FillAsync("orders/secret");
        await Expect(page.GetByTestId("unsearched")).ToContainTextAsync("1 batch");
        await Expect(page.GetByTestId("list-count")).ToContainTextAsync("not all entries were searched");
        await page.NavigateAsync("/streams?service=secret&provider=events&stream=orders/secret");
        await Expect(page.GetByTestId("stream-summary")).ToContainTextAsync("is unknown, because its provider has encrypted");

        await page.GetByTestId("encryption").GetByRole(AriaRole.Link).ClickAsync();

        await Expect(page.GetByTestId("batch")).Not.ToContainTextAsync("published");
        await Expect(page.GetByTestId("batch")).ToContainTextAsync($"doozer streams show {Path}");
        await page.ShowOnAPhoneAsync("streams-encrypted");
        await page.Button("Discard failed").ClickAsync();
        await Expect(page.GetByRole(AriaRole.Dialog)).ToContainTextAsync("all encrypted streams");
        await page.GetByTestId("agree").ClickAsync();
        await Expect(page.GetByTestId("batch")).ToHaveCountAsync(0);
        Assert.Empty(site.Faults);
    }

    [SkippableFact]
    public async Task Streams_TokenMayWriteOneServiceAndReadAnother_OfferCommandsOnlyForTheFirst()
    {
        await using var site = await node.VisitAsync(browser);
        await site.AddFailedBatchAsync("writable", 1, "orders 1", "no paper");
        await site.AddFailedBatchAsync("denied", 2, "orders 1", "no paper");
        var readable = await site.AddFailedBatchAsync("readable", 3, "orders 1", "no paper");
        var token = await site.PermitAsync("streams", ["/orleans-stream/readable/**"], ["/orleans-stream/writable/**"]);

        var page = await site.OpenAsAsync("/streams", token.ToString());

        var providers = page.GetByTestId("provider");
        await Expect(providers).ToHaveCountAsync(2);
        await Expect(providers.ExactButton("Retry all failed")).ToHaveCountAsync(1);
        await Expect(providers.Filter(new() { HasText = "writable" }).ExactButton("Retry all failed")).ToBeVisibleAsync();
        await page.NavigateAsync(readable);
        await Expect(page.GetByTestId("batch-event")).ToBeVisibleAsync();
        await Expect(page.Locator("main").GetByRole(AriaRole.Button)).ToHaveTextAsync(["Batch 3"]);
        await Expect(page.GetByTestId("read-only")).ToBeVisibleAsync();
        await page.NavigateAsync(readable.Replace("readable", "denied", StringComparison.Ordinal));
        await Expect(page.GetByTestId("stream-summary")).ToContainTextAsync("lacks permission");
        await Expect(page.GetByTestId("batch")).ToHaveCountAsync(0);
        Assert.Empty(site.Faults);
    }
}
