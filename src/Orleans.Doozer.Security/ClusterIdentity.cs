using System.Net.Security;
using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Orleans.Doozer.Security;

/// <summary>The credentials with which the nodes and clients of a cluster authenticate each other and encrypt their traffic. This
/// class is thread-safe.</summary>
public sealed class ClusterIdentity
{
    // A changed file takes effect within this interval.
    private static readonly TimeSpan ReloadInterval = TimeSpan.FromSeconds(1);

    // The intermediate certificates from each handshake are kept, because they are needed to validate the peer again.
    private readonly ConditionalWeakTable<X509Certificate, X509Certificate2Collection> _intermediates = new();

    private readonly Func<IReadOnlyList<string>, Credentials> _parse;
    private readonly IReadOnlyList<string> _files;
    private readonly TimeProvider _time;
    private readonly AcceptedConnections _connections;
    private readonly Lock _gate = new();
    private IReadOnlyList<string> _texts;
    private long _checkedAt;
    private Credentials _current;

    private ClusterIdentity(
        Func<IReadOnlyList<string>, Credentials> parse, IReadOnlyList<string> files, IReadOnlyList<string> texts,
        TimeProvider? time = null)
    {
        (_parse, _files, _texts, _time) = (parse, files, texts, time ?? TimeProvider.System);
        _current = parse(texts);
        _connections = new(_time, ReloadInterval, () => ReloadFiles(TimeSpan.Zero), () => Volatile.Read(ref _current));
        _checkedAt = _time.GetTimestamp();
    }

    /// <summary>Gets the expiration time of the local certificate, or null if it never expires, as with a secret.</summary>
    public DateTimeOffset? Expires => Current.Expires;

    /// <summary>Gets the reason why changed files could not be loaded, or null. The previous credentials stay in use
    /// meanwhile.</summary>
    public string? Problem { get; private set; }

    /// <summary>Gets the reason why peers would reject the local certificate, or null if none is known.</summary>
    public string? OwnProblem => Current.OwnProblem();

    /// <summary>Gets whether peers must authenticate. False if only a local certificate is configured.</summary>
    public bool AsksOthers => Current.Validate is not null;

    /// <summary>Gets the current secret, or null if there is none.</summary>
    public string? Secret => Current.Secret;

    /// <summary>Gets the hashes of the members' public keys. Empty if a CA issues the certificates.</summary>
    public IReadOnlyList<string> Keys => Current.Keys;

    /// <summary>Gets whether this identity is an access token, which is valid only on the client port.</summary>
    public bool IsToken { get; private init; }

    private Credentials Current
    {
        get
        {
            if (_files.Count > 0)
            {
                ReloadFiles(ReloadInterval);
            }

            return Volatile.Read(ref _current);
        }
    }

    /// <summary>Creates an identity from the secret that all nodes and clients share.</summary>
    /// <param name="secret">The output of <c>doozer secret</c>. During a rotation, pass several, separated by commas or white
    /// space: the first is presented, and all are accepted.</param>
    /// <exception cref="FormatException">A secret is too weak.</exception>
    public static ClusterIdentity FromSecret(string secret)
    {
        ArgumentNullException.ThrowIfNull(secret);
        return new(texts => Credentials.OfSecrets(texts[0]), [], [secret]);
    }

    /// <summary>Creates an identity from a file that holds the secret. New connections use the file's latest content.</summary>
    /// <param name="file">The path of the file.</param>
    /// <param name="time">The clock, or null for the system clock.</param>
    /// <exception cref="FormatException">The file holds no secret, or a weak one.</exception>
    /// <exception cref="IOException">The file cannot be read.</exception>
    public static ClusterIdentity FromSecretFile(string file, TimeProvider? time = null)
    {
        ArgumentNullException.ThrowIfNull(file);
        return new(texts => Credentials.OfSecrets(texts[0]), [file], Read([file]), time);
    }

    /// <summary>Creates an identity from PEM files. New connections use the files' latest content.</summary>
    /// <param name="authority">The CA certificate. Every certificate that it issued is accepted. Null does not authenticate
    /// peers.</param>
    /// <param name="certificate">The local certificate, followed by its intermediates. Clients may pass null to present
    /// none.</param>
    /// <param name="key">The private key of the certificate.</param>
    /// <param name="name">A name that the peer's certificate must contain, or null for any.</param>
    /// <param name="time">The clock, or null for the system clock.</param>
    /// <exception cref="CryptographicException">A file does not hold a valid certificate or key.</exception>
    /// <exception cref="IOException">A file cannot be read.</exception>
    public static ClusterIdentity FromCertificates(
        string? authority, string? certificate, string? key, string? name = null, TimeProvider? time = null)
    {
        string[] files = [.. new[] { authority, certificate, key }.OfType<string>()];
        string? Text(IReadOnlyList<string> texts, string? file) => file is null ? null : texts[Array.IndexOf(files, file)];
        return new(
            texts => Credentials.OfCertificates(Text(texts, authority), Text(texts, certificate), Text(texts, key), name),
            files, Read(files), time);
    }

