namespace Doozer.Silo.Tests;

/// <summary>What a node says about who may connect: it is read among the sentences of all nodes.</summary>
public sealed class SecurityNoticesTests
{
    [Theory]
    [InlineData(3, "the certificate of 127.0.0.1:8047 expires in ")]
    [InlineData(-1, "the certificate of 127.0.0.1:8047 expired on ")]
    public void Notice_CertificateEnds_NamesTheNode(int days, string expected)
    {
        using var authority = new Authority();
        var settings = SiloCommandLine.Read(SiloCommandLine.Create().Parse(["-l", "127.0.0.1:8047"]), Outside.Of());

        Assert.StartsWith(expected, Assert.Single(SecurityWarnings.Of(settings with { Identity = authority.Certify(days) }, TimeProvider.System)), StringComparison.Ordinal);
    }
}
