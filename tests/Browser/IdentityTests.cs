using System.Text.RegularExpressions;
using Microsoft.Playwright;
using Orleans.Doozer.Security;
using static Microsoft.Playwright.Assertions;

namespace Orleans.Doozer.Viewer.BrowserTests;

/// <summary>What a page holds belongs to the identity that loaded it.</summary>
[Collection(OneBrowser.Name)]
public sealed class IdentityTests(Browser browser, SharedWritableNode node)
{
    [SkippableFact]
    public async Task SignIn_AfterARevocation_ShowsNothingOfThePreviousToken()
    {
        await using var site = await node.VisitAsync(browser);
        await site.Client.SetAsync("/revoked/payroll/DbPassword", "hunter2");
        await site.Client.SetAsync("/revoked/shop/Discount", "5");
        var payroll = await site.PermitAsync("payroll", [], ["/revoked/payroll/**"]);
        var shop = await site.PermitAsync("shop", [], ["/revoked/shop/**"]);
        var page = await site.OpenAsAsync("/tree/revoked/payroll/DbPassword", payroll.ToString());
        await Expect(page.Value()).ToContainTextAsync("hunter2");
        await page.GetByTestId("delete").ClickAsync();

        await site.Client.DeleteAsync(AccessEntry.PathOf("payroll"));
        await page.GetByTestId("secret").WaitForAsync();
        Assert.DoesNotMatch("<dialog|Authorization", await page.ContentAsync());
        await page.SignInAsync(shop.ToString());

        await page.Row("revoked").ClickAsync();
        await page.Row("shop").WaitForAsync();
        Assert.DoesNotContain("hunter2", await page.ContentAsync(), StringComparison.Ordinal);
        Assert.Empty(site.Faults);
    }

    [SkippableFact]
    public async Task SignOut_InAnotherTab_DiscardsItsViewsAndDrafts()
    {
        await using var site = await node.VisitAsync(browser);
        await site.Client.SetAsync("/tabs/private", "operators only");
        await site.Client.SetAsync("/tabs/public", "anyone");
        var guest = await site.PermitAsync("guest", ["/tabs/public"], []);
        var first = await site.OpenAsAsync("/tree");
        var second = await site.OpenTabAsync(first.Context, "/tree/tabs/private");
        await second.TypeDraftAsync("my draft");

        await first.Button("Sign out").ClickAsync();
        await second.GetByTestId("secret").WaitForAsync();
        Assert.DoesNotContain(
            "my draft", await second.EvaluateAsync<string>("JSON.stringify(sessionStorage)"), StringComparison.Ordinal);
        await second.SignInAsync(guest.ToString());

        await second.Row("tabs").ClickAsync();
        await second.Row("public").WaitForAsync();
        Assert.DoesNotContain("operators only", await second.ContentAsync(), StringComparison.Ordinal);
        await Expect(first.GetByText("token:guest")).ToBeVisibleAsync();
        Assert.Empty(site.Faults);
    }

    [SkippableFact]
    public async Task Address_AfterSigningOut_ReturnsOnlyToItsUser()
    {
        await using var site = await node.VisitAsync(browser);
        await site.Client.SetAsync("/addressed/ContosoOffer", "the offer");
        var next = await site.PermitAsync("next", ["/elsewhere/**"], []);
        var page = await site.OpenAsAsync("/history/addressed/ContosoPlan");
        await page.NavigateAsync("/tree/addressed/ContosoOffer?filter=Contoso");
        await Expect(page.Value()).ToContainTextAsync("the offer");

        await page.Button("Sign out").ClickAsync();
        await page.GetByTestId("secret").WaitForAsync();
        await RequireConcealedAsync();
        await page.SignInAsync(Site.ReadWrite);
        await Expect(page.GetByTestId("filter")).ToHaveValueAsync("Contoso");
        await Expect(page.Value()).ToContainTextAsync("the offer");

        await page.Button("Sign out").ClickAsync();
        await page.SignInAsync(next.ToString());
        await Expect(page.GetByTestId("filter")).ToHaveValueAsync("");
        await RequireConcealedAsync();
        await page.EvaluateAsync(
            "() => new Promise(arrived => { addEventListener('popstate', () => arrived()); history.back(); })");
        await RequireConcealedAsync();

        // The lists add their search to the address in this way.
        await page.EvaluateAsync("() => history.replaceState(history.state, '', '?search=Contoso')");
        await page.Button("Sign out").ClickAsync();
        await page.GetByTestId("secret").WaitForAsync();
        await RequireConcealedAsync();
        Assert.Empty(site.Faults);

        async Task RequireConcealedAsync()
        {
            await Expect(page).ToHaveURLAsync($"{site.Address}/tree");
            Assert.DoesNotContain("Contoso", await page.ContentAsync(), StringComparison.Ordinal);
        }
    }

