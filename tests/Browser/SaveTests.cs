using System.IO.Compression;
using System.Text;
using CsCheck;
using Google.Protobuf;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace Orleans.Doozer.Viewer.BrowserTests;

/// <summary>A save changes only what the user changed, and typed text is never dropped without a question.</summary>
[Collection(OneBrowser.Name)]
public sealed class SaveTests(Browser browser, SharedWritableNode node)
{
    private static readonly string[] Words =
        ["a", "key=1", " ", "\t", "é", "€", "\U0001F600", "\uFEFF", "\u2028", "\u0085", "<b>"];

    private enum Kind
    {
        Unix,
        Windows,
        Mac,
        OneLine,
        MixedLineEnds,
        ControlCharacter,
        Latin1,
    }

    [SkippableFact]
    public async Task OpenAndSave_ValueOfAnyKindAndSize_ChangesOnlyWhatWasTyped()
    {
        await using var site = await node.VisitAsync(browser);
        var page = await site.OpenAsAsync("/tree");

        // The lengths lie on both sides of the previews of an event and of a file, and of the editor's limit.
        var lengths = Gen.Frequency(
            (4, Gen.Int[0, 40]), (3, Gen.Int[900, 1100]), (2, Gen.Int[65_000, 75_000]), (1, Gen.Int[400_000, 420_000]));
        foreach (var kind in Enum.GetValues<Kind>())
        {
            await Gen.Select(lengths, Gen.Bool, Gen.Int, (length, isCompressed, seed) => (length, isCompressed, seed))
                .Select(value => (Content: Generate(kind, value.length, value.seed), value.isCompressed))
                .Seeded()
                .SampleAsync(
                    value => RequireRoundTripAsync(site, page, value.Content, value.isCompressed, kind <= Kind.OneLine),
                    iter: 5, threads: 1, print: value => $"{kind}, {value.Content.Length} bytes, gzip: {value.isCompressed}");
        }

        Assert.Empty(site.Faults);
    }

    [SkippableFact]
    public async Task OpenAndSave_ValueIsNearTheEditorsLimits_ChangesOnlyWhatWasTyped()
    {
        await using var site = await node.VisitAsync(browser);
        var page = await site.OpenAsAsync("/tree");
        var binary = Encoding.ASCII.GetBytes(string.Concat(Enumerable.Repeat("\u0001\r", 36_600)));

        await RequireRoundTripAsync(site, page, "a=1\r\nb=2\nc=3\r\n"u8.ToArray(), isCompressed: false, isText: false);
        await RequireRoundTripAsync(site, page, "a\rb\r"u8.ToArray(), isCompressed: false, isText: true);
        await RequireRoundTripAsync(site, page, binary, isCompressed: false, isText: false);
        await RequireRoundTripAsync(site, page, Generate(Kind.Windows, 400_000, 1), isCompressed: true, isText: true);

        await site.Client.SetAsync("/limits/json", $$"""{"a":"{{new string('a', 15_000)}}"}""");
        await page.NavigateAsync("/history/limits/json");
        await Expect(page.GetByTestId("path")).ToContainTextAsync("json");
        await page.GetByTestId("edit").ClickAsync();
        await Expect(page.GetByTestId("editor")).ToBeFocusedAsync();
        await ChooseFileAsync(page, new byte[(1 << 20) + 1]);
        await Expect(page.GetByTestId("editor-note")).ToContainTextAsync("1,048,577 bytes, and the limit is 1,048,576");
    }

    [SkippableFact]
    public async Task Save_FileHasALease_ShowsAndKeepsIt()
    {
        await using var site = await node.VisitAsync(browser);
        var lease = (await site.CallAsync(HttpMethod.Post, "/api/lease?seconds=600")).GetProperty("lease").GetString();
        await site.CallAsync(
            HttpMethod.Put, "/api/file?path=/leased/x", new { revision = 0, encoding = "text", value = "up", lease });
        var page = await site.OpenAsAsync("/tree/leased/x");
        await page.TypeDraftAsync("edited");
        await Expect(page.GetByTestId("editor-lease")).ToBeVisibleAsync();
        await page.ShowOnAPhoneAsync("editor");

        await page.GetByTestId("save").ClickAsync();
        await Expect(page.Value()).ToContainTextAsync("edited");
        await site.CallAsync(HttpMethod.Delete, $"/api/lease?lease={lease}");

        Assert.Equal("", await site.Client.GetAsync("/leased/x"));
    }

