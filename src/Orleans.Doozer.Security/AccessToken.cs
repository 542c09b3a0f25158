using System.Buffers.Text;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Orleans.Doozer.Security;

/// <summary>Grants access to part of a store without the cluster secret. The client authenticates with a key derived from the
/// token and recognizes the cluster by its public key. The store keeps the key's hash and the permissions
/// below <c>/ctl/access</c>.</summary>
/// <param name="Name">The name of the token, which is used in a path.</param>
/// <param name="Secret">The secret from which the key is derived. It is never sent.</param>
/// <param name="Nodes">The hashes of the nodes' public keys. Empty if a CA issues the nodes' certificates.</param>
public sealed record AccessToken(string Name, string Secret, IReadOnlyList<string> Nodes)
{
    /// <summary>The error text for a token that the node does not know. Clients compare it, so it never changes.</summary>
    public const string Unknown = "the access token is not known here: it was taken back, or belongs to another cluster";

    private const string SubjectPrefix = "CN=doozer access ";
    private const int MaxNameLength = 64;
    private const int KeyLength = 43;

    /// <summary>Gets the hash of the token's public key.</summary>
    public string Key
    {
        get
        {
            using var certificate = CreateCertificate();
            return KeyOf(certificate);
        }
    }

    /// <summary>Creates a token for a cluster.</summary>
    /// <param name="name">The name of the token: letters, digits, '-' and '.'.</param>
    /// <param name="cluster">The identity by which the client recognizes the cluster.</param>
    /// <exception cref="FormatException">The name is invalid.</exception>
    public static AccessToken Create(string name, ClusterIdentity cluster)
    {
        ArgumentNullException.ThrowIfNull(cluster);
        RequireName(name);
        return new(name, ClusterSecret.Create(), cluster.Keys);
    }

    /// <summary>Parses the output of <see cref="ToString"/>.</summary>
    /// <exception cref="FormatException">The text is not a token. The message does not include the text.</exception>
    public static AccessToken Parse(string text)
    {
        ArgumentNullException.ThrowIfNull(text);
        var parts = text.Trim().Split(':');
        return parts.Length >= 2 && IsName(parts[0]) && parts[1].Length == ClusterSecret.Length
            && parts[2..].All(static key => key.Length == KeyLength)
            ? new(parts[0], parts[1], parts[2..])
            : throw new FormatException(
                "invalid access token (DOOZER_TOKEN); copy the whole line that 'doozer access add' printed; "
                + "a cluster secret goes in DOOZER_SECRET");
    }

    /// <summary>Determines whether a text is a token that includes its cluster's keys. No secret has that form.</summary>
    internal static bool IsToken(string text) =>
        text.Split(':') is [var name, { Length: ClusterSecret.Length }, _, ..] parts
        && IsName(name) && parts[2..].All(static key => key.Length == KeyLength);

    /// <summary>Computes the hash of a certificate's public key.</summary>
    public static string KeyOf(X509Certificate2 certificate)
    {
        ArgumentNullException.ThrowIfNull(certificate);
        return Base64Url.EncodeToString(SHA256.HashData(certificate.PublicKey.ExportSubjectPublicKeyInfo()));
    }

    /// <summary>Gets the token name that a certificate claims, or null if it is not a token's certificate. The caller must still
    /// verify the key against the store.</summary>
    public static string? NameOf(X509Certificate2 certificate)
    {
        ArgumentNullException.ThrowIfNull(certificate);
        var subject = certificate.Subject;
        return subject.StartsWith(SubjectPrefix, StringComparison.Ordinal) && IsName(subject[SubjectPrefix.Length..])
            ? subject[SubjectPrefix.Length..]
            : null;
    }

    /// <summary>Formats the complete token for a file or an environment variable. Treat the result as a secret.</summary>
    public override string ToString() => string.Join(':', [Name, Secret, .. Nodes]);

    internal X509Certificate2 CreateCertificate() =>
        ClusterSecret.CreateCertificate(Secret, "orleans.doozer access key 1"u8, SubjectPrefix + Name);

    private static bool IsName(string name) => name.Length is > 0 and <= MaxNameLength && name.All(IsNameCharacter);

    private static bool IsNameCharacter(char character) => char.IsAsciiLetterOrDigit(character) || character is '-' or '.';

    private static void RequireName(string name)
    {
        var rule = $"the name of an access token must have 1 to {MaxNameLength} letters, digits, '-' and '.'";
        foreach (var rune in name.EnumerateRunes())
        {
            if (!rune.IsAscii || !IsNameCharacter((char)rune.Value))
            {
                var shown = System.Text.Rune.IsControl(rune) ? "" : $" ({rune})";
                throw new FormatException($"{rule}, but it contains the character U+{rune.Value:X4}{shown}");
            }
        }

        if (!IsName(name))
        {
            throw new FormatException(rule);
        }
    }
}
