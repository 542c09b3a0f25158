using Orleans.Doozer.Runtime.Access;

namespace Orleans.Doozer.Runtime.Tests.Access;

public sealed class AllowedNamesTests
{
    private static readonly Principal Shop = Principal.OfToken("shop", new(
        "key",
        ["/config/shop/**"],
        ["/lock/shop/**", "/lock/shop%2F*/**", "/lock/leader%2Fshop/**", "/job/shop/*", "/job/shop%2F*/*", "/service/shop/**"],
        Operates: false));

    [Theory]
    [InlineData("/job/tick/state", "; it allows the job names 'shop', 'shop/*'")]
    [InlineData("/lock/report/1", "; it allows the lock names 'shop', 'shop/*'")]
    [InlineData("/lock/leader%2Freport/1", "; it allows the election names 'shop'")]
    [InlineData("/service/billing/1", "; it allows the service names 'shop'")]
    [InlineData("/config/billing/Price", "; it allows /config/shop/**")]
    [InlineData("/semaphore/printer/1", "")]
    [InlineData("/other", "")]
    public void Describe_DeniedPath_NamesTheAllowedOnesOfItsKind(string path, string expected) =>
        Assert.Equal(expected, AllowedNames.Describe(Shop.Readable, path));
}
