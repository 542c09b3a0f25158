using System.Net;
using Microsoft.Extensions.Configuration;
using Orleans.Doozer.Embedded;

namespace Orleans.Doozer.SystemTests.Embedded;

/// <summary>Tests how <c>UseEmbeddedDoozer</c> interprets its settings, on a machine named app1.</summary>
public sealed class SiloPlanTests
{
    private static readonly Machine App1 = new("app1", new(), host => host switch
    {
        "app1" => [IPAddress.Parse("127.0.1.1"), IPAddress.Parse("fd00::1"), IPAddress.Parse("10.0.0.1")],
        "app1.example" => [IPAddress.Parse("10.0.0.1")],
        "laptop" => [IPAddress.Parse("127.0.1.1")],
        _ => [],
    });

    [Theory]
    [InlineData("", "127.0.0.1:8046", "127.0.0.1", "127.0.0.1", "doozer-data")]
    [InlineData("Address=LocalHost:9000 DataDirectory=d", "localhost:9000", "127.0.0.1", "127.0.0.1", "d")]
    [InlineData("Address=laptop", "laptop:8046", "127.0.1.1", "127.0.1.1", "doozer-data")]
    [InlineData("Peers=127.0.0.1:8047", "127.0.0.1:8046", "127.0.0.1", "127.0.0.1", null)]
    [InlineData("Peers=app1,app2 DataDirectory=d Secret=s", "app1:8046", "10.0.0.1", "0.0.0.0", "d")]
    [InlineData("Peers:0=app2 Peers:1=app3 Secret=s", "app1:8046", "10.0.0.1", "0.0.0.0", null)]
    [InlineData("Peers=app1 Address=10.0.0.1:8047 Secret=s", "10.0.0.1:8047", "10.0.0.1", "10.0.0.1", null)]
    [InlineData("Peers=[fd00::1]:8046 Address=fd00::9 Secret=s", "[fd00::9]:8046", "fd00::9", "fd00::9", null)]
    public void Settings_Valid_ChooseTheAddressesAndTheRole(
        string settings, string self, string advertised, string listen, string? directory)
    {
        var plan = Plan(settings, App1);

        Assert.Equal(
            (self, advertised, listen, directory), ($"{plan.Self}", $"{plan.Advertised}", $"{plan.Listen}", plan.DataDirectory));
    }

    [Theory]
    [InlineData("Peer=app1", "Doozer:Peer is not a setting")]
    [InlineData("Peers=", "Doozer:Peers is empty")]
    [InlineData("Peers=app1,,app3", "Doozer:Peers has the invalid address ''")]
    [InlineData("Peers=doozer:?ca=app1", "Doozer:Peers has the invalid address")]
    [InlineData("Peers=app1;app2", "Doozer:Peers has the invalid address")]
    [InlineData("Address=0.0.0.0", "Doozer:Address has the invalid address")]
    [InlineData("Address=app1:45536", "The highest port is 45535")]
    [InlineData("Address=unknown", "Doozer:Address 'unknown' cannot be resolved")]
    [InlineData("Address=10.0.0.1", "Doozer:Secret is not set")]
    [InlineData("Address=10.0.0.1 Secret=s", "Doozer:Peers is not set")]
    [InlineData("Peers=app2", "Doozer:Secret is not set")]
    [InlineData("Peers=app2 Address=laptop Secret=s", "only one of them is on loopback")]
    [InlineData("Peers=localhost", "Doozer:DataDirectory is not set")]
    [InlineData("Peers=app2,app1.example Secret=s", "this silo is the peer app1.example:8046")]
    public void Settings_InvalidOrUnsafe_FailWithTheReason(string settings, string reason)
    {
        var error = Assert.Throws<OrleansConfigurationException>(() => Plan(settings, App1));

        Assert.Contains(reason, error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("Doozer:Peers")]
    [InlineData("DOOZER_PEERS")]
    public void Peers_OutsideTheSection_FailInsteadOfRunningAlone(string key)
    {
        var settings = new SiloSection(new ConfigurationBuilder().AddCommandLine([$"{key}=app2"]).Build(), "Orleans:Doozer");

        var error = Assert.Throws<OrleansConfigurationException>(() => SiloPlan.Create(settings, App1));

        Assert.Contains($"{key} is not read", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Credentials_OfTheEnvironment_SufficeOnlyIfTheyAuthenticatePeers()
    {
        const string Settings = "Peers=app2";
        var withSecret = App1 with { Credentials = new() { Secret = "variable", Token = "token" } };
        var withCertificate = App1 with { Credentials = new() { Certificate = "pem", Key = "key" } };
        var withAuthority = App1 with { Credentials = withCertificate.Credentials with { Authority = "ca" } };

        Assert.Equal(new() { Secret = "variable" }, Plan(Settings, withSecret).Credentials);
        Assert.Equal(new() { Secret = "setting" }, Plan($"{Settings} Secret=setting", withSecret).Credentials);
        Assert.Equal(withAuthority.Credentials, Plan(Settings, withAuthority).Credentials);
        Assert.Throws<OrleansConfigurationException>(() => Plan(Settings, withCertificate));
    }

    private static SiloPlan Plan(string settings, Machine machine)
    {
        var arguments = settings.Split(' ', StringSplitOptions.RemoveEmptyEntries)
            .Select(setting => $"Orleans:Doozer:{setting}");
        var configuration = new ConfigurationBuilder().AddCommandLine([.. arguments]).Build();
        return SiloPlan.Create(new(configuration, "Orleans:Doozer"), machine);
    }
}
