using System.Net;
using System.Text;
using Microsoft.AspNetCore.Http;
using Orleans.Doozer.Runtime.Access;

namespace Orleans.Doozer.Viewer.Access;

/// <summary>Determines a caller's access level from its secret, access token and network address.</summary>
internal sealed class AccessPolicy(
    DoozerViewerOptions options, TokenAuthenticator tokens, AuthenticationThrottle throttle, AuditTrail audit)
{
    private readonly StoreSecrets _secrets = new(options.ReadWriteSecret, options.ReadOnlySecret);

    /// <summary>Gets whether the node has any credentials, in which case every caller must sign in.</summary>
    public bool CanSignIn => _secrets.HasReadOnly || _secrets.HasReadWrite || options.Cluster is { AsksOthers: true };

    private bool HasClusterSecret => options.Cluster?.Secret is not null;

    /// <summary>Returns whether the caller's address may read without signing in.</summary>
    public bool IsAddressAllowed(HttpContext context) => options.AllowRemote || IsLocal(context);

    /// <summary>Returns the caller for an unauthenticated request. It can never write, even if no secret is set.</summary>
    public Caller Anonymous(HttpContext context) =>
        new(!CanSignIn && IsAddressAllowed(context) ? AccessLevel.Read : AccessLevel.None, null);

    /// <summary>Names the environment variables whose secrets grant a level; empty if none does.</summary>
    public string SecretsFor(AccessLevel level)
    {
        var isWrite = level == AccessLevel.Write;
        (string Name, bool Grants)[] secrets =
        [
            ("DOOZER_ROSECRET", _secrets.HasReadOnly && !isWrite),
            ("DOOZER_RWSECRET", _secrets.HasReadWrite),
            ("DOOZER_SECRET", HasClusterSecret && !(_secrets.HasReadWrite && (isWrite || _secrets.HasReadOnly))),
        ];
        return string.Join(" or ", secrets.Where(secret => secret.Grants).Select(secret => secret.Name));
    }

    /// <summary>Returns the instructions for obtaining an access level.</summary>
    public string RemedyFor(AccessLevel level)
    {
        if (SecretsFor(level) is { Length: > 0 } names)
        {
            return $"send the header 'Authorization: Bearer SECRET' with this node's {names}, or sign in with it in a browser";
        }

        if (options.Cluster is { AsksOthers: true })
        {
            return "send the header 'Authorization: Bearer TOKEN' with an access token from 'doozer access add', or sign in with "
                + "it in a browser; a password (DOOZER_RWSECRET) on the node also works";
        }

        return "start the node with DOOZER_SECRET, then send the header 'Authorization: Bearer SECRET' with "
            + "that secret, or sign in with it in a browser";
    }

    /// <summary>Authenticates a secret or an access token. Returns null if it is unknown, and throttles such clients.</summary>
    public async Task<Caller?> IdentifyAsync(HttpContext context, string text)
    {
        var level = LevelOf(text);
        Caller? caller = level == AccessLevel.None ? null : new(level, null) { Secret = text };
        await ThrottleAsync(context, async () =>
        {
            if (caller is null && await tokens.FindAsync(context, text) is { } token)
            {
                caller = Caller.OfToken(token, text, session: null);
            }

            return caller is not null;
        });
        return caller;
    }

    private async Task ThrottleAsync(HttpContext context, Func<ValueTask<bool>> isValid)
    {
        var address = context.Connection.RemoteIpAddress;
        if (!await throttle.TryAsync(new IPEndPoint(address ?? IPAddress.None, 0), isValid, context.RequestAborted))
        {
            audit.Refused($"{address} in the web UI", "a wrong secret");
        }
    }

    /// <summary>Calls <paramref name="onRevoked"/> when a cluster secret is revoked. Returns null for the read-only and read-write
    /// secrets, which stay valid until the node restarts.</summary>
    public IDisposable? RegisterRevocation(string secret, Action onRevoked) =>
        _secrets.Match(Encoding.UTF8.GetBytes(secret)).CanRead ? null : options.Cluster?.WhileSecret(secret, onRevoked);

    /// <summary>Returns a secret's level. Unlike in the TCP protocol, an empty secret never matches an unset one.</summary>
    private AccessLevel LevelOf(string? secret)
    {
        if (string.IsNullOrEmpty(secret))
        {
            return AccessLevel.None;
        }

        var rights = _secrets.Match(Encoding.UTF8.GetBytes(secret));
        var isMember = options.Cluster?.IsSecret(secret) == true;
        if (rights.CanWrite || (isMember && !_secrets.HasReadWrite))
        {
            return AccessLevel.Write;
        }

        return rights.CanRead || (isMember && !_secrets.HasReadOnly) ? AccessLevel.Read : AccessLevel.None;
    }

    /// <summary>A proxy on this machine makes every client look local, so forwarded requests count as remote.</summary>
    private static bool IsLocal(HttpContext context) =>
        context.Connection.RemoteIpAddress is { } address && IPAddress.IsLoopback(address)
        && !context.Request.Headers.ContainsKey("X-Forwarded-For") && !context.Request.Headers.ContainsKey("Forwarded");
}
