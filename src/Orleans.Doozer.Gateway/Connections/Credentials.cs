using Orleans.Doozer.Runtime.Access;

namespace Orleans.Doozer.Gateway.Connections;

/// <summary>
/// The secrets or the access token that a connection has presented. A connection starts as if it had sent the empty secret, which
/// matches a secret that is not set. So without secrets everything is allowed, and with only a read-write secret, reading is.
/// </summary>
/// <remarks>Only the connection's reading loop changes it, so permissions apply in the order in which requests arrive.</remarks>
internal sealed class Credentials
{
    private readonly StoreSecrets _secrets;

    public Credentials(string? readWriteSecret, string? readOnlySecret)
    {
        _secrets = new(readWriteSecret, readOnlySecret);
        Principal = Principal.OfSecret(_secrets.Match([]));
    }

    /// <summary>Gets the connection's permissions.</summary>
    public Principal Principal { get; private set; }

    /// <summary>Gets the number of rejected secrets.</summary>
    public int Failures { get; private set; }

    /// <summary>Adds the permissions of a secret. Returns false if it is wrong or the connection uses a token.</summary>
    public bool TryAddSecret(ReadOnlySpan<byte> secret)
    {
        var rights = Principal.Token is null ? _secrets.Match(secret) : default;
        if (!rights.CanRead)
        {
            Failures++;
            return false;
        }

        Principal = Principal.OfSecret(rights with { CanWrite = rights.CanWrite || Principal.CanWrite });
        return true;
    }

    /// <summary>Grants full access. No password can restrict a client that could use Orleans' ports instead.</summary>
    public void UseClusterIdentity() => Principal = Principal.OfSecret(new(CanRead: true, CanWrite: true));

    /// <summary>Replaces all permissions with those of an access token.</summary>
    public void UseToken(StoredToken token) => Principal = token.Principal;
}
