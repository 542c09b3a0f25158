using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace Orleans.Doozer.Security;

/// <summary>What a process shows, and whom it accepts.</summary>
/// <param name="Own">What it shows; null for nothing, as a client may whose cluster asks for nothing.</param>
/// <param name="Refuse">Why a certificate (the others came along with it) does not show that its owner belongs here; null when it does. That he has its
/// key, the handshake has proven. None: nobody is asked for one.</param>
internal sealed record Credentials(SslStreamCertificateContext? Own, Func<X509Certificate2, X509Certificate2Collection, string?>? Refuse)
{
    /// <summary>Why the holder of another secret is refused.</summary>
    public const string OtherSecret = "it has another secret";

    private static readonly char[] Separators = ['\n', '\r', ',', ' ', '\t'];

    /// <summary>When the own certificate ends; null for never.</summary>
    public DateTimeOffset? Expires { get; private init; }

    /// <summary>Why others here refuse the own certificate; null when they do not.</summary>
    public Func<string?> OwnProblem { get; private init; } = static () => null;

    /// <summary>Hashes of the keys that members show; none where an authority vouches for them.</summary>
    public IReadOnlyList<string> Keys { get; private init; } = [];

    /// <summary>The secret that is shown; null for none.</summary>
    public string? Secret => Secrets.Length > 0 ? Secrets[0] : null;

    /// <summary>Who is accepted, to see whether that has changed.</summary>
    public string Members { get; private init; } = "";

    private string[] Secrets { get; init; } = [];

    /// <summary>Whether a text is one of the secrets. All are compared, as hashes of one length: the time tells nothing about them.</summary>
    public bool IsSecret(string text)
    {
        var hash = Hash(text);
        return Secrets.Aggregate(false, (found, secret) => found | CryptographicOperations.FixedTimeEquals(hash, Hash(secret)));

        static byte[] Hash(string secret) => SHA256.HashData(Encoding.UTF8.GetBytes(secret));
    }

    /// <summary>From the text of secrets. The first is shown, all are accepted: so a cluster changes its secret while it works.</summary>
    /// <exception cref="FormatException">There is none, or one is too weak.</exception>
    public static Credentials OfSecrets(string text)
    {
        var secrets = text.Split(Separators, StringSplitOptions.RemoveEmptyEntries);
        if (secrets.Any(AccessToken.IsToken))
        {
            throw new FormatException("an access token was given as the cluster secret; for 'doozer', set DOOZER_TOKEN to it instead");
        }

        var certificates = secrets.Select(ClusterSecret.CreateCertificate).ToList();
        if (certificates.Count == 0)
        {
            throw new FormatException("the secret is empty; generate one with 'doozer secret'");
        }

        var keys = certificates.ConvertAll(AccessToken.KeyOf);
        var own = CreateContext(certificates[0]);
        certificates.ForEach(static certificate => certificate.Dispose());
        return new(own, HasKeyOf(keys)) { Keys = keys, Secrets = secrets, Members = string.Join(' ', keys) };
    }

    /// <summary>From an access token.</summary>
    /// <param name="token">The token.</param>
    /// <param name="authority">Who vouches for the nodes, in PEM, when the token does not tell their keys.</param>
    /// <param name="name">A name that their certificates must carry; null for any.</param>
    /// <exception cref="CryptographicException">The authority's text holds no certificate.</exception>
    public static Credentials OfToken(AccessToken token, string? authority, string? name) => new(
        CreateContext(token.CreateCertificate()),
        authority is null ? HasKeyOf(token.Nodes) : new Certification(authority, name).Refuse)
    {
        Keys = token.Nodes,
    };

    /// <summary>From certificates that somebody else issued, in PEM.</summary>
    /// <param name="authority">Whoever it certified is accepted; null asks nobody for a certificate.</param>
    /// <param name="own">The own certificate, followed by those between it and the authority; null for none.</param>
    /// <param name="key">Its key.</param>
    /// <param name="name">A name that accepted certificates must carry; null for any.</param>
    /// <exception cref="CryptographicException">One of them is none.</exception>
    public static Credentials OfCertificates(string? authority, string? own, string? key, string? name)
    {
        var (context, between, expires) = own is null ? default : ReadOwn(own, key!);
        if (authority is null)
        {
            return new(context, null) { Expires = expires };
        }

        var certification = new Certification(authority, name);
        return new(context, certification.Refuse)
        {
            Expires = expires,
            Members = authority,
            OwnProblem = () => context is null ? "no certificate is configured (DOOZER_TLSCERT)" : certification.Refuse(context.TargetCertificate, between!),
        };
    }

    /// <summary>Prepares a self-signed certificate for TLS, and disposes the original.</summary>
    private static SslStreamCertificateContext CreateContext(X509Certificate2 certificate)
    {
        using (certificate)
        {
            return SslStreamCertificateContext.Create(TlsKeys.Import(certificate), null, offline: true);
        }
    }

    // These are hashes of public keys: the time that a comparison takes tells nobody anything.
    private static Func<X509Certificate2, X509Certificate2Collection, string?> HasKeyOf(IReadOnlyList<string> keys) =>
        (certificate, _) => keys.Contains(AccessToken.KeyOf(certificate), StringComparer.Ordinal) ? null : OtherSecret;

    private static (SslStreamCertificateContext Context, X509Certificate2Collection Between, DateTimeOffset? Expires) ReadOwn(string own, string key)
    {
        using var read = Combine(own, key);
        var certificate = TlsKeys.Import(read);
        var between = new X509Certificate2Collection();
        between.ImportFromPem(own);
        return (SslStreamCertificateContext.Create(certificate, between, offline: true), between, new DateTimeOffset(certificate.NotAfter));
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
