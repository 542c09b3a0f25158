using Doozer.Cli.Tests.Support;
using Orleans.Doozer;

namespace Doozer.Cli.Tests;

/// <summary>Tests the commands on a state whose grain ID is shortened, and on the record of its full name.</summary>
public sealed class NameRecordTests : EncryptionTest
{
    private static readonly string Grain = $"cart/{new string('k', 300)}";
    private static readonly string State = OrleansFiles.StateFile("/grain/shop/Default", Grain, "state");
    private static readonly string Names = OrleansFiles.FindNameRecord(State)!;

    [Fact]
    public async Task Grain_ShortenedId_PrintsTheRecordOnlyOnceItsStateIsGone()
    {
        WriteFiles();

        CommandResult result = await RunAsync("grain", Grain);

        Assert.StartsWith($"state {State}\n", result.Output, StringComparison.Ordinal);
        Assert.DoesNotContain(Names, result.Output, StringComparison.Ordinal);
        Store.Delete(State);
        Assert.Contains(Names, (await RunAsync("grain", Grain)).Output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("/grain/shop/**")]
    [InlineData("/grain/shop/Default/*/state")]
    public async Task DelAll_ShortenedId_DeletesTheRecordToo(string glob)
    {
        WriteFiles();

        Assert.Equal("deleted 2 files\n", (await RunAsync("delall", glob)).Output);
        Assert.Null(Store.Current.GetEntry(Names));
    }

    [Fact]
    public async Task Du_ShortenedId_CountsBothFilesForTheGrainType()
    {
        WriteFiles();

        Assert.Matches(@"\s2\s.*cart", (await RunAsync("du", "/grain")).Output);
    }

    [Fact]
    public async Task Encrypt_ShortenedId_EncryptsTheRecordToo()
    {
        WriteFiles();

        await WithKeysAsync("encrypt", "/grain/shop/Default/**");

        Assert.Equal((FirstKeyId, FirstKeyId), (KeyIdAt(State), KeyIdAt(Names)));
    }

    private void WriteFiles()
    {
        Store.Set(Names, $$"""{"grain":"{{Grain}}","state":"state"}""");
        Store.Set(State, "tea");
    }
}
