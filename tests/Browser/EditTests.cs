using Microsoft.Playwright;

namespace Orleans.Doozer.Viewer.BrowserTests;

[Collection(OneBrowser.Name)]
public sealed class EditTests(Browser browser, SharedWritableNode node)
{
    [SkippableFact]
    public async Task Edit_NoConcurrentWrite_SavesAndShowsTheNewRevision()
    {
        await using var site = await node.VisitAsync(browser);
        await site.Client.SetAsync("/saved/x", "first\r\nsecond\r\n");
        var page = await site.OpenSignedInAsync("/tree/saved/x", Site.ReadWrite);
        await page.GetByTestId("edit").ClickAsync();
        await page.GetByTestId("editor").FillAsync("first\nchanged\n");
        await page.GetByTestId("save").ClickAsync();
        await Assertions.Expect(page.Value()).ToContainTextAsync("changed");
        Assert.Equal("first\r\nchanged\r\n", await site.Client.GetAsync("/saved/x"));
        Assert.Empty(site.Faults);
    }

    [SkippableFact]
    public async Task Edit_ConcurrentWrite_ShowsBothAndOverwritesNothing()
    {
        await using var site = await node.VisitAsync(browser);
        await site.Client.SetAsync("/contested/x", "base");
        var page = await site.OpenSignedInAsync("/tree/contested/x", Site.ReadWrite);
        await page.GetByTestId("edit").ClickAsync();
        await page.GetByTestId("editor").FillAsync("mine");
        await site.Client.SetAsync("/contested/x", "theirs");
        await Assertions.Expect(page.GetByTestId("editor-note")).ToContainTextAsync("Another client changed this file");

        await page.GetByTestId("save").ClickAsync();
        await Assertions.Expect(page.GetByTestId("yours")).ToContainTextAsync("mine");
        await Assertions.Expect(page.GetByTestId("theirs")).ToContainTextAsync("theirs");
        Assert.Equal("theirs", await site.Client.GetAsync("/contested/x"));

        // The user confirms overwriting the value just shown; if it has changed again, the page asks again.
        await site.Client.SetAsync("/contested/x", "theirs again");
        await page.GetByTestId("use-mine").ClickAsync();
        await Assertions.Expect(page.GetByTestId("theirs")).ToContainTextAsync("theirs again");
        Assert.Equal("theirs again", await site.Client.GetAsync("/contested/x"));
        await page.GetByTestId("use-mine").ClickAsync();
        await Assertions.Expect(page.Value()).ToContainTextAsync("mine");
        Assert.Equal("mine", await site.Client.GetAsync("/contested/x"));
        Assert.Empty(site.Faults);
    }

    [SkippableFact]
    public async Task Edit_LeftWithoutSaving_ResumesAfterAnotherFileAndAReload()
    {
        await using var site = await node.VisitAsync(browser);
        await site.Client.SetAsync("/left/x", "old");
        await site.Client.SetAsync("/left/y", "other");
        var page = await site.OpenSignedInAsync("/tree/left/x", Site.ReadWrite);
        await page.GetByTestId("edit").ClickAsync();
        await page.GetByTestId("editor").FillAsync("typed");
        await page.Row("y").ClickAsync();
        await Assertions.Expect(page.Value()).ToContainTextAsync("other");
        await page.Row("x").ClickAsync();
        await Assertions.Expect(page.GetByTestId("editor")).ToHaveValueAsync("typed");
        await page.ReloadAsync();
        await Assertions.Expect(page.GetByTestId("editor")).ToHaveValueAsync("typed");
        Assert.Equal("old", await site.Client.GetAsync("/left/x"));

        await page.GetByTestId("editor").PressAsync("Control+s");
        await Assertions.Expect(page.Value()).ToContainTextAsync("typed");
        await Assertions.Expect(page.GetByTestId("edit")).ToBeFocusedAsync();
        Assert.Equal("typed", await site.Client.GetAsync("/left/x"));
        Assert.Empty(site.Faults);
    }

    [SkippableFact]
    public async Task Restore_FileWasDeleted_ComesBackAfterAComparison()
    {
        await using var site = await node.VisitAsync(browser);
        await site.Client.SetAsync("/restored/x", "what was good");
        await site.Client.DeleteAsync("/restored/x");
        var page = await site.OpenSignedInAsync("/history/restored/x", Site.ReadWrite);
        await page.Locator(".version").Nth(1).ClickAsync();
        await page.GetByTestId("put-back").ClickAsync();
        await Assertions.Expect(page.GetByTestId("restore-diff")).ToContainTextAsync("what was good");
        await page.GetByTestId("confirm-restore").ClickAsync();
        await Assertions.Expect(page.Locator(".version")).ToHaveCountAsync(3);
        Assert.Equal("what was good", await site.Client.GetAsync("/restored/x"));
        Assert.Empty(site.Faults);
    }

