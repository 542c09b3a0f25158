using Microsoft.Playwright;

namespace Orleans.Doozer.Viewer.BrowserTests;

/// <summary>Common page operations for tests.</summary>
internal static class PageExtensions
{
    /// <summary>Waits until the header shows this connection state.</summary>
    public static Task WaitForPhaseAsync(this IPage page, string phase) =>
        page.WaitForSelectorAsync($"[data-testid=status][data-phase={phase}]");

    /// <summary>Finds the tree grid row with this name.</summary>
    public static ILocator Row(this IPage page, string name) =>
        page.Locator($"[role=treegrid] [role=row]:has([data-name=\"{name}\"])");

    public static ILocator Value(this IPage page) => page.GetByTestId("value");

    /// <summary>Gets the lines of the value. A small value is rendered in full.</summary>
    public static async Task<string> ValueTextAsync(this IPage page) =>
        string.Join('\n', await page.Value().Locator(".line").AllTextContentsAsync());

    /// <summary>Waits until a JavaScript function in the page returns true.</summary>
    public static Task<IJSHandle> UntilAsync(this IPage page, string function, object? argument = null) =>
        page.WaitForFunctionAsync(function, argument);

    /// <summary>Saves a screenshot in the folder that DOOZER_SCREENSHOTS names, if it is set.</summary>
    public static async Task SaveScreenshotAsync(this IPage page, string name)
    {
        if (Environment.GetEnvironmentVariable("DOOZER_SCREENSHOTS") is { Length: > 0 } folder)
        {
            await page.ScreenshotAsync(new() { Path = Path.Combine(Path.GetFullPath(folder, Programs.Root), $"{name}.png") });
        }
    }
}
