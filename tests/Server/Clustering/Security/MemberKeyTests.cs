using Orleans.Doozer.Security;

namespace Orleans.Doozer.Clustering.Tests;

public sealed class MemberKeyTests
{
    [Fact]
    public void Accepts_CertificatesOfTwoSecrets_AcceptsOnlyItsOwn()
    {
        var secret = ClusterSecret.Create();
        var identity = ClusterIdentity.FromSecret(secret);
        using var own = ClusterSecret.CreateCertificate(secret);
        using var other = ClusterSecret.CreateCertificate(ClusterSecret.Create());

        Assert.True(identity.Accepts(own, null));
        Assert.False(identity.Accepts(other, null));
        Assert.False(identity.Accepts(null, null));
    }

    /// <summary>The CLI writes this record and the nodes read it, and their versions may differ.</summary>
    [Fact]
    public void KnownKeys_Path_IsTheReleasedOne() => Assert.Equal("/ctl/access-keys/abc", KnownKeys.PathOf("abc"));
}
