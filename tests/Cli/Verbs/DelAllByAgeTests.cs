using Doozer.Cli.Tests.Support;
using Orleans.Doozer.Gateway.Tests.Support;
using Orleans.Doozer.Grains;
using Orleans.Doozer.Security;

namespace Doozer.Cli.Tests;

public sealed class DelAllByAgeTests : GatewayTest
{
    private const string Owner = "/grain/shop/Default/cart%2F1/owner";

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
    [InlineData("/keys/shop/key-1")]
    [InlineData("/orleans-stream/shop/events/0/0000000000000007")]
    [InlineData("/orleans-stream/shop/events/blocked/0/0000000000000007/room")]
    [InlineData("/orleans-stream/shop/events/applied/0/0000000000000007/handled")]
    [InlineData("/orleans-stream/shop/events/subscribers/cart/0a1b2c3d")]
    [InlineData("/orleans-stream/shop/events/encrypted")]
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

    [Theory]
    [InlineData("/grain/shop/Default/cart%2F1/items", "/grain/**", true)]
    [InlineData("/grain/shop/Default/cart%2F1/items", "/grain/shop/Default/*/owner", true)]
    [InlineData("/grain/shop/Archive/cart%2F1/items", "/grain/shop/Default/**", true)]
    [InlineData("/grain/bank/Default/cart%2F1/items", "/grain/**", false)]
    [InlineData("/grain/shop/Default/cart%2F10/items", "/grain/**", false)]
    public async Task DelAll_NewerState_KeepsOnlyItsOwnGrain(string newer, string glob, bool isKept)
    {
        WriteDaysAgo(31, Owner, "/grain/shop/Default/cart%20x%2F2/owner");
        WriteDaysAgo(1, newer);

        CommandResult planned = await RunAsync("delall", glob, "--older-than", "30d", "--dry-run");
        CommandResult result = await RunAsync("delall", glob, "--older-than", "30d");

        Assert.Equal(!isKept, planned.Output.Contains(Owner, StringComparison.Ordinal));
        Assert.StartsWith(isKept ? "deleted 1 file" : "deleted 2 files", result.Output, StringComparison.Ordinal);
        Assert.Equal(isKept, Store.Current.Stat(Owner).IsFile);
    }

    [Theory]
    [InlineData("/grain/**", "deleted 1 file; kept 2 written meanwhile\n")]
    [InlineData("/grain/shop/Default/**", "deleted 1 file; kept 1 written meanwhile\n")]
    public async Task DelAll_GrainWritesAnotherStateMeanwhile_KeepsTheGrain(string glob, string output)
    {
        const string Items = "/grain/shop/Archive/cart%2F1/items";
        WriteDaysAgo(31, Owner, Items, "/grain/shop/Default/cart%2F2/owner");
        Store.OnWrite = _ =>
        {
            Store.OnWrite = null;
            WriteDaysAgo(0, Items);
            return Task.FromResult<WriteReply?>(null);
        };

        Assert.Equal(output, (await RunAsync("delall", glob, "--older-than", "30d")).Output);
        Assert.True(Store.Current.Stat(Owner).IsFile);
    }

    [Theory]
    [InlineData(64, "deleted 65 files\n")]
    [InlineData(65, "deleted 1 file; kept 65 of grains with too many states")]
    public async Task DelAll_GrainWithManyStates_IsNeverSplit(int states, string output)
    {
        WriteDaysAgo(31, [Owner, .. Enumerable.Range(0, states).Select(state => $"/grain/shop/Default/cart%2F2/{state}")]);

        CommandResult result = await RunAsync("delall", "/grain/**", "--older-than", "30d");

        Assert.StartsWith(output, result.Output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("/grain/shop/Default/**", "/grain/shop/Default/*/owner")]
    [InlineData("/grain/shop/Default/*1/*", "/grain/shop/Default/*1/*")]
    public async Task DelAll_TokenForAPartOfTheService_ConsidersTheStatesThatItMayRead(string permitted, string glob)
    {
        ClusterIdentity cluster = ClusterIdentity.FromSecret(ClusterSecret.Create());
        await using GatewayHost host = await GatewayHost.StartAsync(store: Store, listen: options => options.UseTls(cluster));
        AccessToken token = AccessToken.Create("shop", cluster);
        WriteDaysAgo(31, Owner, "/grain/shop/Default/cart%2F21/owner");
        WriteDaysAgo(1, "/grain/shop/Default/cart%2F1/items");
        Store.Set(AccessEntry.PathOf("shop"), new AccessEntry(token.Key, [permitted], [permitted], false).ToString());

        var run = new CommandRun { Environment = { ["DOOZER_TOKEN"] = token.ToString() } };
        CommandResult result = await run.RunAsync(["-a", $"doozer:?ca={host.Address}", "delall", glob, "--older-than=30d"], []);

        Assert.Contains("cannot search all states of shop", result.Error, StringComparison.Ordinal);
        Assert.StartsWith("deleted 1 file", result.Output, StringComparison.Ordinal);
        Assert.True(Store.Current.Stat(Owner).IsFile);
    }

    [Fact]
    public async Task DelAll_MoreFilesThanTheHistoryHolds_NamesTheBackupInsteadOfARevision()
    {
        WriteDaysAgo(31, [.. Enumerable.Range(0, 2_100).Select(number => $"/a/{number}")]);

        CommandResult result = await RunAsync("delall", "/a/*", "--older-than", "30d");

        Assert.Equal((0, "deleted 2100 files\n"), (result.ExitCode, result.Output));
        Assert.Contains("doozerd dump BACKUP '/a/*'", result.Error, StringComparison.Ordinal);
        Assert.DoesNotMatch(@"-r \d+ dump", result.Error);
    }

    [Fact]
    public async Task DelAll_DryRunOfAllFiles_ReportsThatTheRealRunNeedsForce()
    {
        WriteDaysAgo(31, "/a");

        CommandResult planned = await RunAsync("delall", "/**", "--older-than", "30d", "--dry-run");

        Assert.Equal((0, "/a\n"), (planned.ExitCode, planned.Output));
        Assert.Contains("add --force, which also deletes old reminders", planned.Error, StringComparison.Ordinal);
    }

    private void WriteDaysAgo(int days, params string[] paths)
    {
        Store.WallMs = new CommandRun().Time.GetUtcNow().AddDays(-days).ToUnixTimeMilliseconds();
        Array.ForEach(paths, path => Store.Set(path, "x"));
    }
}
