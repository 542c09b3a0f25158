using System.Text;
using Google.Protobuf;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace Orleans.Doozer.Viewer.BrowserTests;

/// <summary>A restore yields the state that it names, or a conflict. A comparison uses whole values.</summary>
[Collection(OneBrowser.Name)]
public sealed class RestoreTests(Browser browser, SharedWritableNode node)
{
    [SkippableFact]
    public async Task TwoOperators_OnDifferentNodes_SeeEachOthersChangesAsConflicts()
    {
        await using var site = await Site.StartAsync(browser, nodes: 3, Site.ReadWrite, Site.ReadOnly);
        var lines = Enumerable.Range(0, 5000).Select(line => $"  \"setting-{line:0000}\": 1000,");
        var json = $"{{\n{string.Join('\n', lines)}\n  \"last\": 1\n}}";
        await site.Client.SetAsync("/app/json", json);
        await site.Client.SetAsync("/app/b", "good");
        var good = await site.Client.SetAsync("/app/a", "good");
        var ann = await site.OpenAsAsync($"{site.AddressOf(0)}/tree/app/json");
        var bob = await site.OpenAsAsync($"{site.AddressOf(1)}/tree/app/json");

        // They change lines on both sides of the end of a preview.
        await ReplaceInEditorAsync(ann, "setting-0001", "ann");
        await ReplaceInEditorAsync(bob, "setting-4999", "bob");
        await bob.GetByTestId("save").ClickAsync();
        await bob.GetByTestId("edit").WaitForAsync();
        await ann.GetByTestId("save").ClickAsync();
        await ann.GetByText("Differences, from theirs to yours").ClickAsync();
        await Expect(ann.Locator(".diff-summary span:not(.spacer)")).ToHaveTextAsync(["+2", "-2"]);
        await ann.SaveScreenshotAsync("conflict");
        await ann.Button("Discard mine").ClickAsync();

        await ann.NavigateAsync("/tree/app");
        await ann.CompareWithAsync(good);
        await bob.NavigateAsync("/tree/app/b");
        await Expect(bob.Value()).ToContainTextAsync("good");
        await bob.TypeDraftAsync("later");
        await bob.GetByTestId("save").ClickAsync();
        await Expect(bob.Value()).ToContainTextAsync("later");
        await site.Client.SetAsync("/app/c", "added");
        await Expect(ann.GetByTestId("pane")).ToContainTextAsync("4 entries");
        await ConfirmRestoreAsync(ann);
        await Expect(ann.Locator("dialog")).ToContainTextAsync("another client changed /app/c, /app/b");
        Assert.NotEqual(json, await site.Client.GetAsync("/app/json"));

        await ann.Button("Compare again").ClickAsync();
        await Expect(ann.GetByTestId("since-summary")).ToContainTextAsync("3 files");
        await ConfirmRestoreAsync(ann);
        await Expect(bob.Value()).ToContainTextAsync("good");
        Assert.Equal((json, ""), (await site.Client.GetAsync("/app/json"), await site.Client.GetAsync("/app/c")));
        Assert.Empty(site.Faults);
    }

    [SkippableFact]
    public async Task Undo_ChangeOfATransaction_UndoesAllOfIt()
    {
        await using var site = await node.VisitAsync(browser);
        var host = await site.Client.SetAsync("/paired/Host", "db1", "ann");
        var user = await site.Client.SetAsync("/paired/User", "one", "bob");
        var changes = new[]
        {
            new { path = "/paired/Host", revision = host, value = "db2" },
            new { path = "/paired/User", revision = user, value = "two" },
        };
        var committed = await site.CallAsync(HttpMethod.Post, "/api/transaction", new { changes });
        var page = await site.OpenAsAsync("/tree/paired");
        await page.CompareWithAsync(committed.GetProperty("revision").GetInt64() - 1);
        await Expect(page.GetByTestId("pane")).ToContainTextAsync("inside a transaction");
        await page.GetByTestId("show-log").ClickAsync();
        var top = page.GetByTestId("directory-log").Locator("li").First;
        await Expect(top.Locator("code")).ToHaveTextAsync(["/paired/User", "/paired/Host"]);
        await page.ShowOnAPhoneAsync("directory");

        await top.GetByRole(AriaRole.Button).ClickAsync();
        await Expect(page.GetByTestId("since-summary")).ToContainTextAsync("2 files");
        await ConfirmRestoreAsync(page);

        await Expect(page.GetByTestId("since-summary")).ToContainTextAsync("Restored");
        Assert.Equal(("db1", "one"), (await site.Client.GetAsync("/paired/Host"), await site.Client.GetAsync("/paired/User")));
    }

