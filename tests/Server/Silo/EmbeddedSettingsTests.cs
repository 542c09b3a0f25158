using System.Net;
using Microsoft.Extensions.Hosting;
using Orleans.Doozer.Security;
using Orleans.Doozer.Server;

namespace Doozer.Silo.Tests;

/// <summary>Tests how the options of <c>AddDoozerEndpoints</c> become the settings that doozerd also uses.</summary>
public sealed class EmbeddedSettingsTests
{
    private static readonly IdentitySettings Secret = new() { Secret = "4fb1c9d27e6a53088b0e7a95f3d1c642" };

    [Fact]
    public void Read_NoAddress_OpensNoPort()
    {
        var settings = EmbeddedSettings.Read(new(), new(), clustering: null);

        Assert.Equal((null, null), (settings.Listen, settings.Web));
    }

    [Fact]
    public void IsOrleansPeer_ClientPortHasItsOwnIdentity_RequiresTheSecretOfTheClustering()
    {
        var certificate = Secret.Open()!.ForServer().ServerCertificateContext!.TargetCertificate;

        Assert.True(IsPeer(null, Secret.Open()));
        Assert.True(IsPeer(Secret, Secret.Open()));
        Assert.False(IsPeer(Secret, ClusterIdentity.FromSecret(ClusterSecret.Create())));
        Assert.False(IsPeer(Secret, null));

        bool IsPeer(IdentitySettings? port, ClusterIdentity? clustering) => EmbeddedSettings
            .Read(new() { Listen = "127.0.0.1:8046", Identity = port }, new(), clustering).IsOrleansPeer(certificate);
    }

    [Fact]
    public void Read_PortIsOpenToOtherMachines_RequiresASecretOrInsecure()
    {
        var options = new DoozerEndpointOptions { Listen = "0.0.0.0:8046" };

        var refusal = Assert.Throws<OrleansConfigurationException>(() => EmbeddedSettings.Read(options, new(), null));

        Assert.Contains("without authentication", refusal.Message, StringComparison.Ordinal);
        Assert.NotNull(EmbeddedSettings.Read(options, new(), clustering: Secret.Open()).Identity);
        Assert.NotNull(EmbeddedSettings.Read(new() { Listen = "0.0.0.0:8046", Identity = Secret }, new(), null).Identity);
        var insecure = EmbeddedSettings.Read(new() { Listen = "0.0.0.0:8046", Insecure = true }, new(), null);
        Assert.StartsWith("INSECURE", Assert.Single(NodeNotices.Of(insecure, store: null)), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true, false, true, false, "Orleans ports .* 'secret:'")]
    [InlineData(true, false, false, false, "Orleans ports .* UseTls")]
    [InlineData(true, false, true, true, "membership register .* 'secret:'")]
    [InlineData(false, true, true, false, "endpoints .* Identity")]
    public void Read_OnlySomePortsHaveCredentials_FailsWithTheSettingUnlessInsecure(
        bool endpointsHaveSecret, bool clusteringHasSecret, bool hasRegister, bool usesTls, string expected)
    {
        var refusal = Assert.Throws<OrleansConfigurationException>(() => Read(isInsecure: false));

        Assert.Matches($"{expected}.*Insecure", refusal.Message);
        Assert.Matches($"^INSECURE.*{expected}", Assert.Single(NodeNotices.Of(Read(isInsecure: true), store: null)));

        NodeSettings Read(bool isInsecure) => EmbeddedSettings.Read(
            new() { Listen = "127.0.0.1:8046", Identity = endpointsHaveSecret ? Secret : new(), Insecure = isInsecure }, new(),
            clusteringHasSecret ? Secret.Open() : null, new(hasRegister, usesTls));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void PortProtection_InThisOrleans_RecognizesUseTls(bool usesTls)
    {
        using var host = new HostBuilder().UseOrleans(silo =>
        {
            silo.UseLocalhostClustering();
            if (usesTls)
            {
                silo.UseTls(tls => tls.LocalServerCertificateSelector = (_, _) => throw new NotSupportedException());
            }
        }).Build();

        Assert.Equal(new(HasRegister: false, usesTls), PortProtection.Of(host.Services));
    }

    [Theory]
    [InlineData("db1:8046", null, "Listen 'db1:8046' is not an IP address")]
    [InlineData("", null, "Listen '' is not an address")]
    [InlineData(null, "http://127.0.0.1:8000", "Web 'http://127.0.0.1:8000' is not an address")]
    public void Read_InvalidAddress_NamesTheOption(string? listen, string? web, string expected)
    {
        var refusal = Assert.Throws<OrleansConfigurationException>(
            () => EmbeddedSettings.Read(new() { Listen = listen, Web = web }, new(), null));

        Assert.Contains(expected, refusal.Message, StringComparison.Ordinal);
    }

    /// <summary>
    /// A node takes over the vote of an unresponsive node with the same address, so the address must be unique.
    /// </summary>
    [Theory]
    [InlineData("0.0.0.0:9000", null, "10.0.0.2", "10.0.0.2:9000")]
    [InlineData("0.0.0.0:9000", "app2", "10.0.0.2", "app2:9000")]
    [InlineData("localhost:9000", null, "127.0.0.1", "127.0.0.1:9000")]
    [InlineData("127.0.0.1:9000", null, "10.0.0.2", null)]
    [InlineData(null, null, "10.0.0.2", null)]
    public void PublishedAddress_ByListenAddress_IsOneThatOtherMachinesReach(
        string? listen, string? advertise, string silo, string? expected) => Assert.Equal(
        expected, EmbeddedSettings.FindPublishedAddress(new() { Listen = listen, Advertise = advertise }, IPAddress.Parse(silo)));
}
