using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Orleans.Doozer.Security;

namespace Doozer.Silo.Tests;

/// <summary>Runs the import that only Windows and macOS need on every system.</summary>
public sealed class TlsKeysTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Copy_OriginalIsDisposed_SignsWithTheSameKey(bool isImported)
    {
        var original = ClusterSecret.CreateCertificate(ClusterSecret.Create());
        using var verifier = original.PublicKey.GetECDsaPublicKey()!;

        using var copy = isImported ? TlsKeys.Import(original) : TlsKeys.Prepare(original);
        original.Dispose();

        using var signer = copy.GetECDsaPrivateKey()!;
        var signature = signer.SignData("text"u8, HashAlgorithmName.SHA256);
        Assert.True(verifier.VerifyData("text"u8, signature, HashAlgorithmName.SHA256));
    }
}