    [SkippableFact]
    public async Task Save_AnotherClientWroteAfterALostReply_ShowsTheConflict()
    {
        await using var site = await node.VisitAsync(browser);
        await site.Client.SetAsync("/unconfirmed/x", "old");
        var page = await site.OpenAsAsync("/tree/unconfirmed/x");
        await page.TypeDraftAsync("mine");
        await page.RouteAsync("**/api/file?*", route => route.AbortAsync(), new() { Times = 1 });
        await page.GetByTestId("save").ClickAsync();
        await Expect(page.GetByTestId("editor-note")).ToContainTextAsync("may or may not");
        await site.Client.SetAsync("/unconfirmed/x", "theirs");

        await page.GetByTestId("save").ClickAsync();

        await Expect(page.GetByTestId("theirs")).ToContainTextAsync("theirs");
        Assert.Equal("theirs", await site.Client.GetAsync("/unconfirmed/x"));
    }

    [SkippableFact]
    public async Task ExpiringFile_IsGoneBeforeASaveOrARestore_NeverBecomesPermanentUnannounced()
    {
        await using var site = await node.VisitAsync(browser);
        await site.CallAsync(
            HttpMethod.Put, "/api/file?path=/expiring/x", new { revision = 0, encoding = "text", value = "up", ttl = 3600 });
        var page = await site.OpenAsAsync("/tree/expiring/x");
        await Expect(page.GetByTestId("file-expires")).ToContainTextAsync("UTC");
        await page.TypeDraftAsync("edited");

        // The page cannot tell this from the expiry, which would need a wait.
        await site.Client.DeleteAsync("/expiring/x");
        await page.ReloadAsync();
        await page.GetByTestId("save").ClickAsync();
        await Expect(page.GetByTestId("conflict")).ToContainTextAsync("does not expire");
        await Expect(page.GetByTestId("conflict")).Not.ToContainTextAsync("Another client");

        await page.NavigateAsync("/history/expiring/x");
        await page.Locator(".version").Nth(1).ClickAsync();
        await page.GetByTestId("put-back").ClickAsync();
        await page.GetByTestId("confirm-restore").ClickAsync();
        await Expect(page.GetByTestId("restore-diff")).ToHaveCountAsync(0);
        Assert.True((await site.CallAsync(HttpMethod.Get, "/api/file?path=/expiring/x")).TryGetProperty("expires", out _));
        Assert.Empty(site.Faults);
    }

    [SkippableFact]
    public async Task Save_UserKeepsTyping_KeepsTheLaterText()
    {
        await using var site = await node.VisitAsync(browser);
        await site.Client.SetAsync("/slow/x", "old");
        var page = await site.OpenAsAsync("/tree/slow/x");
        await page.TypeDraftAsync("first");
        var held = new TaskCompletionSource<IRoute>();
        await page.RouteAsync("**/api/file?*", route => held.SetResult(route), new() { Times = 1 });

        await page.GetByTestId("save").ClickAsync();
        var save = await held.Task.WaitAsync(TestTimes.Hang);
        await page.GetByTestId("editor").FillAsync("first and later");
        await save.ContinueAsync();

        await Expect(page.GetByTestId("editor-note")).ToContainTextAsync("not saved yet");
        Assert.Equal("first", await site.Client.GetAsync("/slow/x"));
        await page.GetByTestId("save").ClickAsync();
        await Expect(page.Value()).ToContainTextAsync("first and later");
    }

