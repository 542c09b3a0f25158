using Doozer.Cli.Calls;
using Doozer.Cli.Tests.Support;
using Orleans.Doozer.Gateway.Tests.Support;

namespace Doozer.Cli.Tests;

/// <summary>Tests log and --long, which show each change with its time and author.</summary>
public sealed class LogTests : IAsyncLifetime
{
    private const string Noon = "2027-01-01T12:00:00.000Z";
    private GatewayHost _host = null!;

    public async Task InitializeAsync()
    {
        _host = await GatewayHost.StartAsync(store: new SingleNodeStore(history: 3));
        _host.Store.Set("/config/older", "1");
        _host.Store.WallMs = 1_798_804_800_000;
    }

    public async Task DisposeAsync() => await _host.DisposeAsync();

    [Fact]
    public async Task Log_OfAGlob_ListsNewestFirstAndThenFilesOlderThanTheHistory()
    {
        await RunAsync("set", "/config/old", "0", "123");
        await RunAsync("set", "/config/db", "0", "1");
        await RunAsync("set", "/other", "0", "1");
        await RunAsync("del", "/config/db", "9");

        CommandResult result = await RunAsync("log", "/config/**");
        Assert.Equal(
            $"{Noon} 11 del 0 /config/db {StampText.CurrentAuthor}\n{Noon} 9 set 1 /config/db {StampText.CurrentAuthor}\n"
            + $"{Noon} 8 set 3 /config/old {StampText.CurrentAuthor}\n- 7 set 1 /config/older -\n",
            result.Output);
        Assert.Equal($"{Noon} 8 set 3 /config/old {StampText.CurrentAuthor}\n- 7 set 1 /config/older -\n", (await RunAsync("-r", "8", "log", "/config/old*")).Output);
    }

    [Fact]
    public async Task Log_NoMatch_PrintsAHint()
    {
        CommandResult directory = await RunAsync("log", "/config");
        CommandResult missing = await RunAsync("log", "/missing");

        Assert.Equal((3, "/config is a directory; for the files in it write '/config/**'\n"), (directory.ExitCode, directory.Error));
        Assert.Equal((3, "No changes to /missing in the history\n"), (missing.ExitCode, missing.Error));
    }

    [Fact]
    public async Task Stat_Long_AlsoPrintsTimeAndAuthor()
    {
        await RunAsync("set", "/a", "0", "1");

        Assert.Equal($"8 1 {Noon} {StampText.CurrentAuthor}\n", (await RunAsync("stat", "--long", "/a")).Output);
        Assert.Equal("8 1\n", (await RunAsync("stat", "/a")).Output);
        Assert.Equal("7 1 - -\n", (await RunAsync("stat", "/config/older", "--long")).Output);
        Assert.Equal($"/a 8 set 1 {Noon} {StampText.CurrentAuthor}\n1\n", (await RunAsync("wait", "/a", "--long")).Output);
    }

    private Task<CommandResult> RunAsync(params string[] args) => CommandRun.OfAsync(["-a", $"doozer:?ca={_host.Address}", .. args]);
}
