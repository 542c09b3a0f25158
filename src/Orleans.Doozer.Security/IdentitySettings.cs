using System.Security.Cryptography;
using System.Text;

namespace Orleans.Doozer.Security;

/// <summary>Specifies the credentials of a process. If none is set, connections are neither encrypted nor
/// authenticated.</summary>
public sealed record IdentitySettings
{
    /// <summary>Gets the cluster secret (<c>DOOZER_SECRET</c>).</summary>
    public string? Secret { get; init; }

    /// <summary>Gets the path of a file that holds the secret (<c>DOOZER_SECRET_FILE</c>).</summary>
    public string? SecretFile { get; init; }

    /// <summary>Gets the access token, an alternative to the secret (<c>DOOZER_TOKEN</c>).</summary>
    public string? Token { get; init; }

    /// <summary>Gets the path of a file that holds the token (<c>DOOZER_TOKEN_FILE</c>). New connections use its latest
    /// content.</summary>
    public string? TokenFile { get; init; }

    /// <summary>Gets whether an access token is specified. A token is valid only on the client port.</summary>
    public bool IsToken => (Token ?? TokenFile) is not null;

    /// <summary>Gets the path of the certificate of the CA that issues the members' certificates (<c>DOOZER_TLSCA</c>).</summary>
    public string? Authority { get; init; }

    /// <summary>Gets the path of the local certificate (<c>DOOZER_TLSCERT</c>).</summary>
    public string? Certificate { get; init; }

    /// <summary>Gets the path of the local certificate's private key (<c>DOOZER_TLSKEY</c>).</summary>
    public string? Key { get; init; }

    /// <summary>Gets the name that the peer's certificate must contain (<c>DOOZER_TLSNAME</c>).</summary>
    public string? Name { get; init; }

    /// <summary>Reads the settings from environment variables.</summary>
    /// <param name="variable">Reads one variable. Null uses the environment of the process.</param>
    public static IdentitySettings FromEnvironment(Func<string, string?>? variable = null)
    {
        string? Read(string name) => (variable ?? Environment.GetEnvironmentVariable)(name) is { Length: > 0 } text ? text : null;
        return new()
        {
            Secret = Read("DOOZER_SECRET"),
            SecretFile = Read("DOOZER_SECRET_FILE"),
            Token = Read("DOOZER_TOKEN"),
            TokenFile = Read("DOOZER_TOKEN_FILE"),
            Authority = Read("DOOZER_TLSCA"),
            Certificate = Read("DOOZER_TLSCERT"),
            Key = Read("DOOZER_TLSKEY"),
            Name = Read("DOOZER_TLSNAME"),
        };
    }

