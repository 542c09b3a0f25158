using Microsoft.Playwright;

namespace Orleans.Doozer.Viewer.BrowserTests;

[Collection(OneBrowser.Name)]
public sealed class SignInTests(Browser browser, SharedNode open, SharedWritableNode node)
{
    [SkippableFact]
    public async Task SignIn_BothSecretsSet_ShowsNothingBeforeAndRefusesAWrongSecret()
    {
        await using var site = await node.VisitAsync(browser);
        await site.Client.SetAsync("/app/x", "for eyes with a secret");
        var page = await site.OpenAsync("/tree/app/x");
        await page.GetByTestId("secret").FillAsync("wrong");
        await page.GetByTestId("secret").PressAsync("Enter");
        await Assertions.Expect(page.GetByTestId("sign-in-note")).ToContainTextAsync("secret");
        Assert.DoesNotContain("eyes", await page.ContentAsync(), StringComparison.Ordinal);

        // The page that was asked for appears once the secret is right.
        await page.GetByTestId("secret").FillAsync(Site.ReadOnly);
        await page.GetByTestId("secret").PressAsync("Enter");
        await Assertions.Expect(page.Value()).ToContainTextAsync("for eyes");
        await page.WaitForPhaseAsync("live");
        Assert.Empty(site.Faults);
    }

    [SkippableFact]
    public async Task SignIn_ReadOnlySecret_OffersNoChangeAndTheNodeRefusesOne()
    {
        await using var site = await node.VisitAsync(browser);
        await site.Client.SetAsync("/app/x", "kept");
        var page = await site.OpenSignedInAsync("/tree/app/x", Site.ReadOnly);
        await Assertions.Expect(page.Value()).ToContainTextAsync("kept");
        await Assertions.Expect(page.GetByTestId("edit")).ToHaveCountAsync(0);
        await Assertions.Expect(page.GetByTestId("new-file")).ToBeHiddenAsync();
        var status = await page.EvaluateAsync<int>(
            """
            async () => {
                const { csrf } = await (await fetch('/api/session')).json();
                const answer = await fetch('/api/file?path=/app/x', {
                    method: 'PUT', headers: { 'X-Doozer-Csrf': csrf, 'Content-Type': 'application/json' },
                    body: JSON.stringify({ revision: 1, encoding: 'text', value: 'forced' }),
                });
                return answer.status;
            }
            """);
        Assert.Equal(403, status);
        Assert.Equal("kept", await site.Client.GetAsync("/app/x"));
    }

    [SkippableFact]
    public async Task SignOut_WhileLive_ClosesTheConnectionAndShowsTheForm()
    {
        await using var site = await node.VisitAsync(browser);
        await site.Client.SetAsync("/app/x", "shown");
        var page = await site.OpenSignedInAsync("/tree/app/x", Site.ReadWrite);
        await Assertions.Expect(page.Value()).ToContainTextAsync("shown");
        await page.GetByRole(AriaRole.Button, new() { Name = "Sign out" }).ClickAsync();
        await page.GetByTestId("secret").WaitForAsync();
        await page.WaitForPhaseAsync("signedOut");
        Assert.Equal(0, await page.GetByTestId("value").CountAsync());
        Assert.Empty(site.Faults);
    }

    [SkippableFact]
    public async Task SignIn_TooManyAttempts_ShowsWhenToRetry()
    {
        await using var site = await node.VisitAsync(browser);
        var page = await site.OpenAsync("/tree");
        await page.RouteAsync("**/api/session", route => route.Request.Method != "POST" ? route.ContinueAsync() : route.FulfillAsync(new()
        {
            Status = 429,
            Headers = new Dictionary<string, string> { ["Retry-After"] = "42" },
            ContentType = "application/json",
            Body = """{"error":{"code":"tooMany","message":"too many tries"}}""",
        }));
        await page.GetByTestId("secret").FillAsync("guess");
        await page.GetByTestId("secret").PressAsync("Enter");

        await Assertions.Expect(page.GetByTestId("sign-in-note")).ToContainTextAsync("Try again in 42 seconds");
    }

    [SkippableFact]
    public async Task Page_NoSecretSet_IsReadOnlyAndShowsANotice()
    {
        await using var site = await open.VisitAsync(browser);
        await site.Client.SetAsync("/app/x", "open");
        var page = await site.OpenLiveAsync("/tree/app/x");
        await Assertions.Expect(page.Value()).ToContainTextAsync("open");
        await Assertions.Expect(page.GetByTestId("new-file")).ToBeHiddenAsync();
        await page.GetByText("page is read only").ClickAsync();
        await Assertions.Expect(page.Locator("dialog")).ToContainTextAsync("DOOZER_SECRET");
    }
}
