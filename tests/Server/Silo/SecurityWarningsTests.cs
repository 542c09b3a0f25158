using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Time.Testing;
using Orleans.Doozer.Server;

namespace Doozer.Silo.Tests;

/// <summary>Tests a node's security warnings, which operators read together with those of all other nodes.</summary>
public sealed class SecurityWarningsTests
{
    [Theory]
    [InlineData(1, 0)]
    [InlineData(-1, 1)]
    public void Warning_FourteenDaysBeforeTheExpiry_Begins(int minutes, int warnings)
    {
        using var authority = new TestCertificateAuthority();
        var settings = new NodeSettings(new("node", 1), null) { Identity = authority.Certify() };
        var time = new FakeTimeProvider(settings.Identity.Expires!.Value.ToUniversalTime().AddDays(-14).AddMinutes(-minutes));

        Assert.Equal(warnings, SecurityWarnings.Of(settings, time).Count());
    }

    [Fact]
    public async Task Log_CertificateNearsItsExpiryWhileTheNodeRuns_Warns()
    {
        using var authority = new TestCertificateAuthority();
        using var log = new LogLines();
        var time = new ObservedTime();
        var settings = new NodeSettings(new("node", 1), null) { Identity = authority.Certify() };
        time.SetUtcNow(settings.Identity.Expires!.Value.ToUniversalTime().AddDays(-14));
        using var monitor = new SecurityMonitor(settings, time, new Logger<SecurityMonitor>(log));
        await monitor.StartAsync(default);
        await time.HasTimer.Task.WaitAsync(TestTimes.Hang);

        time.Advance(TimeSpan.FromMinutes(1));

        await log.UntilAsync(line => line.Contains("expires in 13 days", StringComparison.Ordinal));
        await monitor.StopAsync(default);
    }

    [Fact]
    public void Certificate_WithoutACa_ProtectsNoPort()
    {
        using var authority = new TestCertificateAuthority();
        authority.Write("node", days: 90);
        var files = authority.FilesOf("node") with { Authority = null };
        string[] arguments =
            ["-l", "0.0.0.0:8047", "--advertise", "127.0.0.1", "--tlscert", files.Certificate!, "--tlskey", files.Key!];

        var insecure = Read([.. arguments, "--insecure"]);

        Assert.Null(insecure.OrleansIdentity);
        Assert.False(insecure.Identity!.ForServer().ClientCertificateRequired);
        Assert.Matches("^INSECURE", Assert.Single(SecurityWarnings.Of(insecure, TimeProvider.System)));
        Assert.Matches("without authentication", Assert.Throws<SettingsException>(() => Read(arguments)).Message);
        Assert.Throws<OrleansConfigurationException>(
            () => EmbeddedSettings.Read(new() { Listen = "0.0.0.0:8047", Identity = files }, new(), null));
        Assert.Matches("^the endpoints", NodeCredentials.FindGap(insecure with { Protection = new(false, UsesTls: true) }));
    }

    [Fact]
    public void Certificate_LacksTheRequiredName_IsReportedByEachHost()
    {
        using var authority = new TestCertificateAuthority();
        authority.Write("node", days: 90);
        var files = authority.FilesOf("node") with { Name = "other" };
        var embedded = new NodeSettings(new("node", 1), null) { Identity = NodeCredentials.Select(files).Open() };

        var error = Assert.Throws<SettingsException>(() => Read(
            "--tlsca", files.Authority!, "--tlscert", files.Certificate!, "--tlskey", files.Key!, "--tlsname", "other"));

        Assert.Matches("the name 'other'", error.Message);
        Assert.Matches("the name 'other'", Assert.Single(SecurityWarnings.Of(embedded, TimeProvider.System)));
    }

    [Fact]
    public void Passwords_OnAnOpenPort_DoNotReplaceTheSecret() => Assert.Throws<OrleansConfigurationException>(() =>
        EmbeddedSettings.Read(
            new() { Listen = "0.0.0.0:8047", Identity = new(), ReadWriteSecret = "rw", ReadOnlySecret = "ro" }, new(), null));

    [Theory]
    [InlineData(3, "the certificate of 127.0.0.1:8047 expires in ")]
    [InlineData(-1, "the certificate of 127.0.0.1:8047 expired on ")]
    public void Warning_CertificateExpires_NamesTheNode(int days, string expected)
    {
        using var authority = new TestCertificateAuthority();
        var settings = SiloCommandLine.Read(SiloCommandLine.Create().Parse(["-l", "127.0.0.1:8047"]), TestSettings.Of());

        Assert.StartsWith(expected, Assert.Single(SecurityWarnings.Of(settings with { Identity = authority.Certify(days) }, TimeProvider.System)), StringComparison.Ordinal);
    }

    private static SiloSettings Read(params string[] arguments) =>
        SiloCommandLine.Read(SiloCommandLine.Create().Parse(arguments), TestSettings.Of());
}
