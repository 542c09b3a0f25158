using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace Orleans.Doozer.Security;

/// <summary>The certificate that a process presents, and the rule by which it accepts peers.</summary>
/// <param name="Own">The local certificate, or null for a client that presents none.</param>
/// <param name="Validate">Returns why a certificate with its intermediates is rejected, or null if it is accepted. The handshake
/// proves possession of the key. If the function itself is null, peers are not asked for a certificate.</param>
internal sealed record Credentials(
    SslStreamCertificateContext? Own, Func<X509Certificate2, X509Certificate2Collection, string?>? Validate)
{
    /// <summary>The reason for rejecting a peer that has another secret.</summary>
    public const string OtherSecret = "it has another secret";

    private static readonly char[] Separators = ['\n', '\r', ',', ' ', '\t'];

    static Credentials() => UserCertificateStore.Locate();

    /// <summary>Gets the expiration time of the local certificate, or null if it never expires.</summary>
    public DateTimeOffset? Expires { get; private init; }

    /// <summary>Gets a function that returns why peers would reject the local certificate, or null.</summary>
    public Func<string?> OwnProblem { get; private init; } = static () => null;

    /// <summary>Gets the hashes of the members' public keys. Empty if a CA issues the certificates.</summary>
    public IReadOnlyList<string> Keys { get; private init; } = [];

    /// <summary>Gets the secret whose key is presented, or null if there is none.</summary>
    public string? Secret => Secrets.Length > 0 ? Secrets[0] : null;

    /// <summary>Gets a text that identifies the trusted keys or CA, for detecting changes.</summary>
    public string TrustFingerprint { get; private init; } = "";

    private string[] Secrets { get; init; } = [];

    /// <summary>
    /// Determines whether a text is one of the secrets. It compares fixed-length hashes of all of them, so the timing reveals
    /// nothing.
    /// </summary>
    public bool IsSecret(string text)
    {
        var hash = Hash(text);
        return Secrets.Aggregate(false, (found, secret) => found | CryptographicOperations.FixedTimeEquals(hash, Hash(secret)));

        static byte[] Hash(string secret) => SHA256.HashData(Encoding.UTF8.GetBytes(secret));
    }

    /// <summary>
    /// Parses a list of secrets. The first is presented and all are accepted, which allows rotation without downtime.
    /// </summary>
    /// <exception cref="FormatException">There is no secret, or one is too weak.</exception>
    public static Credentials OfSecrets(string text)
    {
        var secrets = text.Split(Separators, StringSplitOptions.RemoveEmptyEntries);
        if (secrets.Any(AccessToken.IsToken))
        {
            throw new FormatException(
                "an access token was given as the cluster secret; for 'doozer', set DOOZER_TOKEN to it instead");
        }

        var certificates = secrets.Select(ClusterSecret.CreateCertificate).ToList();
        if (certificates.Count == 0)
        {
            throw new FormatException("the secret is empty; generate one with 'doozer secret'");
        }

        var keys = certificates.ConvertAll(AccessToken.KeyOf);
        var own = CreateContext(certificates[0]);
        certificates.ForEach(static certificate => certificate.Dispose());
        return new(own, HasKeyOf(keys)) { Keys = keys, Secrets = secrets, TrustFingerprint = string.Join(' ', keys) };
    }

    /// <summary>Creates credentials from an access token.</summary>
    /// <param name="token">The access token.</param>
    /// <param name="authority">The CA certificate in PEM format, if the token does not include the nodes' keys.</param>
    /// <param name="name">A name that the nodes' certificates must contain, or null for any.</param>
    /// <exception cref="CryptographicException">The CA text contains no certificate.</exception>
    public static Credentials OfToken(AccessToken token, string? authority, string? name) => new(
        CreateContext(token.CreateCertificate()),
        authority is null ? HasKeyOf(token.Nodes) : new CertificateValidator(authority, name).Validate)
    {
        Keys = token.Nodes,
    };

    /// <summary>Creates credentials from CA-issued certificates in PEM format.</summary>
    /// <param name="authority">The CA whose certificates are accepted. Null does not authenticate peers.</param>
    /// <param name="own">The local certificate, followed by its intermediates, or null for none.</param>
    /// <param name="key">The private key of the local certificate.</param>
    /// <param name="name">A name that accepted certificates must contain, or null for any.</param>
    /// <exception cref="CryptographicException">A text is not a valid certificate or key.</exception>
    public static Credentials OfCertificates(string? authority, string? own, string? key, string? name)
    {
        var (context, intermediates, expires) = own is null ? default : ReadOwn(own, key!);
        if (authority is null)
        {
            return new(context, null) { Expires = expires };
        }

        var validator = new CertificateValidator(authority, name);
        return new(context, validator.Validate)
        {
            Expires = expires,
            TrustFingerprint = authority,
            OwnProblem = () => context is null
                ? "no certificate is configured (DOOZER_TLSCERT)"
                : validator.Validate(context.TargetCertificate, intermediates!),
        };
    }

    /// <summary>Prepares a self-signed certificate for TLS, and disposes the original.</summary>
    private static SslStreamCertificateContext CreateContext(X509Certificate2 certificate)
    {
        using (certificate)
        {
            return SslStreamCertificateContext.Create(TlsKeys.Prepare(certificate), null, offline: true);
        }
    }

    // These are hashes of public keys, so the comparison need not take constant time.
    private static Func<X509Certificate2, X509Certificate2Collection, string?> HasKeyOf(IReadOnlyList<string> keys) =>
        (certificate, _) => keys.Contains(AccessToken.KeyOf(certificate), StringComparer.Ordinal) ? null : OtherSecret;

    private static (SslStreamCertificateContext Context, X509Certificate2Collection Intermediates, DateTimeOffset? Expires)
        ReadOwn(string own, string key)
    {
        using var read = Combine(own, key);
        var certificate = TlsKeys.Prepare(read);
        var intermediates = new X509Certificate2Collection();
        intermediates.ImportFromPem(own);
        var context = SslStreamCertificateContext.Create(certificate, intermediates, offline: true);
        return (context, intermediates, new DateTimeOffset(certificate.NotAfter));
    }

    private static X509Certificate2 Combine(string own, string key)
    {
        try
        {
            return X509Certificate2.CreateFromPem(own, key);
        }
        catch (ArgumentException exception)
        {
            throw new CryptographicException("DOOZER_TLSKEY is not the key of the certificate in DOOZER_TLSCERT", exception);
        }
    }
}
