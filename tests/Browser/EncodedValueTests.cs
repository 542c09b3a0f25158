using System.Buffers.Text;
using System.IO.Compression;
using System.Text;
using Google.Protobuf;
using Microsoft.Playwright;

namespace Orleans.Doozer.Viewer.BrowserTests;

[Collection(OneBrowser.Name)]
public sealed class EncodedValueTests(Browser browser, SharedWritableNode node)
{
    private const string KeyId = "NzbLsXh8uDCcd-6MNwXF4W_7noWXFZAfHkxZsRGC9Xs";

    private static ReadOnlySpan<byte> GzipPrefix => "doozer:gzip:"u8;

    [SkippableFact]
    public async Task CompressedState_EditedDuringAConflict_IsReadableEverywhereAndStaysCompressed()
    {
        const string State = "/grain/encoded/Default/cart%2Fk7/state";
        await using var site = await node.VisitAsync(browser);
        await site.Client.SetAsync(State, Compress(Cart("<b>first</b>")));
        var page = await site.OpenSignedInAsync("/", Site.ReadWrite);
        await Assertions.Expect(page.GetByTestId("first-changes")).ToContainTextAsync("cart/k7/state");
        await page.GetByRole(AriaRole.Link, new() { Name = "All changes" }).ClickAsync();
        var row = page.Locator(".event-row", new() { HasText = "encoded/Default/cart/k7/state" });
        await Assertions.Expect(row).ToContainTextAsync("""{"Owner":"<b>first</b>","Items":[{"Sku":0""");
        await row.Locator(".event-path").ClickAsync();
        await Assertions.Expect(page.Value()).ToContainTextAsync("<b>first</b>");

        await page.GetByTestId("edit").ClickAsync();
        await Assertions.Expect(page.GetByTestId("editor")).ToHaveValueAsync(Cart("<b>first</b>"));
        await page.GetByTestId("editor").FillAsync(Cart("zoë"));
        await site.Client.SetAsync(State, Compress(Cart("password=second")));
        await page.GetByTestId("save").ClickAsync();
        await Assertions.Expect(page.GetByTestId("theirs")).ToContainTextAsync("password=second");
        await page.GetByTestId("use-mine").ClickAsync();
        await Assertions.Expect(page.Value()).ToContainTextAsync("zoë");
        Assert.Equal(Cart("zoë"), Decompress(await site.Client.GetBytesAsync(State)));

        await OpenHistoryAsync(page);
        await Assertions.Expect(page.Locator(".version").Nth(1)).ToContainTextAsync("••••••••");
        await page.GetByText("Show the differences").ClickAsync();
        await Assertions.Expect(page.GetByTestId("diff")).ToContainTextAsync("password=second");
        Assert.Empty(site.Faults);
    }

    [SkippableFact]
    public async Task CompressedState_FourMebibytes_IsDownloadedAndReplacedDecoded()
    {
        const int Items = 80_000;
        await using var site = await node.VisitAsync(browser);
        var original = Cart("first", Items);
        Assert.True(original.Length > 4 << 20);
        await site.Client.SetAsync("/compressed/large", Compress(original));
        var page = await site.OpenSignedInAsync("/tree/compressed/large", Site.ReadWrite);
        var download = await page.RunAndWaitForDownloadAsync(() => page.GetByText("Download decoded").ClickAsync());
        Assert.Equal(original, await File.ReadAllTextAsync(await download.PathAsync()));

        await ReplaceAsync(page, Cart("repaired", Items));
        await Assertions.Expect(page.Value()).ToContainTextAsync("repaired");
        Assert.Equal(Cart("repaired", Items), Decompress(await site.Client.GetBytesAsync("/compressed/large")));
        Assert.Empty(site.Faults);
    }

    [SkippableFact]
    public async Task CompressedValue_TruncatedOrTooLarge_FailsWithItsPathAndCanBeReplaced()
    {
        await using var site = await node.VisitAsync(browser);
        var valid = Compress(Cart("first"));
        await site.Client.SetAsync("/undecodable/own", ByteString.CopyFrom(valid.Span[GzipPrefix.Length..]));
        await site.Client.SetAsync("/undecodable/short", ByteString.CopyFrom(valid.Span[..^1]));

        // Only a reader that inflates past the limit notices that this value's end is missing too.
        await site.Client.SetAsync("/undecodable/huge", ByteString.CopyFrom(Compress(new('a', 32 << 20)).Span[..^1]));
        var page = await site.OpenSignedInAsync("/tree/undecodable/own", Site.ReadWrite);
        await Assertions.Expect(page.Value()).ToContainTextAsync("1f 8b 08");
        await Assertions.Expect(page.Row("huge")).ToContainTextAsync("Compressed");
        await page.Row("huge").ClickAsync();
        await Assertions.Expect(page.Value()).ToContainTextAsync("/undecodable/huge: it decompresses to more than 16 MiB");
        await page.Row("short").ClickAsync();
        await Assertions.Expect(page.Value()).ToContainTextAsync("/undecodable/short: its compressed data is truncated");

        await ReplaceAsync(page, "does not shrink");
        await Assertions.Expect(page.Value()).ToContainTextAsync("does not shrink");
        Assert.Equal("does not shrink", await site.Client.GetAsync("/undecodable/short"));
        Assert.Empty(site.Faults);
    }

