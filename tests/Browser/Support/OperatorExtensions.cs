using System.Text.Json;
using Microsoft.Playwright;
using Orleans.Doozer.Security;

namespace Orleans.Doozer.Viewer.BrowserTests;

/// <summary>The steps that operators take on a page, and beside it.</summary>
internal static class OperatorExtensions
{
    /// <summary>Fills in the sign-in form, and waits until the page is connected.</summary>
    public static async Task<IPage> SignInAsync(this IPage page, string secret)
    {
        await page.GetByTestId("secret").FillAsync(secret);
        await page.GetByTestId("secret").PressAsync("Enter");
        await page.WaitForPhaseAsync("live");
        return page;
    }

    /// <summary>Opens a page, and signs in there.</summary>
    public static async Task<IPage> OpenAsAsync(this Site site, string path, string secret = Site.ReadWrite) =>
        await (await site.OpenAsync(path)).SignInAsync(secret);

    /// <summary>Follows a link within the page, which keeps its views.</summary>
    public static Task NavigateAsync(this IPage page, string path) =>
        page.EvaluateAsync("path => { history.pushState(null, '', path); dispatchEvent(new PopStateEvent('popstate')); }", path);

    public static ILocator Button(this IPage page, string name) => page.GetByRole(AriaRole.Button, new() { Name = name });

    public static async Task TypeDraftAsync(this IPage page, string text)
    {
        await page.GetByTestId("edit").ClickAsync();
        await page.GetByTestId("editor").FillAsync(text);
    }

    public static async Task CompareWithAsync(this IPage page, long revision)
    {
        await page.GetByTestId("since").SelectOptionAsync("0");
        await page.GetByTestId("since-revision").FillAsync($"{revision}");
        await page.GetByTestId("compare").ClickAsync();
        await page.GetByTestId("since-summary").WaitForAsync();
    }

    /// <summary>Saves screenshots at the width of a desktop and of a phone, and leaves the page at the latter.</summary>
    public static async Task ShowOnAPhoneAsync(this IPage page, string name)
    {
        await page.SaveScreenshotAsync(name);
        await page.SetViewportSizeAsync(390, 800);
        await page.SaveScreenshotAsync($"{name}-phone");
    }

    /// <summary>Stores the permissions of a new access token, or of an existing one.</summary>
    public static async Task<AccessToken> PermitAsync(
        this Site site, string name, string[] reads, string[] writes, AccessToken? token = null)
    {
        token ??= AccessToken.Create(name, ClusterIdentity.FromSecret(ClusterSecret.Create()));
        await site.Client.SetAsync(AccessEntry.PathOf(name), new AccessEntry(token.Key, reads, writes, false).ToString());
        return token;
    }

    /// <summary>Calls the HTTP API with the read-write secret.</summary>
    public static async Task<JsonElement> CallAsync(this Site site, HttpMethod method, string route, object? body = null)
    {
        using var client = new HttpClient();
        using var request = new HttpRequestMessage(method, site.Address + route);
        request.Headers.Authorization = new("Bearer", Site.ReadWrite);
        request.Content = body is null ? null : JsonContent.Create(body);
        using var response = await client.SendAsync(request);
        return await response.EnsureSuccessStatusCode().Content.ReadFromJsonAsync<JsonElement>();
    }
}
