using Doozer.Cli.Tests.Support;
using Orleans.Doozer;
using Orleans.Doozer.Grains;

namespace Doozer.Cli.Tests;

/// <summary>Tests the commands that encode and decode values.</summary>
public sealed class EncryptTests : EncryptionTest
{
    private const string Setting = "/config/db";
    private const string State = "/grain/shop/Default/cart%2F1/state";

    [Theory]
    [InlineData("put", "--encrypt", Setting)]
    [InlineData("add", Setting, "--encrypt", Password)]
    [InlineData("set", Setting, "0", Password, "--encrypt")]
    public async Task Write_WithEncrypt_IsReadableOnlyWithTheKey(params string[] args)
    {
        Keys = (await RunAsync("secret", "--encryption-key")).Output;
        Assert.Equal(2, (await RunAsync(args)).ExitCode);
        Assert.Null(Store.Current.GetEntry(Setting));

        await PipeAsync(Password, args);

        Assert.StartsWith("doozer:jwe:", (await WithKeysAsync("get", Setting)).Output, StringComparison.Ordinal);
        Assert.Equal(Password, await DecodeAsync(Setting));
        Assert.Matches($"^Error: {Setting} .*{FirstKeyId}", (await RunAsync("get", "--decode", Setting)).Error);
    }

    [Fact]
    public async Task Put_OptionAfterTwoDashes_IsTheValue()
    {
        CommandResult result = await WithKeysAsync("put", Setting, "--", "--encrypt");

        Assert.Equal(("--encrypt", ""), (await DecodeAsync(Setting), result.Error));
    }

    [Theory]
    [InlineData(Setting, "--encrypt")]
    [InlineData(Setting, "--force")]
    [InlineData(State, "--encrypt", "--compress")]
    [InlineData("--compress", State, "--encrypt=true")]
    [InlineData("--compress", Setting)]
    [InlineData("--encrypt", "/reminder/shop/changed")]
    public async Task Put_MisplacedOrUnsuitableOption_WritesNothing(params string[] args)
    {
        Revision before = Store.Current.Revision;

        Assert.Equal(2, (await PipeAsync(Password, ["put", .. args])).ExitCode);
        Assert.Equal(before, Store.Current.Revision);
    }

    [Fact]
    public async Task Encrypt_ResultWouldFillTheStore_WritesNothing()
    {
        Store.Set(State, new('x', 75_000));
        Store.Status = Store.Status with { Bytes = 75_000, MaxBytes = 100_000, MemoryBytes = 75_000 };

        Assert.Contains("fill the store", (await WithKeysAsync("encrypt", "/grain/**")).Error, StringComparison.Ordinal);
        Assert.Null(KeyIdAt(State));
    }

