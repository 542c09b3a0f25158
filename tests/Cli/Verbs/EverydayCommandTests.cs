using System.Text.Json;
using Doozer.Cli.Completion;
using Doozer.Cli.Tests.Support;

namespace Doozer.Cli.Tests;

public sealed class EverydayCommandTests : GatewayTest
{
    [Fact]
    public async Task Put_FileExistsOrNot_WritesIt()
    {
        Assert.Equal("7\n", (await RunAsync("put", "/a", "one")).Output);
        Assert.Equal("8\n", (await CommandRun.WithInputAsync("two\n", "-a", Uri, "put", "/a")).Output);
        Assert.Equal("two\n", (await RunAsync("get", "/a")).Output);
    }

    [Theory]
    [InlineData(0, "app/\nctl/\n")]
    [InlineData(0, "db/\nport\n", "/app/")]
    [InlineData(0, "/app/port\n", "/app/port")]
    [InlineData(3, "", "/missing")]
    public async Task Ls_AnyPath_ListsOneLevel(int exitCode, string expected, params string[] path)
    {
        Fill();

        CommandResult result = await RunAsync(["ls", .. path]);

        Assert.Equal((exitCode, expected), (result.ExitCode, result.Output));
    }

    [Theory]
    [InlineData(0, 1, "/app/port")]
    [InlineData(3, 0, "/missing")]
    [InlineData(0, 0, "/missing", "--force")]
    [InlineData(2, 0, "/app")]
    [InlineData(0, 2, "/app/", "--recursive")]
    [InlineData(2, 0, "/app/*", "--recursive")]
    [InlineData(2, 0, "/", "--recursive", "--force")]
    [InlineData(2, 0, "/ctl", "--recursive")]
    public async Task Rm_AnyPath_DeletesOnlyWhatWasNamed(int exitCode, long deleted, params string[] args)
    {
        Fill();
        long before = Store.Current.FileCount;

        CommandResult result = await RunAsync(["rm", .. args]);

        Assert.Equal((exitCode, deleted), (result.ExitCode, before - Store.Current.FileCount));
    }

    [Theory]
    [InlineData("doozer im", "import")]
    [InlineData("doozer -t 5s members ", "add remove")]
    [InlineData("doozer help ex", "export")]
    [InlineData("doozer import x --d", "--dry-run")]
    [InlineData("doozer import --format e", "env etcd")]
    [InlineData("doozer import ", "")]
    [InlineData("doozer -a 'URI' get /app/", "/app/db/ /app/port")]
    [InlineData("doozer import -a=URI x --prefix /a", "/app/")]
    [InlineData("doozer -a URI put /app/port ", "")]
    [InlineData("doozer -a $UNEXPANDED get /", "")]
    [InlineData("doozer lock x -- l", "")]
    [InlineData("doozer get -a URI --decode /app/d", "/app/db/")]
    [InlineData("doozer -a URI -t ", "")]
    [InlineData("doozer --st", "--store")]
    public async Task Completion_PartialLine_OffersMatchingCandidates(string line, string expected)
    {
        Fill();
        var run = new CommandRun
        {
            Environment = { [Completer.LineVariable] = line.Replace("URI", Uri, StringComparison.Ordinal) },
        };

        CommandResult result = await run.RunAsync([Completer.CommandName], []);

        Assert.Equal((0, expected, ""), (result.ExitCode, result.Output.Replace('\n', ' ').TrimEnd(), result.Error));
    }

    [Fact]
    public async Task StatusJson_NoNodeAnswers_IsStillJson()
    {
        string address = $"{ScriptedPeer.DeadAddress()}";

        CommandResult result = await CommandRun.OfAsync("-a", $"doozer:?ca={address}", "status", "--json");

        using var document = JsonDocument.Parse(result.Output);
        Assert.Equal((2, false), (result.ExitCode, document.RootElement.GetProperty("healthy").GetBoolean()));
        Assert.Equal(address, document.RootElement.GetProperty("nodes")[0].GetProperty("address").GetString());
        Assert.StartsWith("Error: cannot connect", result.Error, StringComparison.Ordinal);
    }

    private void Fill()
    {
        Store.Set("/app/db/host", "db1");
        Store.Set("/app/port", "80");
    }
}