    [SkippableFact]
    public async Task Restore_OfADirectory_PutsAllOfItBack()
    {
        await using var site = await node.VisitAsync(browser);
        await site.Client.SetAsync("/whole/a", "1");
        var good = await site.Client.SetAsync("/whole/b", "1", "ann");
        await site.Client.SetAsync("/whole/a", "2");
        await site.Client.DeleteAsync("/whole/b");
        await site.Client.SetAsync("/whole/c", "2");
        var page = await site.OpenSignedInAsync("/tree/whole", Site.ReadWrite);
        await page.GetByTestId("since").SelectOptionAsync("0");
        await page.GetByTestId("since-revision").FillAsync($"{good}");
        await page.GetByTestId("compare").ClickAsync();
        await Assertions.Expect(page.GetByTestId("since-summary")).ToContainTextAsync("3 files are different");
        await page.GetByTestId("restore-all").ClickAsync();
        await page.GetByTestId("confirm-restore-all").ClickAsync();
        await Assertions.Expect(page.GetByTestId("since-summary")).ToContainTextAsync("Restored in revision");
        Assert.Equal(("1", "1", ""), (await site.Client.GetAsync("/whole/a"), await site.Client.GetAsync("/whole/b"), await site.Client.GetAsync("/whole/c")));
        Assert.Empty(site.Faults);
    }

    [SkippableFact]
    public async Task Create_FileIsNew_IsCreatedAndSelected()
    {
        await using var site = await node.VisitAsync(browser);
        var page = await site.OpenSignedInAsync("/tree", Site.ReadWrite);
        await page.GetByTestId("new-file").ClickAsync();
        await page.GetByTestId("new-path").FillAsync("/made/by/hand");
        await page.GetByTestId("new-value").FillAsync("hello");
        await page.GetByTestId("create").ClickAsync();
        await Assertions.Expect(page.Value()).ToContainTextAsync("hello");
        await page.Row("hand").WaitForAsync();
        Assert.Equal("hello", await site.Client.GetAsync("/made/by/hand"));
    }

    [SkippableFact]
    public async Task Create_FileExistsOrPathIsBad_ShowsAnErrorAndChangesNothing()
    {
        await using var site = await node.VisitAsync(browser);
        await site.Client.SetAsync("/taken/x", "theirs");
        var page = await site.OpenSignedInAsync("/tree", Site.ReadWrite);
        await page.GetByTestId("new-file").ClickAsync();
        await page.GetByTestId("new-path").FillAsync("/app/no good");
        await page.GetByTestId("create").ClickAsync();
        await Assertions.Expect(page.GetByTestId("new-note")).ToContainTextAsync("Names are made of");
        await page.GetByTestId("new-path").FillAsync("/taken/x");
        await page.GetByTestId("new-value").FillAsync("mine");
        await page.GetByTestId("create").ClickAsync();
        await Assertions.Expect(page.GetByTestId("new-note")).ToContainTextAsync("already exists");
        Assert.Equal("theirs", await site.Client.GetAsync("/taken/x"));
    }

    [SkippableFact]
    public async Task Delete_FileChangedMeanwhile_ShowsTheChangeAndAsksAgain()
    {
        await using var site = await node.VisitAsync(browser);
        await site.Client.SetAsync("/doomed/x", "old");
        var page = await site.OpenSignedInAsync("/tree/doomed/x", Site.ReadWrite);
        await page.GetByTestId("delete").ClickAsync();
        await site.Client.SetAsync("/doomed/x", "changed under the dialog");
        await page.GetByTestId("confirm-delete").ClickAsync();
        await Assertions.Expect(page.Locator("dialog")).ToContainTextAsync("changed under the dialog");
        Assert.Equal("changed under the dialog", await site.Client.GetAsync("/doomed/x"));
        await page.GetByTestId("confirm-delete").ClickAsync();
        await page.GetByTestId("missing").WaitForAsync();
        Assert.Equal("", await site.Client.GetAsync("/doomed/x"));
        Assert.Empty(site.Faults);
    }
}
