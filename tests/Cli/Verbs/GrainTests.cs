using Doozer.Cli.Calls;
using Doozer.Cli.Tests.Support;
using Orleans.Doozer;
using Orleans.Doozer.Gateway.Tests.Support;
using Orleans.Doozer.Security;

namespace Doozer.Cli.Tests;

/// <summary>Tests <c>doozer grain</c> against a real gateway.</summary>
public sealed class GrainTests : GatewayTest
{
    public static TheoryData<string> Keys => ["k7", "eu/ann lee", "<b>\"&%2F</b>", "*", "Привет", "", new string('k', 300)];

    [Theory]
    [MemberData(nameof(Keys))]
    public async Task Grain_AnyKey_PrintsOnlyItsStatesAndReminders(string key)
    {
        string id = $"cart/{key}";
        Store.WallMs = new DateTimeOffset(2026, 6, 1, 12, 0, 0, TimeSpan.Zero).ToUnixTimeMilliseconds();
        Store.Set(StateOf($"{id}0"), "other");
        Store.Set(ReminderOf($"old-{id}"), "other");
        string first = (await RunAsync("put", StateOf(id), "two\nlines")).Output.Trim();
        string second = (await RunAsync("put", ReminderOf(id), "{}")).Output.Trim();

        CommandResult result = await RunAsync("grain", id);

        string stamp = $"changed 2026-06-01T12:00:00.000Z by {StampText.CurrentAuthor}";
        Assert.Equal(
            $"state {StateOf(id)}\n  revision {first}, {stamp}\n  two\\nlines\n"
                + $"reminder {ReminderOf(id)}\n  revision {second}, {stamp}\n  {{}}\n",
            result.Output);
        Assert.Equal((0, ""), (result.ExitCode, result.Error));
    }

    [Theory]
    [InlineData(42, null)]
    [InlineData(-1, null)]
    [InlineData(42, "eu")]
    public async Task Grain_IntegerKeyInDecimal_NamesItsIdAndPrintsNoOtherGrain(long key, string? extension)
    {
        string id = $"cart/{GrainIdKeyExtensions.CreateIntegerKey(key, extension)}";
        Store.Set(StateOf(id), "1");

        CommandResult result = await RunAsync("grain", $"cart/{key}+{extension}".TrimEnd('+'));

        Assert.Equal((3, ""), (result.ExitCode, result.Output));
        Assert.Contains($"{key} is {id}", result.Error, StringComparison.Ordinal);
        Assert.Equal(0, (await RunAsync("grain", id)).ExitCode);
    }

    [Theory]
    [InlineData("0f8fad5bd9cb469fa16570867728950e")]
    [InlineData("0F8FAD5B-D9CB-469F-A165-70867728950E")]
    public async Task Grain_GuidKeyInAnyFormat_IsPrintedOnce(string key)
    {
        Store.Set(StateOf($"cart/{GrainIdKeyExtensions.CreateGuidKey(Guid.Parse(key))}"), "found");

        Assert.Single((await RunAsync("grain", $"cart/{key}")).Output.Split('\n'), "  found");
    }

    [Fact]
    public async Task Grain_StateWasDeleted_IsFoundInTheHistory()
    {
        long revision = Store.Set(StateOf("cart/k7"), "old");
        Store.Delete(StateOf("cart/k7"));

        Assert.Contains("log '/grain/*/*/cart%2Fk7/*'", (await RunAsync("grain", "cart/k7")).Error, StringComparison.Ordinal);
        Assert.EndsWith("  old\n", (await RunAsync("-r", $"{revision}", "grain", "cart/k7")).Output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("cart")]
    [InlineData("/grain/shop")]
    public async Task Grain_ArgumentIsNoId_ExplainsTheForm(string text) =>
        Assert.Contains("TYPE/KEY", (await RunAsync("grain", text)).Error, StringComparison.Ordinal);

    [Fact]
    public async Task Grain_TokenOfOneService_PrintsOnlyThatServicesState()
    {
        ClusterIdentity cluster = ClusterIdentity.FromSecret(ClusterSecret.Create());
        await using GatewayHost host = await GatewayHost.StartAsync(store: Store, listen: options => options.UseTls(cluster));
        AccessToken token = AccessToken.Create("shop", cluster);
        Store.Set(AccessEntry.PathOf("shop"), new AccessEntry(token.Key, ["/grain/shop/**"], [], false).ToString());
        Store.Set(StateOf("cart/k7"), "own");
        Store.Set("/grain/billing/Default/cart%2Fk7/state", "hidden");
        Store.Set(ReminderOf("cart/k7"), "hidden");

        var run = new CommandRun { Environment = { ["DOOZER_TOKEN"] = token.ToString() } };
        CommandResult result = await run.RunAsync(["-a", $"doozer:?ca={host.Address}", "grain", "cart/k7"], []);

        Assert.Contains("only the files that the access token may read", result.Error, StringComparison.Ordinal);
        Assert.EndsWith("  own\n", result.Output, StringComparison.Ordinal);
        Assert.DoesNotContain("hidden", result.Output, StringComparison.Ordinal);
    }

    private static string StateOf(string id) => OrleansFiles.StateFile("/grain/shop/Default", id, "state");

    private static string ReminderOf(string id) =>
        OrleansFiles.ReminderFile(OrleansFiles.GrainReminders("/reminder/shop", 7, id), "expire");
}
