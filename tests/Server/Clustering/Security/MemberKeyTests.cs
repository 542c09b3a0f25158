using System.Security.Cryptography.X509Certificates;
using Orleans.Doozer.Security;

namespace Orleans.Doozer.Clustering.Tests;

public sealed class MemberKeyTests
{
    [Fact]
    public void Accepts_CertificatesOfTwoSecrets_AcceptsOnlyItsOwn()
    {
        var secret = ClusterSecret.Create();
        var identity = ClusterIdentity.FromSecret(secret);

        Assert.True(identity.Accepts(CertificateOf(secret), null));
        Assert.False(identity.Accepts(CertificateOf(ClusterSecret.Create()), null));
        Assert.False(identity.Accepts(null, null));
    }

    /// <summary>The CLI writes this record and the nodes read it, and their versions may differ.</summary>
    [Fact]
    public void KnownKeys_Path_IsTheReleasedOne() => Assert.Equal("/ctl/access-keys/abc", KnownKeys.PathOf("abc"));

    private static X509Certificate2 CertificateOf(string secret) =>
        ClusterIdentity.FromSecret(secret).ForClient("node").ClientCertificateContext!.TargetCertificate;
}
