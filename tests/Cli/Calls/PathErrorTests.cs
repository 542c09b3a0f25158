using Doozer.Cli.Tests.Support;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Tests;

public sealed class PathErrorTests : GatewayTest
{
    [Theory]
    [InlineData("put /café 1")]
    [InlineData("add /café 1")]
    [InlineData("set /café -1 1")]
    [InlineData("touch /café")]
    [InlineData("del /café -1")]
    [InlineData("rm /café")]
    [InlineData("get /café")]
    [InlineData("stat /café")]
    [InlineData("ls /café")]
    [InlineData("find /café")]
    [InlineData("du /café")]
    [InlineData("export /café")]
    [InlineData("rollback /café --to 1")]
    [InlineData("versions add /café")]
    [InlineData("dump /*/café")]
    [InlineData("delall /*/café")]
    [InlineData("log /*/café")]
    [InlineData("wait /*/café")]
    [InlineData("watch /*/café")]
    [InlineData("--store café rev")]
    public async Task Command_NameHasAnInvalidCharacter_NamesIt(string line)
    {
        CommandResult result = await RunAsync(line.Split(' '));

        Assert.NotEqual(0, result.ExitCode);
        Assert.Contains("the character U+00E9 (é)", result.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("put /a😀 1", "U+1F600")]
    [InlineData("put /a//b 1", "empty name")]
    [InlineData("watch /a\t", "U+0009")]
    [InlineData("watch /a/*/", "empty name")]
    public async Task Command_OtherInvalidPath_NamesTheCause(string line, string cause) =>
        Assert.Contains(cause, (await RunAsync(line.Split(' '))).Error, StringComparison.Ordinal);

    [Fact]
    public async Task Txn_InvalidPath_HasTheSameErrorWithOneWriteAsWithTwo()
    {
        CommandResult one = await CommandRun.WithInputAsync("set bad 1", "-a", Uri, "txn");
        CommandResult two = await CommandRun.WithInputAsync("set bad 1\nset /good 1", "-a", Uri, "txn");

        Assert.Contains("bad", one.Error, StringComparison.Ordinal);
        Assert.Equal(two.Error, one.Error);
    }

    [Fact]
    public async Task Watch_GlobIsTooLong_BlamesNoCharacter() =>
        Assert.EndsWith("are allowed)\n", (await RunAsync("watch", "/" + new string('*', 2000))).Error, StringComparison.Ordinal);

    [Fact]
    public async Task Put_OriginalServerHasASmallerAlphabet_NamesTheCharacter()
    {
        await using var peer = ScriptedPeer.Answering(_ => new Response { ErrCode = ServerError.BadPath });

        CommandResult result = await CommandRun.OfAsync("-a", peer.Uri, "set", "/a_b", "-1", "1");

        Assert.Contains("U+005F (_)", result.Error, StringComparison.Ordinal);
    }
}