    [SkippableFact]
    public async Task Restore_DirectoryWasDeleted_IsOfferedByItsHistory()
    {
        await using var site = await node.VisitAsync(browser);
        await site.Client.SetAsync("/erased/deep/x", "precious", "ann");
        var page = await site.OpenAsAsync("/tree/erased");
        await page.GetByTestId("since").SelectOptionAsync("0");
        await page.GetByTestId("compare").ClickAsync();
        await Expect(page.Locator("[data-testid=since-revision]:invalid")).ToBeFocusedAsync();
        await site.Client.DeleteAsync("/erased/deep/x", "bob");

        await page.GetByRole(AriaRole.Link, new() { Name = "its history" }).ClickAsync();
        await page.Button("Preview undoing").First.ClickAsync();
        await page.GetByTestId("restore-all").WaitForAsync();
        await page.ShowOnAPhoneAsync("deleted-directory");
        await ConfirmRestoreAsync(page);

        await Expect(page.GetByTestId("pane")).ToContainTextAsync("A directory with 1 entry");
        Assert.Equal("precious", await site.Client.GetAsync("/erased/deep/x"));
        Assert.Empty(site.Faults);
    }

    [SkippableFact]
    public async Task Restore_DirectoryWasOnceAFileAndItsDeletionSpansPages_RestoresAllOfIt()
    {
        await using var site = await node.VisitAsync(browser);
        await site.Client.SetAsync("/batched", "a file");
        await site.Client.DeleteAsync("/batched");
        await site.Client.SetManyAsync(60, 20, file => ($"/batched/{file}", "x"));
        foreach (var batch in Enumerable.Range(0, 60).Chunk(20))
        {
            await Task.WhenAll(batch.Select(file => site.Client.DeleteAsync($"/batched/{file}", "bob")));
        }

        var page = await site.OpenAsAsync("/history/batched");
        await Expect(page.Locator(".version")).ToHaveCountAsync(2);
        await Expect(page.GetByTestId("restore-all")).ToContainTextAsync("60");
        await page.SaveScreenshotAsync("file-and-directory");
        await ConfirmRestoreAsync(page);

        await Expect(page.GetByTestId("pane")).ToContainTextAsync("A directory with 60 entries");
        Assert.Empty(site.Faults);
    }

    [SkippableFact]
    public async Task History_BaseIsChosenOrARequestFails_ShowsOnlyTheVersionsThatItNames()
    {
        await using var site = await node.VisitAsync(browser);
        await site.Client.SetAsync("/compared/a", "ten", "ann@web-3");
        var middle = await site.Client.SetAsync("/compared/a", "twenty", "ann@web-3");
        await site.Client.SetAsync("/compared/a", "thirty", "deploy@build-server-12");
        await site.Client.SetAsync("/compared/b", "other");
        var page = await site.OpenAsAsync("/history/compared/a");
        var difference = page.GetByTestId("diff").Locator(".diff-text");
        await page.GetByLabel("Compare with", new() { Exact = true }).SelectOptionAsync($"{middle}");

        await page.Locator(".version").Nth(1).ClickAsync();
        await Expect(difference).ToHaveTextAsync(["ten", "twenty"]);
        await page.ShowOnAPhoneAsync("history");

        // A reload replaces the rows, so the page must find and measure one in a single step.
        await page.UntilAsync("() => document.querySelector('.version .preview').clientWidth > 200");

        await page.RouteAsync("**/api/history?*", route => route.AbortAsync(), new() { Times = 1 });
        await page.NavigateAsync("/history/compared/b");
        await page.Button("Try again").WaitForAsync();
        await Expect(difference).ToHaveCountAsync(0);
        await page.Button("Try again").ClickAsync();
        await Expect(difference).ToHaveTextAsync(["other"]);
    }

    [SkippableFact]
    public async Task History_OldestVersionOfAPage_IsComparedWithItsPredecessor()
    {
        await using var site = await node.VisitAsync(browser);
        await site.Client.SetManyAsync(51, 1, version => ("/paged/x", $"version {version}"));
        var page = await site.OpenAsAsync("/history/paged/x");

        await page.Locator(".version").Nth(49).ClickAsync();

        await Expect(page.GetByTestId("diff").Locator(".diff-text")).ToHaveTextAsync(["version 0", "version 1"]);
    }

    [SkippableFact]
    public async Task Value_IsNotUtf8AfterItsPreview_IsBinaryAndReportsAFailedLoad()
    {
        await using var site = await node.VisitAsync(browser);
        await site.Client.SetAsync("/latin/x", ByteString.CopyFrom(new string('a', 70_000) + "é", Encoding.Latin1));
        var page = await site.OpenAsAsync("/tree/latin/x");
        await Expect(page.Locator(".pane-facts")).ToContainTextAsync("binary");
        await page.RouteAsync("**/api/raw?*", route => route.AbortAsync());

        await page.Button("Load all").ClickAsync();

        await Expect(page.GetByTestId("pane")).ToContainTextAsync("Cannot load the whole value");
        Assert.Empty(site.Faults);
    }

    private static async Task ConfirmRestoreAsync(IPage page)
    {
        await page.GetByTestId("restore-all").ClickAsync();
        await page.GetByTestId("confirm-restore-all").ClickAsync();
    }

    private static async Task ReplaceInEditorAsync(IPage page, string old, string typed)
    {
        await page.GetByTestId("edit").ClickAsync();
        await page.GetByTestId("editor").EvaluateAsync(
            "(field, old) => field.setSelectionRange(field.value.indexOf(old), field.value.indexOf(old) + old.length)", old);
        await page.Keyboard.InsertTextAsync(typed);
    }
}
