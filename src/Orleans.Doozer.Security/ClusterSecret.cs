using System.Numerics;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace Orleans.Doozer.Security;

/// <summary>Creates and validates cluster secrets. Nodes and clients derive the same key pair from the secret and authenticate
/// with it in the TLS handshake, so the secret itself is never sent.</summary>
/// <remarks>The P-256 key is derived with HKDF (RFC 5869) as FIPS 186-5, A.2.1 specifies. Peers pin the public key instead of
/// trusting a CA, as in RFC 7858 and RFC 8310.</remarks>
internal static class ClusterSecret
{
    /// <summary>The length of a generated secret, and the minimum length of any secret.</summary>
    internal const int Length = 32;

    private const int MinDistinctCharacters = 10;

    // The seed has 64 bits more than the key, so that the bias of the modulo operation is negligible.
    private const int SeedBytes = 40;
    private const string Alphabet = "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";

    private static readonly BigInteger Order =
        BigInteger.Parse(
            "0FFFFFFFF00000000FFFFFFFFFFFFFFFFBCE6FAADA7179E84F3B9CAC2FC632551",
            System.Globalization.NumberStyles.HexNumber,
            null);

    /// <summary>Generates a random secret of 32 letters and digits.</summary>
    public static string Create() => RandomNumberGenerator.GetString(Alphabet, Length);

    /// <summary>Rejects a secret that could be guessed. Any client that reaches a port can test guesses offline.</summary>
    /// <exception cref="FormatException">The secret is too weak.</exception>
    public static void Require(string secret)
    {
        ArgumentNullException.ThrowIfNull(secret);
        if (secret.Length < Length || secret.Distinct().Count() < MinDistinctCharacters)
        {
            throw new FormatException(
                $"the secret is too weak: it must be random and have at least {Length} characters; "
                + "generate one with 'doozer secret'");
        }
    }

    /// <summary>
    /// Creates the certificate that proves possession of the secret. It effectively never expires, and only its key is verified.
    /// </summary>
    internal static X509Certificate2 CreateCertificate(string secret) =>
        CreateCertificate(secret, "orleans.doozer cluster key 1"u8, "CN=doozer");

    /// <summary>Creates a certificate from a secret. Each <paramref name="purpose"/> derives a different key.</summary>
    internal static X509Certificate2 CreateCertificate(string secret, ReadOnlySpan<byte> purpose, string subject)
    {
        Require(secret);
        var seed = new byte[SeedBytes];
        HKDF.DeriveKey(HashAlgorithmName.SHA256, Encoding.UTF8.GetBytes(secret), seed, salt: [], info: purpose);
        var number = BigInteger.Remainder(new BigInteger(seed, isUnsigned: true, isBigEndian: true), Order - 1) + 1;
        var scalar = new byte[32];
        var bytes = number.ToByteArray(isUnsigned: true, isBigEndian: true);
        bytes.CopyTo(scalar, scalar.Length - bytes.Length);
        using var key = ECDsa.Create(new ECParameters { Curve = ECCurve.NamedCurves.nistP256, D = scalar });
        var request = new CertificateRequest(subject, key, HashAlgorithmName.SHA256);
        return request.CreateSelfSigned(
            new DateTimeOffset(2020, 1, 1, 0, 0, 0, TimeSpan.Zero), new DateTimeOffset(2999, 1, 1, 0, 0, 0, TimeSpan.Zero));
    }
}