    [SkippableTheory]
    [InlineData("form")]
    [InlineData("header")]
    [InlineData("address")]
    public async Task Address_VisitedBeforeSigningIn_ReachesNoLaterUserOrVisitor(string route)
    {
        await using var site = await node.VisitAsync(browser);
        await site.Client.SetAsync("/visited/ContosoRate", "the rate");
        var next = await site.PermitAsync("later", ["/elsewhere/**"], []);
        const string Private = "/tree/visited/ContosoRate?filter=Contoso";
        var page = await site.OpenAsync(Private);
        await page.GetByTestId("secret").WaitForAsync();
        await (route switch
        {
            "header" => page.GetByRole(AriaRole.Link, new() { Name = "Sign in" }).ClickAsync(),
            "address" => page.GotoAsync($"{site.Address}/signin?next={Uri.EscapeDataString(Private)}"),
            _ => Task.CompletedTask,
        });
        await page.SignInAsync(Site.ReadWrite);
        await Expect(page.Value()).ToContainTextAsync("the rate");
        await page.NavigateAsync("/locks");
        await page.Button("Sign out").ClickAsync();
        await page.GetByTestId("secret").WaitForAsync();

        await RequireConcealedHistoryAsync();
        await page.SignInAsync(next.ToString());
        await RequireConcealedHistoryAsync();

        async Task RequireConcealedHistoryAsync()
        {
            var entries = route == "form" ? 1 : 2;
            foreach (var step in Enumerable.Repeat(-1, entries).Concat(Enumerable.Repeat(1, entries)))
            {
                await (step < 0 ? page.GoBackAsync() : page.GoForwardAsync());
                await Expect(page).ToHaveURLAsync(new Regex("/(tree|locks)$"));
                Assert.DoesNotContain("Contoso", await page.ContentAsync(), StringComparison.Ordinal);
            }
        }
    }

    [SkippableFact]
    public async Task Address_BrowserHasNoStorage_SurvivesAVisitorsReload()
    {
        await using var site = await node.VisitAsync(browser);
        var page = await site.OpenAsync("/tree");
        await page.AddInitScriptAsync("Storage.prototype.setItem = () => { throw new DOMException('The storage is blocked.'); }");
        await page.EvaluateAsync("() => sessionStorage.clear()");
        await page.GotoAsync($"{site.Address}/tree/reloaded?filter=kept");
        await page.GetByTestId("secret").WaitForAsync();

        await page.ReloadAsync();
        await page.GetByTestId("secret").WaitForAsync();

        Assert.EndsWith("/tree/reloaded?filter=kept", page.Url, StringComparison.Ordinal);
    }

    [SkippableFact]
    public async Task Page_ReturnsFromTheBackForwardCache_ShowsNothingUntilItHasLoadedAgain()
    {
        await using var site = await node.VisitAsync(browser);
        await site.Client.SetAsync("/cached/DbPassword", "hunter2");
        var token = await site.PermitAsync("cached", ["/cached/**"], []);
        var page = await site.OpenAsAsync("/tree/cached/DbPassword", token.ToString());
        await Expect(page.Value()).ToContainTextAsync("hunter2");

        // An automated browser has no such cache, so the test sends its event.
        var shown = await page.EvaluateAsync<string>(
            "() => { dispatchEvent(new PageTransitionEvent('pageshow', { persisted: true })); return document.body.textContent; }");
        await site.Client.DeleteAsync(AccessEntry.PathOf("cached"));

        Assert.Empty(shown);
        await page.GetByTestId("secret").WaitForAsync();
    }