    /// <summary>Creates an identity from an access token. It is valid only on the client port, within the token's
    /// permissions.</summary>
    /// <param name="token">The access token.</param>
    /// <param name="authority">A PEM file with the CA certificate, needed if the token does not include the nodes' keys.</param>
    /// <param name="name">A name that the nodes' certificates must contain, or null for any.</param>
    /// <exception cref="CryptographicException">The file holds no certificate.</exception>
    /// <exception cref="IOException">The file cannot be read.</exception>
    public static ClusterIdentity FromToken(AccessToken token, string? authority = null, string? name = null)
    {
        ArgumentNullException.ThrowIfNull(token);
        string[] files = authority is null || token.Nodes.Count > 0 ? [] : [authority];
        return new(texts => OfToken(token, texts.Count == 0 ? null : texts[0], name), files, Read(files)) { IsToken = true };
    }

    /// <summary>Creates an identity from a file that holds an access token. New connections use the file's latest
    /// content.</summary>
    /// <param name="file">The path of the file.</param>
    /// <param name="authority">A PEM file with the CA certificate, needed if the token does not include the nodes' keys.</param>
    /// <param name="name">A name that the nodes' certificates must contain, or null for any.</param>
    /// <param name="time">The clock, or null for the system clock.</param>
    /// <exception cref="FormatException">The file holds no token.</exception>
    /// <exception cref="IOException">A file cannot be read.</exception>
    public static ClusterIdentity FromTokenFile(
        string file, string? authority = null, string? name = null, TimeProvider? time = null)
    {
        ArgumentNullException.ThrowIfNull(file);
        string[] files = authority is null ? [file] : [file, authority];
        return new(texts => OfToken(AccessToken.Parse(texts[0]), texts.ElementAtOrDefault(1), name), files, Read(files), time)
        {
            IsToken = true,
        };
    }

    private static Credentials OfToken(AccessToken token, string? authority, string? name) =>
        token.Nodes.Count > 0 || authority is not null
            ? Credentials.OfToken(token, token.Nodes.Count > 0 ? null : authority, name)
            : throw new FormatException("this cluster uses certificates; set DOOZER_TLSCA in addition to the access token");

    /// <summary>Creates the TLS options for accepting a connection.</summary>
    /// <param name="admitsTokens">Whether to also accept the certificate of an access token. The caller must then authorize it
    /// before processing any request (<see cref="AccessToken.NameOf"/>).</param>
    public SslServerAuthenticationOptions ForServer(bool admitsTokens = false) => ForServer(admitsTokens, static _ => { });

    /// <summary>Creates the TLS options for accepting a connection, and reports rejections.</summary>
    /// <param name="admitsTokens">Whether to also accept the certificate of an access token.</param>
    /// <param name="refused">Receives the reason when a client is rejected.</param>
    public SslServerAuthenticationOptions ForServer(bool admitsTokens, Action<string> refused)
    {
        ArgumentNullException.ThrowIfNull(refused);
        var current = Current;
        return new()
        {
            ServerCertificateContext = current.Own,
            ClientCertificateRequired = current.Validate is not null,
            RemoteCertificateValidationCallback = (_, certificate, chain, _) =>
            {
                if (current.Validate is null
                    || (admitsTokens && certificate is X509Certificate2 presented && AccessToken.NameOf(presented) is not null)
                    || Validate(certificate, chain) is not { } reason)
                {
                    return true;
                }

                refused(reason);
                return false;
            },
            CertificateRevocationCheckMode = X509RevocationMode.NoCheck,
            CertificateChainPolicy = CreateChainPolicy(),
            AllowTlsResume = false,
        };
    }

    /// <summary>Creates the TLS options for opening a connection.</summary>
    /// <param name="host">The server name. It is sent unencrypted and is not compared with the certificate.</param>
    public SslClientAuthenticationOptions ForClient(string host) => new()
    {
        TargetHost = host,
        ClientCertificateContext = Current.Own,
        RemoteCertificateValidationCallback = (_, certificate, chain, _) => Accepts(certificate, chain),
        CertificateRevocationCheckMode = X509RevocationMode.NoCheck,
        CertificateChainPolicy = CreateChainPolicy(),
        AllowTlsResume = false,
    };

