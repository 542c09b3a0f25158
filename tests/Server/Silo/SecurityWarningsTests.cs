using Orleans.Doozer.Server;

namespace Doozer.Silo.Tests;

/// <summary>Tests a node's security warnings, which operators read together with those of all other nodes.</summary>
public sealed class SecurityWarningsTests
{
    [Theory]
    [InlineData(3, "the certificate of 127.0.0.1:8047 expires in ")]
    [InlineData(-1, "the certificate of 127.0.0.1:8047 expired on ")]
    public void Warning_CertificateExpires_NamesTheNode(int days, string expected)
    {
        using var authority = new TestCertificateAuthority();
        var settings = SiloCommandLine.Read(SiloCommandLine.Create().Parse(["-l", "127.0.0.1:8047"]), TestSettings.Of());

        Assert.StartsWith(expected, Assert.Single(SecurityWarnings.Of(settings with { Identity = authority.Certify(days) }, TimeProvider.System)), StringComparison.Ordinal);
    }
}
