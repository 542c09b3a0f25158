using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;

namespace Orleans.Doozer.Security;

/// <summary>Performs the TLS handshake, and reports the cause when it fails.</summary>
internal static class Handshake
{
    // Every TLS connection starts with these bytes: the record type "handshake" and the major version 3.
    private static readonly byte[] TlsRecordPrefix = [0x16, 0x03];

    /// <summary>The error text for a client that connects without a required secret. Clients compare it, so it never
    /// changes.</summary>
    public const string Wanted =
        "this cluster lets nobody in who has not its secret; set DOOZER_SECRET, or DOOZER_TLSCA where it has certificates";

    /// <summary>Determines whether a connection starts with a TLS handshake.</summary>
    /// <param name="first">The first bytes received. Two are enough.</param>
    public static bool IsEncrypted(ReadOnlySpan<byte> first)
    {
        var length = Math.Min(first.Length, TlsRecordPrefix.Length);
        return length > 0 && first[..length].SequenceEqual(TlsRecordPrefix.AsSpan(0, length));
    }

    /// <summary>Performs mutual authentication as the server.</summary>
    /// <param name="socket">The accepted connection. Disposing the result closes it.</param>
    /// <param name="identity">The server's identity.</param>
    /// <param name="cancellationToken">Cancels the handshake. Use a timeout, because a client may send nothing.</param>
    /// <returns>The encrypted stream, or null if the client does not use TLS. Then nothing has been read from the
    /// socket.</returns>
    /// <exception cref="StrangerException">The client is not a member of the cluster.</exception>
    public static async Task<Stream?> AsServerAsync(Socket socket, ClusterIdentity identity, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(socket);
        ArgumentNullException.ThrowIfNull(identity);
        var first = new byte[TlsRecordPrefix.Length];
        var count = await socket.ReceiveAsync(first, SocketFlags.Peek, cancellationToken).ConfigureAwait(false);
        if (!IsEncrypted(first.AsSpan(0, count)))
        {
            return null;
        }

        string? reason = null;
        var encrypted = new AcceptedStream(new NetworkStream(socket, ownsSocket: true));
        try
        {
            var options = identity.ForServer(admitsTokens: false, refusal => reason = refusal);
            await encrypted.AuthenticateAsServerAsync(options, cancellationToken).ConfigureAwait(false);
            encrypted.CloseWhenUntrusted(identity);
            return encrypted;
        }
        catch (AuthenticationException exception)
        {
            await encrypted.DisposeAsync().ConfigureAwait(false);
            throw new StrangerException(
                $"a client that is not a member of the cluster: {reason ?? exception.Message}", exception);
        }
        catch
        {
            await encrypted.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>Performs mutual authentication as the client.</summary>
    /// <param name="stream">The open connection. Disposing the result closes it.</param>
    /// <param name="identity">The client's identity.</param>
    /// <param name="host">The server name.</param>
    /// <param name="cancellationToken">Cancels the handshake.</param>
    /// <exception cref="StrangerException">The server is not a member of the cluster, or does not use TLS.</exception>
    /// <exception cref="IOException">The server closed the connection. A retry may succeed.</exception>
    public static async Task<Stream> AsClientAsync(
        Stream stream, ClusterIdentity identity, string host, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(identity);
        string? reason = null;
        var options = identity.ForClient(host);
        options.RemoteCertificateValidationCallback =
            (_, certificate, chain, _) => (reason = identity.Validate(certificate, chain)) is null;
        var encrypted = new AcceptedStream(stream);
        try
        {
            await encrypted.AuthenticateAsClientAsync(options, cancellationToken).ConfigureAwait(false);
            encrypted.CloseWhenUntrusted(identity);
            return encrypted;
        }
        catch (AuthenticationException exception)
        {
            await encrypted.DisposeAsync().ConfigureAwait(false);
            var message = reason switch
            {
                Credentials.OtherSecret when identity.IsToken =>
                    "the access token is for another cluster, or the secret has changed; "
                    + "request a new token ('doozer access add')",
                Credentials.OtherSecret => "it has another secret or certificate than this program (DOOZER_SECRET, DOOZER_TLSCA)",
                not null => $"its certificate is not accepted here: {reason}",
                null => "it does not encrypt: it has no secret; unset DOOZER_SECRET here, or set it on the node",
            };
            throw new StrangerException(message, exception);
        }
        catch (IOException exception)
        {
            // A node that is stopping or was killed also closes the connection, so this does not indicate a wrong secret.
            await encrypted.DisposeAsync().ConfigureAwait(false);
            throw new IOException($"it closed the connection during the TLS handshake: {exception.Message}", exception);
        }
        catch
        {
            await encrypted.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>A TLS stream that closes when the secret or CA that authenticated the peer is no longer trusted.</summary>
    private sealed class AcceptedStream(Stream inner) : SslStream(inner)
    {
        private IDisposable? _registration;

        // Pending operations then fail as if the peer had closed the connection.
        public void CloseWhenUntrusted(ClusterIdentity identity) => _registration = identity.WhileAccepted(RemoteCertificate, InnerStream.Dispose);

        public override async ValueTask DisposeAsync()
        {
            _registration?.Dispose();
            await base.DisposeAsync().ConfigureAwait(false);
        }

        protected override void Dispose(bool disposing)
        {
            _registration?.Dispose();
            base.Dispose(disposing);
        }
    }
}

/// <summary>Authentication failed: the peers belong to different clusters, or only one has a secret. Retrying helps only after
/// the configuration changes.</summary>
/// <param name="reason">The cause, as one clause.</param>
/// <param name="cause">The TLS error, if any.</param>
internal sealed class StrangerException(string reason, Exception? cause = null) : IOException(reason, cause);
