using Doozer.Cli.Tests.Support;
using Orleans.Doozer;

namespace Doozer.Cli.Tests;

/// <summary>Tests the commands with which operators edit and encrypt the states that silos compress by default.</summary>
public sealed class CompressedStateTests : EncryptionTest
{
    private const string State = "/grain/shop/Default/cart%2F1/state";
    private static readonly string Text = new('x', 1000);

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Dump_IsEditedAndLoaded_ChangesTheStateAndKeepsItsEncoding(bool isCompressed)
    {
        await PipeAsync($"old{Text}", isCompressed ? ["put", "--compress", State] : ["put", State]);
        string dump = (await RunAsync("dump", "/grain/**")).Output;
        Assert.StartsWith("wrote 0 files", (await PipeAsync(dump, "load")).Output, StringComparison.Ordinal);

        await PipeAsync(dump.Replace("old", "new", StringComparison.Ordinal), "load", "--overwrite");

        Assert.Equal($"new{Text}", await DecodeAsync(State));
        Assert.Equal(isCompressed, ValueCodec.IsCompressed(Store.Current.GetEntry(State)!.Value.Span));
    }

    [Theory]
    [InlineData("", 1000)]
    [InlineData("", 2 << 20)]
    [InlineData("doozer:gzip:", 1000)]
    [InlineData("doozer:jwe:", 1000)]
    public async Task Dump_IsLoadedIntoAnEmptyStore_RestoresTheStoredBytes(string prefix, int length)
    {
        byte[] stored = Gzip.Compress(System.Text.Encoding.UTF8.GetBytes(prefix + new string('x', length)));
        await new CommandRun().RunAsync(["-a", Uri, "put", "--force", State], stored);
        string dump = (await RunAsync("dump", "/grain/**")).Output;
        await RunAsync("rm", State);

        await PipeAsync(dump, "load");

        Assert.Equal(stored, Store.Current.GetEntry(State)!.Value.ToArray());
    }

    [Fact]
    public async Task EncryptDryRun_AStateFitsOnlyCompressed_CountsIt()
    {
        await PipeAsync(Text, "put", "--compress", State);
        await PipeAsync(new string('x', 800 << 10), "put", "--compress", $"{State}2");

        CommandResult result = await WithKeysAsync("encrypt", "/grain/**", "--dry-run");

        Assert.Matches("CompressState.* 1 of them exceed", result.Error);
    }
}
