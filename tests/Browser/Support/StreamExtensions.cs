using System.Text.Json;
using System.Text.Json.Nodes;
using Microsoft.Playwright;

namespace Orleans.Doozer.Viewer.BrowserTests;

/// <summary>Writes the files of the stream provider <c>events</c> as a silo does, and finds their parts of the page.</summary>
internal static class StreamExtensions
{
    /// <summary>Queues a batch of the stream whose namespace and key are given, and returns the address of its page.</summary>
    public static async Task<string> AddBatchAsync(this Site site, string service, int id, string stream, string directory = "0")
    {
        await site.Client.SetAsync($"/orleans-stream/{service}/events/{directory}/{id:D16}", $"batch/1 {stream} 0\nevents");
        return $"/streams?service={service}&provider=events&stream={Uri.EscapeDataString(stream.Replace(' ', '/'))}";
    }

    public static async Task<string> AddFailedBatchAsync(this Site site, string service, int id, string stream, string text)
    {
        await site.Client.SetAsync($"/orleans-stream/{service}/events/failed/reasons/0/{id:D16}/1", CreateRecord(text));
        return await site.AddBatchAsync(service, id, stream, "failed/0");
    }

    public static async Task<string> AddBlockingBatchAsync(
        this Site site, string service, int id, string stream, string text, string cause = "Error")
    {
        await site.Client.SetAsync($"/orleans-stream/{service}/events/blocked/0/{id:D16}/1", CreateRecord(text, cause));
        return await site.AddBatchAsync(service, id, stream);
    }

    public static ILocator Stream(this IPage page, string text) => page.GetByTestId("stream").Filter(new() { HasText = text });

    public static ILocator Batch(this IPage page, string text) => page.GetByTestId("batch").Filter(new() { HasText = text });

    public static ILocator ExactButton(this ILocator parent, string name) =>
        parent.GetByRole(AriaRole.Button, new() { Name = name, Exact = true });

    /// <summary>Creates a record that has a text in each of its fields.</summary>
    private static string CreateRecord(string text, string cause = "Error") => JsonSerializer.Serialize(new
    {
        failures = new[] { new { cause, reason = text, subscriber = text, attempts = 5, stackTrace = text } },
        events = new[] { new { type = text, value = new JsonObject { ["id"] = 9007199254740993, ["note"] = text } } },
    });
}