    /// <summary>Determines whether a certificate authenticates a member of the cluster.</summary>
    public bool Accepts(X509Certificate? certificate, X509Chain? chain) => Validate(certificate, chain) is null;

    /// <summary>Returns why a certificate does not authenticate a member, as one clause, or null if it does.</summary>
    internal string? Validate(X509Certificate? certificate, X509Chain? chain)
    {
        if (certificate is not X509Certificate2 presented || Current.Validate is not { } validate)
        {
            return "it shows no certificate";
        }

        if (validate(presented, chain?.ChainPolicy.ExtraStore ?? []) is { } reason)
        {
            return reason;
        }

        if (_files.Count > 0 && Keys.Count == 0 && chain?.ChainPolicy.ExtraStore is { Count: > 0 } others)
        {
            _intermediates.AddOrUpdate(presented, Copy(others));
        }

        return null;
    }

    /// <summary>Determines whether a text is one of the cluster's secrets, for example at sign-in.</summary>
    public bool IsSecret(string text)
    {
        ArgumentNullException.ThrowIfNull(text);
        return Current.IsSecret(text);
    }

    /// <summary>Registers a callback for when the secret or CA that authenticated a certificate is removed.</summary>
    /// <param name="certificate">The peer's certificate. Nothing is registered for null or for an access token.</param>
    /// <param name="end">Called once, unless the result is disposed first.</param>
    public IDisposable? WhileAccepted(X509Certificate? certificate, Action end)
    {
        if (_files.Count == 0 || certificate is not X509Certificate2 presented || AccessToken.NameOf(presented) is not null)
        {
            return null;
        }

        // The certificate is copied, because the connection may dispose its own while it is being validated.
        var kept = X509CertificateLoader.LoadCertificate(presented.RawDataMemory.Span);
        var intermediates = _intermediates.TryGetValue(presented, out var others) ? others : [];
        return RegisterWhile(current => current.Validate?.Invoke(kept, intermediates) is null, end);
    }

    /// <summary>Registers a callback for when a secret (<see cref="IsSecret"/>) is removed.</summary>
    /// <param name="text">The secret.</param>
    /// <param name="end">Called once, unless the result is disposed first.</param>
    public IDisposable? WhileSecret(string text, Action end) => RegisterWhile(current => current.IsSecret(text), end);

    // .NET builds a chain before it calls the validation callback. It must neither use the machine's trust store nor download
    // from URLs in an unauthenticated peer's certificate.
    private static X509ChainPolicy CreateChainPolicy() => new()
    {
        TrustMode = X509ChainTrustMode.CustomRootTrust,
        RevocationMode = X509RevocationMode.NoCheck,
        DisableCertificateDownloads = true,
    };

    private static X509Certificate2Collection Copy(X509Certificate2Collection certificates) =>
        [.. certificates.Select(certificate => X509CertificateLoader.LoadCertificate(certificate.RawDataMemory.Span))];

    private static string[] Read(IReadOnlyList<string> files) => [.. files.Select(File.ReadAllText)];

    private AcceptedConnections.Registration? RegisterWhile(Func<Credentials, bool> isTrusted, Action end) =>
        _files.Count == 0 ? null : _connections.Add(isTrusted, end);

    // Contents are compared instead of timestamps, because containers receive new secrets through an unchanged symbolic link.
    private void ReloadFiles(TimeSpan minInterval)
    {
        var before = Volatile.Read(ref _current);
        Update(minInterval);
        var current = Volatile.Read(ref _current);
        if (current.TrustFingerprint != before.TrustFingerprint)
        {
            _connections.CloseUntrusted(current);
        }
    }

    private void Update(TimeSpan minInterval)
    {
        lock (_gate)
        {
            if (_time.GetElapsedTime(_checkedAt) < minInterval)
            {
                return;
            }

            _checkedAt = _time.GetTimestamp();
            try
            {
                var texts = Read(_files);
                if (!texts.SequenceEqual(_texts, StringComparer.Ordinal))
                {
                    Volatile.Write(ref _current, _parse(texts));
                    _texts = texts;
                }

                Problem = null;
            }
            catch (Exception exception) when (exception is IOException or UnauthorizedAccessException or FormatException
                or CryptographicException or ArgumentException)
            {
                Problem = $"{string.Join(", ", _files)}: {exception.Message}";
            }
        }
    }
}