    [SkippableFact]
    public async Task Page_TokenMayNotOpenIt_GivesTheReasonAndAHealthyConnection()
    {
        await using var site = await node.VisitAsync(browser);
        var token = await site.PermitAsync("limited-pages", ["/elsewhere/**"], []);

        var page = await site.OpenAsAsync("/locks", token.ToString());

        await Expect(page.GetByTestId("no-page")).ToContainTextAsync("access token");
        await Expect(page.GetByTestId("status")).ToHaveAttributeAsync("data-standing", "good");
    }

    [SkippableTheory]
    [InlineData(true, "my password")]
    [InlineData(false, "")]
    public async Task Draft_SessionWasLost_ReturnsOnlyToItsOwner(bool isOwner, string expected)
    {
        await using var site = await node.VisitAsync(browser);
        var other = await site.PermitAsync("other", [], ["/**"]);
        var page = await site.OpenAsAsync("/tree");
        await page.GetByTestId("new-file").ClickAsync();
        await page.GetByTestId("new-value").FillAsync("my password");

        // A restart of the node has the same effect.
        await page.Context.ClearCookiesAsync();
        await page.ReloadAsync();
        await page.SignInAsync(isOwner ? Site.ReadWrite : other.ToString());

        await page.GetByTestId("new-file").ClickAsync();
        await Expect(page.GetByTestId("new-value")).ToHaveValueAsync(expected);
    }

    [SkippableFact]
    public async Task Token_IsNarrowed_LosesItsFilesOnScreenAndEditsOnlyItsOwn()
    {
        await using var site = await node.VisitAsync(browser);
        await site.Client.SetAsync("/narrowed/kept", "stays");
        await site.Client.SetAsync("/narrowed/lost", "withdrawn");
        var token = await site.PermitAsync("narrow", [], ["/narrowed/**"]);
        var page = await site.OpenAsAsync("/tree/narrowed/kept", token.ToString());
        await Expect(page.Row("lost")).ToContainTextAsync("withdrawn");
        await page.GetByTestId("edit").WaitForAsync();

        await site.PermitAsync("narrow", ["/narrowed/kept"], ["/elsewhere/**"], token);

        await Expect(page.Row("lost")).ToHaveCountAsync(0);
        await Expect(page.Value()).ToContainTextAsync("stays");
        await Expect(page.Locator("[data-testid=edit], [data-testid=delete]")).ToHaveCountAsync(0);
        Assert.DoesNotContain("withdrawn", await page.ContentAsync(), StringComparison.Ordinal);
    }

    [SkippableFact]
    public async Task Drafts_TokensPermissionsChange_RemainOnlyForReadableFiles()
    {
        await using var site = await node.VisitAsync(browser);
        await site.Client.SetAsync("/drafted/kept", "old");
        await site.Client.SetAsync("/drafted/lost", "old");
        await site.Client.SetAsync("/gained/x", "new");
        var token = await site.PermitAsync("drafter", [], ["/drafted/**"]);
        var page = await site.OpenAsAsync("/tree/drafted/kept", token.ToString());
        await page.TypeDraftAsync("my text");
        await site.GoLiveAsync(page, "/tree/drafted/lost");
        await page.TypeDraftAsync("withdrawn");

        await site.PermitAsync("drafter", ["/gained/**"], ["/drafted/**"], token);
        await page.Row("gained").WaitForAsync();
        await Expect(page.GetByTestId("editor")).ToHaveValueAsync("withdrawn");
        await site.PermitAsync("drafter", [], ["/*/k?pt"], token);
        await Expect(page.Row("lost")).ToHaveCountAsync(0);
        await page.Row("kept").WaitForAsync();

        await Expect(page.GetByTestId("editor")).ToHaveCountAsync(0);
        Assert.DoesNotContain(
            "withdrawn", await page.EvaluateAsync<string>("JSON.stringify(sessionStorage)"), StringComparison.Ordinal);
        await page.Row("kept").ClickAsync();
        await Expect(page.GetByTestId("editor")).ToHaveValueAsync("my text");
    }