    [SkippableFact]
    public async Task EncryptedValue_WrittenDuringAnEdit_ShowsItsKeyIdAndCanBeRestoredButNotEdited()
    {
        const string Setting = "/encrypted/password";
        const string Label = $"Encrypted, key ID {KeyId}";
        await using var site = await node.VisitAsync(browser);
        var earlier = $"\uFEFF{Jwe("AAAA")}\n";
        await site.Client.SetAsync(Setting, earlier);
        await site.Client.SetAsync(Setting, "plain");
        var page = await site.OpenSignedInAsync($"/tree{Setting}", Site.ReadWrite);
        await page.GetByTestId("edit").ClickAsync();
        await page.GetByTestId("editor").FillAsync("draft");
        await site.Client.SetAsync(Setting, Jwe("BBBB"));
        await page.GetByTestId("save").ClickAsync();
        await Assertions.Expect(page.GetByTestId("theirs")).ToContainTextAsync(Label);
        await Assertions.Expect(page.GetByTestId("use-mine")).ToHaveCountAsync(0);

        await page.ReloadAsync();
        await Assertions.Expect(page.Value()).ToContainTextAsync(Label);
        await Assertions.Expect(page.Row("password")).ToContainTextAsync($"Encrypted, key ID {KeyId[..24]}…");
        await Assertions.Expect(page.GetByTestId("edit")).ToHaveCountAsync(0);
        await page.GetByText("Discard draft").ClickAsync();

        await OpenHistoryAsync(page);
        await page.Locator(".version").Nth(2).ClickAsync();
        await Assertions.Expect(page.GetByTestId("diff")).ToContainTextAsync(Label);
        await page.GetByTestId("put-back").ClickAsync();
        await page.GetByTestId("confirm-restore").ClickAsync();
        await Assertions.Expect(page.Locator(".version")).ToHaveCountAsync(4);
        Assert.Equal(ByteString.CopyFromUtf8(earlier), await site.Client.GetBytesAsync(Setting));
        Assert.Empty(site.Faults);
    }

    [SkippableFact]
    public async Task Restore_PlaintextOverAnEncryptedValue_NeedsAnExplicitStep()
    {
        await using var site = await node.VisitAsync(browser);
        await site.Client.SetAsync("/exposed/key", "plain");
        await site.Client.SetAsync("/exposed/key", Jwe("AAAA"));
        var page = await site.OpenSignedInAsync("/history/exposed/key", Site.ReadWrite);
        await page.Locator(".version").Nth(1).ClickAsync();
        await page.GetByTestId("put-back").ClickAsync();

        await page.GetByTestId("confirm-restore").ClickAsync();
        await Assertions.Expect(page.Locator("dialog")).ToContainTextAsync("the new value is plaintext");
        Assert.Equal(Jwe("AAAA"), await site.Client.GetAsync("/exposed/key"));
        await page.GetByTestId("force").CheckAsync();
        await page.GetByTestId("confirm-restore").ClickAsync();

        await Assertions.Expect(page.Locator(".version")).ToHaveCountAsync(3);
        Assert.Equal("plain", await site.Client.GetAsync("/exposed/key"));
    }

    private static Task OpenHistoryAsync(IPage page) => page.Locator(".tab", new() { HasText = "History" }).ClickAsync();

    private static async Task ReplaceAsync(IPage page, string content)
    {
        var file = new FilePayload { Name = "value", MimeType = "text/plain", Buffer = Encoding.UTF8.GetBytes(content) };
        await page.GetByTestId("edit").ClickAsync();
        await page.GetByLabel("Replace the value with a file").SetInputFilesAsync(file);
        await page.GetByTestId("agree").ClickAsync();
    }

    private static string Cart(string owner, int count = 20)
    {
        var items = Enumerable.Range(0, count).Select(sku => $$"""{"$type":"Shop.Item, Shop","Sku":{{sku}},"Name":"Coffee"}""");
        return $$"""{"$id":"1","$type":"Shop.Cart, Shop","Owner":"{{owner}}","Items":[{{string.Join(',', items)}}]}""";
    }

    private static string Jwe(string ciphertext)
    {
        var header = Encoding.UTF8.GetBytes($$"""{"alg":"dir","enc":"A256CBC-HS512","kid":"{{KeyId}}"}""");
        return $"doozer:jwe:{Base64Url.EncodeToString(header)}..AAAA.{ciphertext}.AAAA";
    }

    private static ByteString Compress(string text)
    {
        using var stored = new MemoryStream();
        stored.Write(GzipPrefix);
        using (var gzip = new GZipStream(stored, CompressionLevel.Optimal, leaveOpen: true))
        {
            gzip.Write(Encoding.UTF8.GetBytes(text));
        }

        return ByteString.CopyFrom(stored.ToArray());
    }

    private static string Decompress(ByteString stored)
    {
        Assert.True(stored.Span.StartsWith(GzipPrefix), "the value was not saved compressed");
        using var input = new MemoryStream(stored.Span[GzipPrefix.Length..].ToArray());
        using var gzip = new GZipStream(input, CompressionMode.Decompress);
        using var reader = new StreamReader(gzip);
        return reader.ReadToEnd();
    }
}
