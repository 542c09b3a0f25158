using System.Net;
using Microsoft.Extensions.DependencyInjection;

namespace Orleans.Doozer.Client.Tests;

public sealed class ServiceAddressTests
{
    [Theory]
    [InlineData("http://0.0.0.0:5099")]
    [InlineData("http://[::]:5099")]
    [InlineData("http://127.0.0.1:0")]
    [InlineData("/relative")]
    [InlineData("file:///shop")]
    public void Announce_UnusableAddress_IsRejectedImmediately(string address)
    {
        var error = Assert.Throws<ArgumentException>(() => new ServiceCollection().AnnounceDoozerEndpoint("shop", new Uri(address, UriKind.RelativeOrAbsolute)));
        Assert.Equal("address", error.ParamName);
    }

    [Fact]
    public void Addresses_OfAServer_AreReachableByOtherHosts()
    {
        string[] listening =
        [
            "http://127.0.0.1:34939", "http://[::]:8080", "http://+:8080", "https://*:8443", "http://unix:/tmp/shop.sock", "http://pipe:/shop", "http://localhost:5000",
        ];
        Assert.Equal(
            ["http://127.0.0.1:34939/", "http://10.0.0.7:8080/", "https://10.0.0.7:8443/", "http://localhost:5000/"],
            ServiceAddress.ToReachable(listening, () => IPAddress.Parse("10.0.0.7")).Select(address => address.AbsoluteUri));
    }
}
