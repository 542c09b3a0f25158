using System.Text;
using Doozer.Cli.Copies;
using Doozer.Cli.Tests.Support;
using Orleans.Doozer;
using Orleans.Doozer.Protocol.Wire;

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

    [Fact]
    public async Task Dump_StateFitsOnlyCompressed_CanBeEdited()
    {
        string text = new('x', 2 << 20);
        await PipeAsync($"old{text}", "put", "--compress", State);
        string dump = (await RunAsync("dump", "/grain/**")).Output;

        await PipeAsync(dump.Replace("old", "new", StringComparison.Ordinal), "load", "--overwrite");

        Assert.StartsWith("new", await DecodeAsync(State), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("", 1000)]
    [InlineData("", 2 << 20)]
    [InlineData("doozer:gzip:", 1000)]
    [InlineData("doozer:jwe:", 1000)]
    public async Task Dump_IsLoadedIntoAnEmptyStore_RestoresTheStoredBytes(string prefix, int length)
    {
        byte[] stored = Gzip.Compress(Encoding.UTF8.GetBytes(prefix + new string('x', length)));
        await new CommandRun().RunAsync(["-a", Uri, "put", "--force", State], stored);
        string dump = (await RunAsync("dump", "/grain/**")).Output;
        await RunAsync("rm", State);

        await PipeAsync(dump, "load");

        Assert.Equal(stored, Store.Current.GetEntry(State)!.Value.ToArray());
    }

    [Theory]
    [InlineData(true, null)]
    [InlineData(true, "{}")]
    [InlineData(false, null)]
    [InlineData(false, "{}")]
    public async Task Load_StateWasDeletedOrEmptied_RestoresItsOwnEncoding(bool isCompressed, string? current)
    {
        await PipeAsync(Text, isCompressed ? ["put", "--compress", State] : ["put", State]);
        byte[] stored = Store.Current.GetEntry(State)!.Value.ToArray();
        string dump = (await RunAsync("dump", "/grain/**")).Output;
        await RunAsync(current is null ? ["rm", State] : ["put", State, current]);

        await PipeAsync(dump, "load", "--overwrite");

        Assert.Equal(stored, Store.Current.GetEntry(State)!.Value.ToArray());
    }

    [Fact]
    public async Task Load_StateIsFromAnotherCompressor_SkipsIt()
    {
        // The last byte of a gzip header names the operating system.
        byte[] stored = Gzip.Compress(Encoding.UTF8.GetBytes(Text));
        stored[Gzip.Prefix.Length + 9]++;
        await new CommandRun().RunAsync(["-a", Uri, "put", "--force", State], stored);

        CommandResult result = await PipeAsync($"{State} \\z{Text}\n", "load");

        Assert.StartsWith("wrote 0 files", result.Output, StringComparison.Ordinal);
    }

    [Fact]
    public void Load_TextExceedsTheInputLimit_CountsTheStoredSize()
    {
        using var compressed = new MemoryStream(Encoding.UTF8.GetBytes($"{State} \\z{Text}\n"));
        using var plain = new MemoryStream(Encoding.UTF8.GetBytes($"{State} {Text}\n"));

        Assert.Single(TreeText.Parse(compressed, Text.Length).Files);
        Assert.Throws<CommandException>(() => TreeText.Parse(plain, Text.Length));
    }

    [Theory]
    [InlineData("/config/x", 1)]
    [InlineData(State, ValueCodec.MaxBytes + 1)]
    public void Load_MarkedValueIsNoReadableState_IsRejected(string path, int length)
    {
        using var input = new MemoryStream(Encoding.UTF8.GetBytes($"{path} \\z{new string('x', length)}\n"));

        Assert.Throws<CommandException>(() => TreeText.Parse(input));
    }

    [Theory]
    [InlineData(State, "encrypt", false)]
    [InlineData(State, "encrypt --keep-compression", true)]
    [InlineData("/config/shop/Large", "encrypt", true)]
    public async Task Encrypt_CompressedValue_StaysCompressedOnlyByChoice(string path, string command, bool isCompressed)
    {
        await new CommandRun().RunAsync(["-a", Uri, "put", "--force", path], Gzip.Compress(Encoding.UTF8.GetBytes(Text)));

        await WithKeysAsync([.. command.Split(' '), path]);

        Assert.Equal((FirstKeyId, Text), (KeyIdAt(path), await DecodeAsync(path)));
        Assert.Equal(isCompressed, Store.Current.GetEntry(path)!.Value.Length < Text.Length);
    }

    [Fact]
    public async Task EncryptDryRun_StateFitsOnlyCompressed_FailsWithItsPath()
    {
        await PipeAsync(new string('x', 800 << 10), "put", "--compress", State);

        CommandResult result = await WithKeysAsync("encrypt", "/grain/**", "--dry-run");

        Assert.Equal(2, result.ExitCode);
        Assert.Matches($"^{State} would have .* Compress .*CompressState.*--keep-compression", result.Error);
    }

    [Fact]
    public async Task EncryptDryRun_StoreHasRoomOnlyWithCompression_Fails()
    {
        await PipeAsync(new string('x', 75_000), "put", "--compress", State);
        Store.Status = Store.Status with { Bytes = 10_000, MaxBytes = 100_000, MemoryBytes = 10_000 };

        CommandResult result = await WithKeysAsync("encrypt", "/grain/**", "--dry-run");

        Assert.Equal(2, result.ExitCode);
        Assert.Matches("fill the store.*--keep-compression", result.Error);
    }
}
