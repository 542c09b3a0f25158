using Doozer.Cli.Tests.Support;
using Orleans.Doozer.Grains;

namespace Doozer.Cli.Tests;

public sealed class DelAllByAgeTests : GatewayTest
{
    [Fact]
    public async Task DelAll_FilesOfSeveralAges_DeletesOnlyThoseThatStayOld()
    {
        Store.Set("/a/undated", "x");
        WriteDaysAgo(91, "/a/old", "/a/revived");
        WriteDaysAgo(89, "/a/recent");

        CommandResult planned = await RunAsync("delall", "/a/*", "--older-than", "90d", "--dry-run");
        Assert.Equal("/a/old\n/a/revived\n", planned.Output);
        Assert.EndsWith("would delete 2 files; kept 1 newer; kept 1 without a time\n", planned.Error, StringComparison.Ordinal);

        Store.OnWrite = _ =>
        {
            Store.OnWrite = null;
            WriteDaysAgo(0, "/a/revived");
            return Task.FromResult<WriteReply?>(null);
        };
        CommandResult result = await RunAsync("delall", "/a/*", "--older-than", "90d");

        Assert.Equal(
            (0, "deleted 1 file; kept 1 newer; kept 1 written meanwhile; kept 1 without a time\n"),
            (result.ExitCode, result.Output));
        Assert.Equal("recent\nrevived\nundated\n", (await RunAsync("ls", "/a")).Output);
    }

    [Theory]
    [InlineData("/reminder/shop/00000001-cart%2F1/tick")]
    [InlineData("/orleans/blue/version")]
    [InlineData("/grain/shop/PubSubStore/any%2F1/state")]
    [InlineData("/grain/shop/orders/pubsubrendezvous%2F1/state")]
    public async Task DelAll_LongLivedFileOfOrleans_NeedsForce(string path)
    {
        WriteDaysAgo(31, path);

        CommandResult skipped = await RunAsync("delall", path, "--older-than", "30d");

        Assert.StartsWith("deleted 0 files; kept 1 of reminders", skipped.Output, StringComparison.Ordinal);
        Assert.Equal("deleted 1 file\n", (await RunAsync("delall", path, "--older-than", "30d", "--force")).Output);
    }

    [Theory]
    [InlineData("30")]
    [InlineData("0")]
    [InlineData("-1d")]
    [InlineData("")]
    public async Task DelAll_InvalidAge_DeletesNothing(string age)
    {
        WriteDaysAgo(31, "/a");

        Assert.Equal(2, (await RunAsync("delall", "/a", "--older-than", age)).ExitCode);
        Assert.True(Store.Current.Stat("/a").IsFile);
    }

    private void WriteDaysAgo(int days, params string[] paths)
    {
        Store.WallMs = new CommandRun().Time.GetUtcNow().AddDays(-days).ToUnixTimeMilliseconds();
        Array.ForEach(paths, path => Store.Set(path, "x"));
    }
}
