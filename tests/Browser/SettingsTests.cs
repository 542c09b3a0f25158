using Microsoft.Playwright;
using Orleans.Doozer.Security;

namespace Orleans.Doozer.Viewer.BrowserTests;

/// <summary>Tests the work of a person who edits an application's settings.</summary>
[Collection(OneBrowser.Name)]
public sealed class SettingsTests(Browser browser, SharedWritableNode node)
{
    [SkippableFact]
    public async Task Tree_SignedInWithAToken_ShowsItsValuesMasksSecretsAndClosesOnRevocation()
    {
        await using var site = await node.VisitAsync(browser);
        var token = AccessToken.Create("ada", ClusterIdentity.FromSecret(ClusterSecret.Create()));
        var entry = new AccessEntry(token.Key, [], ["/team/shop/**"], Operates: false).ToString();
        await site.Client.SetAsync(AccessEntry.PathOf("ada"), entry);
        await site.Client.SetAsync("/team/billing/Rate", "1");
        await site.Client.SetAsync("/team/shop/Db", "Host=db;Password=hunter2");
        await site.Client.SetAsync("/team/shop/Discount", "five");
        var page = await site.OpenSignedInAsync("/tree/team/shop/Discount", token.ToString());

        await Assertions.Expect(page.Row("Discount")).ToContainTextAsync("five");
        await site.Client.SetAsync("/team/shop/Discount", "ten");
        await Assertions.Expect(page.Row("Discount")).ToContainTextAsync("ten");
        await Assertions.Expect(page.GetByRole(AriaRole.Link, new() { Name = "Locks" })).ToBeHiddenAsync();
        Assert.DoesNotMatch("hunter2|billing", await page.ContentAsync());
        await page.Row("Db").ClickAsync();
        await Assertions.Expect(page.Row("Db")).ToContainTextAsync("hunter2");
        await page.GetByTestId("filter").FillAsync("count");
        await Assertions.Expect(page.Row("/team/shop/Discount")).ToContainTextAsync("ten");

        await site.Client.DeleteAsync(AccessEntry.PathOf("ada"));
        await page.GetByTestId("secret").WaitForAsync();
        Assert.Empty(site.Faults);

        // The time on the sign-in page must not leave a warning that the node is unreachable.
        await page.Clock.InstallAsync();
        await page.ReloadAsync();
        await page.GetByTestId("secret").FillAsync(token.ToString());
        await page.Clock.RunForAsync(5000);
        await site.Client.SetAsync(AccessEntry.PathOf("ada"), entry);
        await page.GetByTestId("secret").PressAsync("Enter");
        await Assertions.Expect(page.GetByTestId("status")).ToHaveAttributeAsync("data-phase", "live");
        await Assertions.Expect(page.GetByTestId("standing")).ToBeHiddenAsync();
    }

    [SkippableFact]
    public async Task Restore_MoreFilesThanFitInOneTransaction_WarnsAndRestoresAll()
    {
        await using var site = await node.VisitAsync(browser);
        var good = await site.Client.SetAsync("/rollout/Beta", "true");
        await site.Client.DeleteAsync("/rollout/Beta", "ann");
        await site.Client.SetManyAsync(70, 10, i => ($"/rollout/Beta/{i}", "user"));
        var page = await site.OpenSignedInAsync("/tree/rollout", Site.ReadWrite);
        await page.GetByTestId("show-log").ClickAsync();
        await page.GetByRole(AriaRole.Button, new() { Name = "Show earlier changes" }).ClickAsync();
        var deletion = page.GetByTestId("directory-log").Locator("li", new() { Has = page.Locator(".tag-delete") });
        await deletion.GetByRole(AriaRole.Button, new() { Name = "Preview undoing this and later changes" }).ClickAsync();
        await Assertions.Expect(page.GetByTestId("since-revision")).ToHaveValueAsync($"{good}");
        await Assertions.Expect(page.Locator(".difference-values").First).ToHaveTextAsync("true");

        await page.GetByTestId("restore-all").ClickAsync();
        await Assertions.Expect(page.Locator("dialog")).ToContainTextAsync("2 transactions");
        await Assertions.Expect(page.GetByTestId("confirm-restore-all")).ToBeDisabledAsync();
        await page.ShowOnAPhoneAsync("restore");
        await page.GetByTestId("force").CheckAsync();
        await page.GetByTestId("confirm-restore-all").ClickAsync();

        await Assertions.Expect(page.GetByTestId("since-summary")).ToContainTextAsync("Restored in revision");
        Assert.Equal("true", await site.Client.GetAsync("/rollout/Beta"));
    }

