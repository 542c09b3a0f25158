using System.Net;
using Orleans.Doozer.Server;

namespace Doozer.Silo.Tests;

/// <summary>Tests which address a node advertises. The machine of these tests has the addresses 10.0.0.x and fd00::x.</summary>
public sealed class AddressChoiceTests
{
    [Theory]
    [InlineData("10.9.9.9 10.0.0.1", "10.0.0.1")]
    [InlineData("fd00::1 10.0.0.1", "10.0.0.1")]
    [InlineData("10.9.9.9 fd00::1", "fd00::1")]
    [InlineData("fd09::9 10.9.9.9", "10.9.9.9")]
    public void Choose_SeveralAddresses_PrefersALocalOneAndThenIPv4(string resolved, string expected) =>
        Assert.Equal(IPAddress.Parse(expected), AddressChoice.Choose(Parse(resolved), IsLocal));

    [Theory]
    [InlineData("10.9.9.9", "10.0.0.1", "10.0.0.1")]
    [InlineData("10.9.9.9", "10.9.9.9 10.0.0.1", "10.0.0.1")]
    [InlineData("10.9.9.9", "10.8.8.8", "10.8.8.8")]
    [InlineData("10.0.0.1", "10.0.0.2", "10.0.0.2")]
    [InlineData("10.9.9.9", "10.8.8.8 10.9.9.9", null)]
    [InlineData("10.0.0.1", "10.0.0.2 10.0.0.1", null)]
    [InlineData("10.0.0.1", "10.9.9.9", null)]
    [InlineData("10.9.9.9", "127.0.1.1 0.0.0.0", null)]
    [InlineData("10.9.9.9", "", null)]
    public void FindMove_NameResolvesAgain_FollowsItUnlessThatLeavesTheMachine(
        string current, string resolved, string? expected) =>
        Assert.Equal(expected, AddressChoice.FindMove(IPAddress.Parse(current), Parse(resolved), IsLocal)?.ToString());

    private static IPAddress[] Parse(string text) =>
        [.. text.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(IPAddress.Parse)];

    private static bool IsLocal(IPAddress address) =>
        $"{address}".StartsWith("10.0.0.", StringComparison.Ordinal)
            || $"{address}".StartsWith("fd00:", StringComparison.Ordinal);
}
