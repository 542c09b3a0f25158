using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;

namespace Orleans.Doozer.Client.Tests;

public sealed class AnnouncementWarningTests
{
    private static readonly IPAddress OwnHost = IPAddress.Parse("10.0.2.15");

    [Theory]
    [InlineData("http://*:80 https://*:443", false)]
    [InlineData("http://10.0.0.7:80 http://10.0.1.7:80", false)]
    [InlineData("http://*:80 http://*:81 https://*:443", true)]
    public void Ports_OfAServer_WarnOnlyIfASchemeHasSeveral(string listening, bool warns)
    {
        var warnings = AnnouncementWarnings.OfPorts("shop", ServiceAddress.ToReachable(listening.Split(' '), () => OwnHost)).ToList();

        Assert.Equal(warns ? 1 : 0, warnings.Count);
        Assert.All(warnings, warning => Assert.Matches(@"10.0.2.15/ and http://10.0.2.15:81/.*\(""shop"".*\(""_grpc.shop""", warning));
    }

    [Theory]
    [InlineData("http://[::]:8080", "192.0.2.10", "http://192.0.2.10:8080/")]
    [InlineData("http://0.0.0.0:8080", "127.0.0.1 192.0.2.10", "http://192.0.2.10:8080/")]
    [InlineData("http://+:8080", "2001:db8::1", "http://[2001:db8::1]:8080/")]
    [InlineData("http://0.0.0.0:8080", "2001:db8::1", null)]
    [InlineData("http://[::]:8080", "192.0.2.10 10.0.2.15", null)]
    [InlineData("http://[::]:8080", "127.0.0.1", null)]
    [InlineData("http://10.0.2.15:8080", "192.0.2.10", null)]
    public void Route_ToTheCluster_WarnsOnlyIfTheListenerAcceptsThatOtherAddress(string listening, string routes, string? remedy)
    {
        var announced = ServiceAddress.ToReachable([listening], () => OwnHost);

        var warning = AnnouncementWarnings.OfRoute("shop", [listening], announced, [.. routes.Split(' ').Select(IPAddress.Parse)]);

        Assert.Equal(remedy, warning?.Split('"')[^2]);
        Assert.True(warning?.Contains("10.0.2.15", StringComparison.Ordinal) != false);
    }

    [Fact]
    public async Task Routes_ClusterIsOnThisMachine_AreTheLoopbackAddress()
    {
        var uri = $"doozer:?ca=127.0.0.1:{TestPorts.Take()}";
        await using var client = DoozerClient.Connect(uri, new() { SinglePort = true }, NullLoggerFactory.Instance);
        await using var services = new ServiceCollection().BuildServiceProvider();

        Assert.Equal([IPAddress.Loopback], await ClusterRoutes.FindAsync(client, services, NullLogger.Instance, default));
    }
}
