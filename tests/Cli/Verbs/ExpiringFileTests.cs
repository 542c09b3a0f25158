using Doozer.Cli.Tests.Support;
using Orleans.Doozer;
using Orleans.Doozer.Grains;

namespace Doozer.Cli.Tests;

/// <summary>Tests the option <c>--ttl</c>.</summary>
public sealed class ExpiringFileTests : GatewayTest
{
    [Theory]
    [InlineData("put /x v --ttl 2d", "")]
    [InlineData("put --ttl 2d /x v", "")]
    [InlineData("put /x --ttl 48h v", "")]
    [InlineData("put /x --ttl 2d", "v")]
    [InlineData("add --ttl=2d /x -- v", "")]
    [InlineData("set --ttl 2d /x 0 v", "")]
    public async Task Write_WithATtlAnywhere_StoresTheValueAndItsDeadline(string command, string input)
    {
        Store.WallMs = 1_000_000;

        CommandResult result = await CommandRun.WithInputAsync(input, ["-a", Uri, .. command.Split(' ')]);

        DoozerEntry file = Store.Current.GetEntry("/x")!;
        Assert.Equal((0, "", "v"), (result.ExitCode, result.Error, file.Text));
        Assert.Equal(file.Time!.Value.AddDays(2).ToUnixTimeMilliseconds(), Expiry.TimeOf(Store.Current.LeaseOf("/x")));
    }

    [Theory]
    [InlineData("30")]
    [InlineData("0")]
    [InlineData("-1s")]
    [InlineData("3651d")]
    public async Task Write_WithAnInvalidTtl_NamesTheRangeAndWritesNothing(string ttl)
    {
        CommandResult result = await CommandRun.OfAsync("-a", Uri, "put", $"--ttl={ttl}", "/x", "v");

        Assert.Contains(Expiry.Range, result.Error, StringComparison.Ordinal);
        Assert.False(Store.Current.Stat("/x").Exists);
    }

    [Fact]
    public async Task Stat_Long_ReportsTheDeadlineBesideTheUsualLine()
    {
        Store.WallMs = 1_000_000;
        await RunAsync("put", "--ttl", "2d", "/x", "v");

        CommandResult result = await RunAsync("stat", "--long", "/x");

        Assert.Equal(4, result.Output.Split(' ').Length);
        Assert.Contains("1970-01-03T00:16:40.000Z", result.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("/seen/**", false)]
    [InlineData("/seen*/**", true)]
    public async Task DelAll_ExpiringFiles_OffersAnUndoOnlyIfItRestoresSomething(string glob, bool offers)
    {
        await RunAsync("put", "--ttl", "1h", "/seen/1", "v");
        await RunAsync("put", "/seen-forever/1", "v");

        CommandResult result = await RunAsync("delall", glob);

        Assert.Equal(offers, result.Error.Contains(" load", StringComparison.Ordinal));
    }

    [Fact]
    public async Task DelAll_ExpiringFiles_DeletesAllButTheTombstones()
    {
        const string Cleared = "/grain/shop/Default/cart%2F1/state";
        await RunAsync("put", "--ttl", "1h", "/grain/shop/seen", "v");
        await RunAsync("put", "--ttl", "1h", Cleared, "(cleared)");

        await RunAsync("delall", "/grain/shop/**");

        Assert.Equal((false, true), (Store.Current.Stat("/grain/shop/seen").Exists, Store.Current.Stat(Cleared).Exists));
    }

    [Fact]
    public async Task Write_WhileAMemberIsOlder_AsksForTheUpgrade()
    {
        Store.OnWrite = _ => Task.FromResult<WriteReply?>(new(DoozerErrorCode.LeaseEnded, null, default, 0));

        CommandResult result = await CommandRun.OfAsync("-a", Uri, "put", "--ttl", "1h", "/x", "v");

        Assert.Contains("upgrade all nodes", result.Error, StringComparison.Ordinal);
    }
}