    [Fact]
    public async Task EncryptDryRun_DamagedValueInANearlyFullStore_ReportsBoth()
    {
        Store.Set(State, new('x', 75_000));
        Store.Set(Setting, "doozer:jwe:truncated");
        Store.Status = Store.Status with { Bytes = 75_000, MaxBytes = 100_000, MemoryBytes = 75_000 };

        CommandResult result = await WithKeysAsync("encrypt", "/**", "--force", "--dry-run");

        Assert.Equal(2, result.ExitCode);
        Assert.Contains($"{Setting} cannot be decoded", result.Error, StringComparison.Ordinal);
        Assert.Contains("fill the store", result.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task AlteredCiphertext_WithTheKey_IsNeitherImportedNorCountedAsDone()
    {
        await WithKeysAsync("put", "--encrypt", Setting, Password);
        string altered = Store.Current.GetEntry(Setting)!.Text[..^43] + new string('A', 43);
        Store.Set(Setting, altered);

        Assert.Contains("was altered", (await PipeAsync($"New={altered}", "import", "-")).Error, StringComparison.Ordinal);
        Assert.Contains("was altered", (await WithKeysAsync("encrypt", Setting)).Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task DryRun_LostKeyInANearlyFullStore_ListsTheFile()
    {
        await WithKeysAsync("put", "--encrypt", Setting, Password);
        Keys = EncryptionKeys.Generate();
        Store.Set(State, new('x', 75_000));
        Store.Status = Store.Status with { Bytes = 75_000, MaxBytes = 100_000, MemoryBytes = 75_000 };

        CommandResult result = await WithKeysAsync("encrypt", "/**", "--force", "--dry-run");

        Assert.StartsWith($"{Setting} cannot be decoded", result.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Grain_LargeEncodedState_IsDecodedOrNamesItsKey()
    {
        string large = new('x', 4 << 20);
        await PipeAsync(large, "put", "--compress", "--encrypt", State);
        Store.Set($"{State}2", "plain");

        CommandResult withKey = await WithKeysAsync("grain", "cart/1");
        CommandResult without = await RunAsync("grain", "cart/1");

        Assert.Contains($"(encrypted with key {FirstKeyId})\n  {large}\n", withKey.Output, StringComparison.Ordinal);
        Assert.Equal(2, without.ExitCode);
        Assert.EndsWith("  plain\n", without.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Encrypt_RepeatedRotatedAndUndone_KeepsTheValue()
    {
        string text = new('x', 1000);
        await PipeAsync(text, "put", "--compress", State);
        CommandResult first = await WithKeysAsync("encrypt", "--keep-compression", "/grain/**");
        Assert.Contains("versions purge", first.Error, StringComparison.Ordinal);
        Assert.True(AuthorName.IsOfEncoder(Store.Current.GetEntry(State)!.Author));
        Assert.Equal("encrypted 0 of 1 files\n", (await WithKeysAsync("encrypt", "/grain/**")).Output);
        string oldId = FirstKeyId;
        Keys = $"{EncryptionKeys.Generate()}\n{Keys}";

        CommandResult planned = await WithKeysAsync("encrypt", "/grain/**", "--dry-run");

        Assert.Equal(($"key {oldId}: 1\nwould encrypt 1 of 1 files\n", oldId), (planned.Output, KeyIdAt(State)));
        await WithKeysAsync("encrypt", "/grain/**");
        Assert.Equal(FirstKeyId, KeyIdAt(State));
        await WithKeysAsync("encrypt", "--undo", "--keep-compression", "/**");
        Assert.StartsWith("doozer:gzip:", Store.Current.GetEntry(State)!.Text, StringComparison.Ordinal);
        await WithKeysAsync("encrypt", State);
        await WithKeysAsync("encrypt", "--undo", "/**");
        Assert.Equal(text, Store.Current.GetEntry(State)!.Text);
    }

    [Fact]
    public async Task Encrypt_FenceOfAUniqueKey_LeavesItAlone()
    {
        string fence = OrleansFiles.FenceFile("/grain/shop/Default", 7);
        long written = Store.Set(fence, "");
        Store.Set(State, "plain");

        CommandResult result = await WithKeysAsync("encrypt", "/grain/**");

        Assert.Equal("encrypted 1 of 1 files\n", result.Output);
        Assert.Equal(written, Store.Current.GetEntry(fence)!.Revision.Value);
    }

    [Fact]
    public async Task DryRun_SeveralStorages_CountsEachOnStandardError()
    {
        await WithKeysAsync("put", "--encrypt", State, Password);
        Store.Set($"{State}2", "plain");
        Store.Set("/grain/shop/PubSubStore/stream%2F1/state", "plain");

        CommandResult result = await WithKeysAsync("encrypt", "/grain/shop/**", "--dry-run");

        Assert.Equal($"key {FirstKeyId} (first key): 1\nnot encrypted: 2\nwould encrypt 2 of 3 files\n", result.Output);
        Assert.Equal(
            $"/grain/shop/Default: would encrypt 1 of 2 files (key {FirstKeyId} (first key): 1; not encrypted: 1)\n"
                + "/grain/shop/PubSubStore: would encrypt 1 of 1 files (not encrypted: 1)\n",
            result.Error);
    }

    [Fact]
    public async Task KeyIds_TwoKeysOrNone_PrintsTheIdsInOrderOrFails()
    {
        string second = FirstKeyId;
        Keys = $"{EncryptionKeys.Generate()},{Keys}";

        Assert.Equal($"{FirstKeyId} (first key), {second}\n", (await WithKeysAsync("secret", "--key-ids")).Output);
        Assert.Equal(2, (await RunAsync("secret", "--key-ids")).ExitCode);
    }

    [Fact]
    public async Task Encrypt_AllFiles_NeedsForceAndSkipsDoozersOwn()
    {
        string[] own = ["/reminder/shop/changed", "/orleans/blue/version", "/job/night/state", State];
        Array.ForEach([.. own, "/app/x"], path => Store.Set(path, "(cleared)"));

        Assert.Contains("--force", (await WithKeysAsync("encrypt", "/**")).Error, StringComparison.Ordinal);
        Assert.Null(KeyIdAt("/app/x"));
        await WithKeysAsync("encrypt", "/**", "--force");

        Assert.Equal(FirstKeyId, KeyIdAt("/app/x"));
        Assert.All(own, path => Assert.Null(KeyIdAt(path)));
    }

    [Fact]
    public async Task Encrypt_ExpiringFile_KeepsItsDeadline()
    {
        const string Token = "/config/shop/Token";
        await RunAsync("put", "--ttl", "1h", Token, "secret");
        var deadline = Store.Current.LeaseOf(Token);
        Store.WallMs += 1000;

        await WithKeysAsync("encrypt", Token);

        Assert.False(deadline.IsNone);
        Assert.Equal((FirstKeyId, deadline), (KeyIdAt(Token), Store.Current.LeaseOf(Token)));
    }

    [Fact]
    public async Task Put_EncryptsOverPlaintext_NamesThePurgeOnce()
    {
        Store.Set("/config/shop/Db", "plain");

        CommandResult first = await WithKeysAsync("put", "--encrypt", "/config/shop/Db", "one");
        CommandResult second = await WithKeysAsync("put", "--encrypt", "/config/shop/Db", "two");

        Assert.Contains("versions purge '/config/shop/Db' --force", first.Error, StringComparison.Ordinal);
        Assert.Empty(second.Error);
    }

    [Fact]
    public async Task Encrypt_DataProtectionKeys_NeedsNoForce()
    {
        Store.Set("/keys/shop/1", "<key/>");

        await WithKeysAsync("encrypt", "/keys/shop/*");

        Assert.Equal(FirstKeyId, KeyIdAt("/keys/shop/1"));
    }

    [Fact]
    public async Task Encrypt_FileIsWrittenMeanwhile_KeepsTheNewValue()
    {
        Enumerable.Range(0, 70).ToList().ForEach(number => Store.Set($"/config/{number}", "old"));
        Store.OnWrite = _ =>
        {
            Store.OnWrite = null;
            Store.Set("/config/13", "new");
            return Task.FromResult<WriteReply?>(null);
        };

        Assert.Equal("encrypted 70 of 70 files\n", (await WithKeysAsync("encrypt", "/config/*")).Output);
        Assert.Equal(("new", FirstKeyId), (await DecodeAsync("/config/13"), KeyIdAt("/config/13")));
    }

    [Theory]
    [InlineData(128)]
    [InlineData(100)]
    public async Task Encrypt_FilesAreDeletedMeanwhile_NeedsNoRequestForEachOne(int deleted)
    {
        const int Batches = 2;
        string[] paths = [.. Enumerable.Range(0, 128).Select(number => $"/config/{number}")];
        Array.ForEach(paths, path => Store.Set(path, "old"));
        int requests = 0;
        Store.OnWrite = _ =>
        {
            requests++;
            if (requests == 1)
            {
                Array.ForEach(paths[..deleted], path => Store.Delete(path));
            }

            return Task.FromResult<WriteReply?>(null);
        };

        CommandResult result = await WithKeysAsync("encrypt", "/config/*");

        Assert.Equal(0, result.ExitCode);
        Assert.InRange(requests, Batches, 3 * Batches);
        Assert.All(paths[..deleted], path => Assert.Null(Store.Current.GetEntry(path)));
        Assert.All(paths[deleted..], path => Assert.Equal(FirstKeyId, KeyIdAt(path)));
    }

    [Fact]
    public async Task Encrypt_FileIsOverdueButNotYetDeleted_EncryptsTheRestOfItsBatch()
    {
        await RunAsync("put", "--ttl", "1h", "/config/due", "secret");
        await RunAsync("put", "--ttl", "3h", "/config/later", "secret");
        Store.Set("/config/plain", "secret");
        Store.WallMs += (long)TimeSpan.FromHours(2).TotalMilliseconds;

        await WithKeysAsync("encrypt", "/config/*");

        Assert.Equal((FirstKeyId, FirstKeyId), (KeyIdAt("/config/later"), KeyIdAt("/config/plain")));
    }

    [Theory]
    [InlineData(900_000, "put", "encrypt")]
    [InlineData(2_000_000, "put --compress", "encrypt --undo")]
    public async Task Encrypt_ResultWouldNotFit_ListsTheFileAndFails(int length, string write, string rewrite)
    {
        await PipeAsync(new('x', length), [.. write.Split(' '), State]);

        CommandResult result = await WithKeysAsync([.. rewrite.Split(' '), "/grain/**"]);

        Assert.Equal(2, result.ExitCode);
        Assert.StartsWith($"{State} would have", result.Error, StringComparison.Ordinal);
        Assert.Equal(length, (await DecodeAsync(State)).Length);
    }
}