    [SkippableFact]
    public async Task Restore_VersionedDirectoryAfterTheHistoryHasMovedOn_ShowsAuthorsAndUndoesTheChange()
    {
        await using var site = await Site.StartAsync(browser, readWrite: Site.ReadWrite, options: ["--memory", "--history", "20"]);
        await site.Client.SetAsync("/config/shop/Discount", "five");
        var good = await site.Client.SetAsync("/config/shop/Host", "db");
        await site.Client.SetAsync("/config/shop/Discount", "fifty", "mallory");
        await site.Client.SetAsync("/config/shop/Added", "1");
        await site.Client.DeleteAsync("/config/shop/Host");
        await site.Client.SetManyAsync(100, 20, i => ($"/other/{i}", "x"));
        var page = await site.OpenSignedInAsync("/history/config/shop/Discount", Site.ReadWrite);
        await Assertions.Expect(page.GetByTestId("versions").Locator(".preview")).ToHaveTextAsync(["fifty", "five"]);
        await Assertions.Expect(page.GetByText("Show the whole tree")).ToHaveCountAsync(0);

        await site.GoLiveAsync(page, "/tree/config/shop");
        await page.GetByTestId("since").SelectOptionAsync("0");
        await page.GetByTestId("since-revision").FillAsync($"{good}");
        await page.GetByTestId("compare").ClickAsync();
        await Assertions.Expect(page.Locator(".differences li")).ToContainTextAsync(["Added", "mallory", "Host"]);
        await page.GetByTestId("restore-all").ClickAsync();
        await page.GetByTestId("confirm-restore-all").ClickAsync();

        await Assertions.Expect(page.GetByTestId("since-summary")).ToContainTextAsync("Restored in revision");
        Assert.Equal(
            ["", "five", "db"],
            await Task.WhenAll("Added Discount Host".Split(' ').Select(name => site.Client.GetAsync($"/config/shop/{name}"))));
    }

    [SkippableFact]
    public async Task Create_SettingExistsInAnotherLetterCase_FailsAndNamesThatFile()
    {
        await using var site = await node.VisitAsync(browser);
        await site.Client.SetAsync("/config/cased/Prices/Discount", "10");
        var page = await site.OpenSignedInAsync("/tree", Site.ReadWrite);
        await page.GetByTestId("new-file").ClickAsync();
        await page.GetByTestId("new-path").FillAsync("/config/cased/PRICES/DISCOUNT");
        await page.GetByTestId("new-value").FillAsync("20");

        await page.GetByTestId("create").ClickAsync();

        await Assertions.Expect(page.GetByTestId("new-note")).ToContainTextAsync("/config/cased/Prices/Discount");
        Assert.Equal("", await site.Client.GetAsync("/config/cased/PRICES/DISCOUNT"));
    }

    [SkippableFact]
    public async Task Save_JsonBecomesInvalid_AsksFirst()
    {
        await using var site = await node.VisitAsync(browser);
        await site.Client.SetAsync("/json/routes", """{"a": 1}""");
        var page = await site.OpenSignedInAsync("/tree/json/routes", Site.ReadWrite);
        await page.GetByTestId("edit").ClickAsync();
        await page.GetByTestId("editor").FillAsync("""{"a": 2""");

        await page.GetByTestId("save").ClickAsync();
        await page.GetByText("Continue editing").ClickAsync();
        Assert.Equal("""{"a": 1}""", await site.Client.GetAsync("/json/routes"));
        await page.GetByTestId("save").ClickAsync();
        await page.GetByText("Save anyway").ClickAsync();

        await Assertions.Expect(page.Value()).ToContainTextAsync("""{"a": 2""");
        Assert.Empty(site.Faults);
    }
}