    [SkippableTheory]
    [InlineData(true, false)]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, true)]
    public async Task Save_OriginalTextAfterALostReply_IsWritten(bool wasApplied, bool reloads)
    {
        await using var site = await node.VisitAsync(browser);
        var path = $"/corrected/{Guid.NewGuid():N}";
        var opened = await site.Client.SetAsync(path, "safe");
        var page = await site.OpenAsAsync($"/tree{path}");
        await page.TypeDraftAsync("risky");
        await page.RouteAsync("**/api/file?*", route => route.AbortAsync(), new() { Times = 1 });
        await page.GetByTestId("save").ClickAsync();
        await Expect(page.GetByTestId("editor-note")).ToContainTextAsync("may or may not");
        if (wasApplied)
        {
            await site.Client.SetAsync(path, "risky");
        }

        if (reloads)
        {
            await page.ReloadAsync();
        }

        await page.GetByTestId("editor").FillAsync("safe");
        await page.GetByTestId("save").ClickAsync();

        // The new revision makes the first save fail if it is still under way.
        await page.GetByTestId("edit").WaitForAsync();
        var file = await site.CallAsync(HttpMethod.Get, $"/api/file?path={path}");
        Assert.Equal("safe", file.GetProperty("value").GetString());
        Assert.NotEqual(opened, file.GetProperty("revision").GetInt64());
    }

    [SkippableTheory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Save_OriginalTextAfterAnotherClientsChange_ShowsTheConflict(bool isDeleted)
    {
        await using var site = await node.VisitAsync(browser);
        var path = $"/overtaken/{Guid.NewGuid():N}";
        await site.Client.SetAsync(path, "safe");
        var page = await site.OpenAsAsync($"/tree{path}");
        await page.TypeDraftAsync("safe");
        await (isDeleted ? site.Client.DeleteAsync(path) : site.Client.SetAsync(path, "risky"));

        await page.GetByTestId("save").ClickAsync();
        await page.GetByTestId("use-mine").ClickAsync();

        await Wait.UntilAsync(async () => await site.Client.GetAsync(path) == "safe", "the text is saved");
        Assert.Empty(site.Faults);
    }

    [SkippableFact]
    public async Task Save_NothingHasChanged_WritesNothing()
    {
        await using var site = await node.VisitAsync(browser);
        var opened = await site.Client.SetAsync("/untouched/x", "same");
        var page = await site.OpenAsAsync("/tree/untouched/x");
        await page.TypeDraftAsync("same");

        await page.GetByTestId("save").ClickAsync();

        await page.GetByTestId("edit").WaitForAsync();
        var file = await site.CallAsync(HttpMethod.Get, "/api/file?path=/untouched/x");
        Assert.Equal(opened, file.GetProperty("revision").GetInt64());
    }

    [SkippableFact]
    public async Task ReplaceOrCancel_TextWasTyped_AsksFirst()
    {
        await using var site = await node.VisitAsync(browser);
        await site.Client.SetAsync("/replaced/x", "old");
        var page = await site.OpenAsAsync("/tree/replaced/x");
        await page.TypeDraftAsync("typed");

        await ChooseFileAsync(page, "uploaded"u8.ToArray());
        await Expect(page.Locator("dialog")).ToContainTextAsync("The text that you typed is discarded");
        await page.Keyboard.PressAsync("Escape");
        await Expect(page.GetByTestId("editor")).ToHaveValueAsync("typed");
        Assert.Equal("old", await site.Client.GetAsync("/replaced/x"));

        await page.GetByTestId("new-file").ClickAsync();
        await page.GetByTestId("new-value").FillAsync("new");
        await page.Locator("dialog").GetByText("Cancel").ClickAsync();
        await page.Button("Continue editing").ClickAsync();
        await Expect(page.GetByTestId("new-value")).ToHaveValueAsync("new");
    }

    [SkippableFact]
    public async Task Draft_FileBecameBinary_IsShownAndDiscardedOnlyAfterAQuestion()
    {
        await using var site = await node.VisitAsync(browser);
        await site.Client.SetAsync("/turned/x", "old");
        var page = await site.OpenAsAsync("/tree/turned/x");
        await page.TypeDraftAsync("typed");

        await site.Client.SetAsync("/turned/x", ByteString.CopyFrom(0xFF, 0));
        await page.ReloadAsync();

        await Expect(page.GetByTestId("editor")).ToBeVisibleAsync();
        await Expect(page.GetByTestId("editor")).ToHaveValueAsync("typed");
        await page.GetByTestId("cancel").ClickAsync();
        await page.GetByTestId("agree").ClickAsync();
        await Expect(page.Value()).ToContainTextAsync("ff 00");
    }

    private static Task ChooseFileAsync(IPage page, byte[] content) => page.GetByLabel("Replace the value with a file")
        .SetInputFilesAsync(new FilePayload { Name = "value", MimeType = "text/plain", Buffer = content });

    /// <summary>Generates text. Anything that makes it unfit for the editor comes last, beyond every preview.</summary>
    private static byte[] Generate(Kind kind, int length, int seed)
    {
        var random = new Random(seed);
        var lineEnd = kind switch { Kind.Windows => "\r\n", Kind.Mac => "\r", Kind.OneLine => "", _ => "\n" };
        var content = new List<byte>();
        while (content.Count < length)
        {
            // Long runs of plain text keep the browser's layout quick.
            var word = Words[random.Next(Words.Length)] + new string('w', random.Next(1 + (length / 500)));
            content.AddRange(Encoding.UTF8.GetBytes(random.Next(3) == 0 ? lineEnd : word));
        }

        byte[] flaw = kind switch
        {
            Kind.MixedLineEnds => [.. "a\r\nb\n"u8],
            Kind.ControlCharacter => [(byte)random.Next(9), (byte)'\r'],
            Kind.Latin1 => [0xE9],
            _ => [],
        };
        return [.. content, .. flaw];
    }

    /// <summary>Compresses with other settings than a browser does.</summary>
    private static byte[] Compress(byte[] content)
    {
        using var stored = new MemoryStream();
        stored.Write("doozer:gzip:"u8);
        using (var gzip = new GZipStream(stored, CompressionLevel.Fastest, leaveOpen: true))
        {
            gzip.Write(content);
        }

        return stored.ToArray();
    }

    private static byte[] Decode(ByteString stored)
    {
        if (!stored.Span.StartsWith("doozer:gzip:"u8))
        {
            return stored.ToByteArray();
        }

        using var compressed = new MemoryStream(stored.Span["doozer:gzip:".Length..].ToArray());
        using var gzip = new GZipStream(compressed, CompressionMode.Decompress);
        using var content = new MemoryStream();
        gzip.CopyTo(content);
        return content.ToArray();
    }

    /// <summary>Saves a value without typing, and then with one more character. Only text may be editable.</summary>
    private static async Task RequireRoundTripAsync(Site site, IPage page, byte[] content, bool isCompressed, bool isText)
    {
        var path = $"/round-trip/{Guid.NewGuid():N}";
        var stored = ByteString.CopyFrom(isCompressed && content.Length > 0 ? Compress(content) : content);
        await site.Client.SetAsync(path, stored);
        await page.NavigateAsync($"/tree{path}");
        await Expect(page.GetByTestId("path")).ToHaveTextAsync(path);
        Assert.Equal(isText, await OpenEditorAsync());
        if (!isText)
        {
            return;
        }

        await SaveAsync();
        Assert.Equal(stored, await site.Client.GetBytesAsync(path));

        await OpenEditorAsync();
        await page.Keyboard.PressAsync("Control+End");
        await page.Keyboard.PressAsync("x");
        await SaveAsync();
        var saved = Decode(await site.Client.GetBytesAsync(path));
        Assert.Equal([.. content, (byte)'x'], saved);

        async Task<bool> OpenEditorAsync()
        {
            await page.GetByTestId("edit").DispatchEventAsync("click");
            await page.GetByTestId("cancel").WaitForAsync();
            if (await page.GetByText("Edit here").CountAsync() > 0)
            {
                await page.GetByText("Edit here").DispatchEventAsync("click");
            }

            return await page.GetByTestId("editor").IsVisibleAsync();
        }

        async Task SaveAsync()
        {
            await page.GetByTestId("save").DispatchEventAsync("click");
            await page.GetByTestId("edit").WaitForAsync();
        }
    }
}