    /// <summary>Creates the identity that these settings specify, or returns null if they specify none.</summary>
    /// <param name="acceptsToken">Whether the program uses the Doozer protocol, and can therefore use an access token.</param>
    /// <exception cref="FormatException">The settings conflict, a file cannot be read, or the secret is weak.</exception>
    public ClusterIdentity? Open(bool acceptsToken = false)
    {
        var secrets = (Secret is null ? 0 : 1) + (SecretFile is null ? 0 : 1);
        if (secrets == 2)
        {
            throw new FormatException("DOOZER_SECRET and DOOZER_SECRET_FILE are both set; unset one of them");
        }

        if (Token is not null && TokenFile is not null)
        {
            throw new FormatException("DOOZER_TOKEN and DOOZER_TOKEN_FILE are both set; unset one of them");
        }

        if (IsToken && (Secret ?? SecretFile ?? Certificate) is not null)
        {
            throw new FormatException(
                "DOOZER_TOKEN is set together with a secret or certificate (DOOZER_SECRET, DOOZER_TLSCERT); unset one of them");
        }

        if (IsToken && !acceptsToken)
        {
            throw new FormatException(
                "an access token (DOOZER_TOKEN) works only with the Doozer protocol; in an application, connect with "
                + "AddDoozerClient(uri); a node or a trusted Orleans client needs the cluster secret (DOOZER_SECRET)");
        }

        if (Certificate is null != Key is null)
        {
            throw new FormatException("DOOZER_TLSCERT and DOOZER_TLSKEY must be set together; set both or neither");
        }

        if (secrets == 1 && (Authority ?? Certificate) is not null)
        {
            throw new FormatException(
                "a secret (DOOZER_SECRET) and certificates (DOOZER_TLSCERT, DOOZER_TLSCA) cannot be combined; use only one kind");
        }

        if (Name is not null && Authority is null)
        {
            throw new FormatException("DOOZER_TLSNAME needs DOOZER_TLSCA: without a CA, peer certificates are not verified");
        }

        try
        {
            return this switch
            {
                { Secret: { } secret } => ClusterIdentity.FromSecret(secret),
                { SecretFile: { } file } => ClusterIdentity.FromSecretFile(file),
                { Token: { } token } => ClusterIdentity.FromToken(AccessToken.Parse(token), Authority, Name),
                { TokenFile: { } file } => ClusterIdentity.FromTokenFile(file, Authority, Name),
                { Authority: null, Certificate: null } => null,
                _ => ClusterIdentity.FromCertificates(Authority, Certificate, Key, Name),
            };
        }
        catch (Exception exception) when (
            exception is IOException or UnauthorizedAccessException or CryptographicException or ArgumentException)
        {
            var source = SecretFile is not null ? "DOOZER_SECRET_FILE"
                : TokenFile is not null ? "DOOZER_TOKEN_FILE"
                : "the certificates";
            if ((SecretFile ?? TokenFile) is { } path && !IsEvidentlyPath(path))
            {
                // The cause is omitted, because it quotes the path.
                throw new FormatException(
                    $"{source} cannot be read: the file was not found; set it to the path of a file, not the credential itself");
            }

            throw new FormatException($"{source} cannot be read: {exception.Message}", exception);
        }
    }

    /// <summary>Reads the access token, or returns null if none is specified.</summary>
    /// <exception cref="FormatException">The token is invalid.</exception>
    /// <exception cref="IOException">The token file cannot be read.</exception>
    public AccessToken? ReadToken()
    {
        var text = Token ?? (TokenFile is null ? null : File.ReadAllText(TokenFile));
        return text is null ? null : AccessToken.Parse(text);
    }

    /// <summary>Determines whether a setting looks like a generated secret or a token, which errors must not quote.</summary>
    internal static bool ResemblesCredential(string text) =>
        text.Trim().Split(':').Any(part => part.Length >= ClusterSecret.Length && part.All(char.IsAsciiLetterOrDigit));

    /// <summary>Determines whether a file or its directory exists. Any other text may be a misplaced credential.</summary>
    internal static bool IsEvidentlyPath(string text)
    {
        if (Path.Exists(text))
        {
            return true;
        }

        // The root proves nothing, because base64 can start with a slash.
        var directory = Path.GetDirectoryName(text);
        return Directory.Exists(directory) && directory != Path.GetPathRoot(directory);
    }

    private static string? MaskUnlessPath(string? text) => text is not null && IsEvidentlyPath(text) ? text : Mask(text);

    private static string? Mask(string? credential) => credential is null ? null : "***";

    // Applications log their options, and the generated method would print the credentials.
    private bool PrintMembers(StringBuilder builder)
    {
        builder.AppendJoin(
            ", ", $"Secret = {Mask(Secret)}", $"SecretFile = {MaskUnlessPath(SecretFile)}",
            $"Token = {Mask(Token)}", $"TokenFile = {MaskUnlessPath(TokenFile)}",
            $"IsToken = {IsToken}", $"Authority = {Authority}", $"Certificate = {Certificate}", $"Key = {Key}", $"Name = {Name}");
        return true;
    }
}