    [SkippableFact]
    public async Task JobsAndLocks_TokenMayWriteSome_OfferCommandsOnlyForThose()
    {
        await using var site = await node.VisitAsync(browser);
        string[] names = ["offer-own", "offer-other"];
        foreach (var name in names)
        {
            await site.Client.SetAsync($"/job/{name}/state", """{"plan":{"cron":"0 2 * * *","zone":"UTC"}}""");
            await site.Client.SetAsync($"/lock/{name}/0000000000000001", "2026-12-17T21:00:00Z db1");
        }

        var token = await site.PermitAsync("offered", ["/**"], ["/job/offer-own/**", "/lock/offer-own/**"]);
        var page = await site.OpenAsAsync("/jobs", token.ToString());

        await RequireOfferAsync("job", "Run now");
        await RequireOfferAsync("job", "Pause");
        await site.GoLiveAsync(page, "/locks");
        await RequireOfferAsync("lock", "Release");
        await page.RunAndWaitForResponseAsync(() => page.GetByTestId("search").FillAsync("offer-"), "**/api/locks?*");
        await RequireOfferAsync("lock", "Release");

        async Task RequireOfferAsync(string kind, string button)
        {
            var entries = page.GetByTestId(kind);
            var exact = new LocatorGetByTextOptions { Exact = true };
            await Expect(entries.Filter(new() { HasText = "offer-own" }).GetByText(button, exact)).ToBeVisibleAsync();
            await Expect(entries.Filter(new() { HasText = "offer-other" })).ToBeVisibleAsync();
            await Expect(entries.Filter(new() { HasText = "offer-other" }).GetByText(button, exact)).ToBeHiddenAsync();
        }
    }

    [SkippableFact]
    public async Task SignOut_WithADraftAndAFailingRequest_AsksAndReportsTheFailure()
    {
        await using var site = await node.VisitAsync(browser);
        await site.Client.SetAsync("/leaving/x", "old");
        var page = await site.OpenAsAsync("/tree/leaving/x");
        await page.TypeDraftAsync("typed");
        await page.RouteAsync("**/api/session", route => route.AbortAsync(), new() { Times = 1 });

        await page.Button("Sign out").ClickAsync();
        await page.Button("Discard and sign out").ClickAsync();
        await Expect(page.GetByText("You are still signed in")).ToBeVisibleAsync();
        await Expect(page.GetByTestId("editor")).ToHaveValueAsync("typed");
        await page.Button("Try again").ClickAsync();
        await page.Button("Discard and sign out").ClickAsync();

        await page.GetByTestId("secret").WaitForAsync();
        Assert.Empty(site.Faults);
    }

    [SkippableFact]
    public async Task SignIn_ByTheHeaderWithSurroundingSpaces_ReturnsToTheOpenFile()
    {
        await using var site = await node.VisitAsync(browser);
        await site.Client.SetAsync("/returned/x", "the open file");
        var page = await site.OpenAsync("/tree/returned/x");
        await page.GetByRole(AriaRole.Link, new() { Name = "Sign in" }).ClickAsync();
        await page.ShowOnAPhoneAsync("sign-in");

        await page.SignInAsync($" {Site.ReadWrite}  ");

        await Expect(page.Value()).ToContainTextAsync("the open file");
    }

    [SkippableFact]
    public async Task Page_BehindAReverseProxy_SignsInFollowsSavesAndSignsOut()
    {
        await using var site = await node.VisitAsync(browser);
        await using var proxy = await ReverseProxy.StartAsync(site.Address);
        await site.Client.SetAsync("/proxied/x", "first");
        var page = await site.OpenAsAsync($"{proxy.Urls.Single()}/tree/proxied/x");
        await Expect(page.Value()).ToContainTextAsync("first");

        await site.Client.SetAsync("/proxied/x", "second");
        await Expect(page.Value()).ToContainTextAsync("second");
        await page.TypeDraftAsync("third");
        await page.GetByTestId("save").ClickAsync();
        await Expect(page.Value()).ToContainTextAsync("third");
        await page.Button("Sign out").ClickAsync();

        await page.GetByTestId("secret").WaitForAsync();
        Assert.Equal("third", await site.Client.GetAsync("/proxied/x"));
        Assert.Empty(site.Faults);
    }
}
