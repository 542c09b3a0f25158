using System.Net;
using System.Text;
using Microsoft.AspNetCore.Http;
using Orleans.Doozer.Runtime.Access;

namespace Orleans.Doozer.Viewer.Access;

/// <summary>What secrets and places allow.</summary>
internal sealed class Rights(DoozerViewerOptions options, TokenDoor tokens, GuessLimiter guesses, AuditTrail audit)
{
    private readonly StoreSecrets _secrets = new(options.ReadWriteSecret, options.ReadOnlySecret);

    /// <summary>Whether there is anything to sign in with.</summary>
    public bool CanSignIn => _secrets.HasReadOnly || _secrets.HasReadWrite || IsPrivate;

    private bool IsPrivate => options.Cluster?.Secret is not null;

    /// <summary>Whether the caller is near enough to read without signing in.</summary>
    public bool IsNear(HttpContext context) => options.AllowRemote || IsLocal(context);

    /// <summary>Who has not signed in. Nobody writes so, also where no secret is set.</summary>
    public Caller Anonymous(HttpContext context) =>
        new(!_secrets.HasReadOnly && !IsPrivate && IsNear(context) ? AccessLevel.Read : AccessLevel.None, null);

    /// <summary>The variables whose secrets allow something; empty when none does.</summary>
    public string SecretsFor(AccessLevel level)
    {
        var isWrite = level == AccessLevel.Write;
        (string Name, bool Opens)[] secrets =
        [
            ("DOOZER_ROSECRET", _secrets.HasReadOnly && !isWrite),
            ("DOOZER_RWSECRET", _secrets.HasReadWrite),
            ("DOOZER_SECRET", IsPrivate && !(_secrets.HasReadWrite && (isWrite || _secrets.HasReadOnly))),
        ];
        return string.Join(" or ", secrets.Where(secret => secret.Opens).Select(secret => secret.Name));
    }

    /// <summary>What somebody has to do who lacks the right.</summary>
    public string RemedyFor(AccessLevel level) => SecretsFor(level) is { Length: > 0 } names
        ? $"send the header 'Authorization: Bearer SECRET' with this node's {names}, or sign in with it in a browser"
        : "start doozerd with DOOZER_SECRET or DOOZER_RWSECRET, then send the header 'Authorization: Bearer SECRET' with that "
            + "secret, or sign in with it in a browser";

    /// <summary>What a secret signs in for. Whoever guesses waits for the answer.</summary>
    public async Task<AccessLevel> JudgeAsync(HttpContext context, string? secret)
    {
        var level = LevelOf(secret);
        await TryAsync(context, () => new(level != AccessLevel.None));
        return level;
    }

    /// <summary>Who a program is that sends a secret or an access token; null for nobody. It waits likewise.</summary>
    public async Task<Caller?> IdentifyAsync(HttpContext context, string text)
    {
        var level = LevelOf(text);
        Caller? caller = level == AccessLevel.None ? null : new(level, null) { Secret = text };
        await TryAsync(context, async () =>
        {
            caller ??= await tokens.FindAsync(context, text) is { } token
                ? new(token.CanWrite ? AccessLevel.Write : token.CanRead ? AccessLevel.Read : AccessLevel.None, null) { Secret = text, Token = token } : null;
            return caller is not null;
        });
        return caller;
    }

    private async Task TryAsync(HttpContext context, Func<ValueTask<bool>> isRight)
    {
        var address = context.Connection.RemoteIpAddress;
        if (!await guesses.TryAsync(new IPEndPoint(address ?? IPAddress.None, 0), isRight, context.RequestAborted))
        {
            audit.Refused($"{address} in the web UI", "a wrong secret");
        }
    }

    /// <summary>Ends what a secret has opened, once it is no longer one of the cluster. The others stay until the node restarts.</summary>
    public IDisposable? WhileAllowed(string secret, Action end) =>
        _secrets.Match(Encoding.UTF8.GetBytes(secret)).CanRead ? null : options.Cluster?.WhileSecret(secret, end);

    /// <summary>The empty one is none, though the store's own protocol takes it where none is set.</summary>
    private AccessLevel LevelOf(string? secret)
    {
        if (string.IsNullOrEmpty(secret))
        {
            return AccessLevel.None;
        }

        var rights = _secrets.Match(Encoding.UTF8.GetBytes(secret));
        var isMember = options.Cluster?.IsSecret(secret) == true;
        return rights.CanWrite || (isMember && !_secrets.HasReadWrite) ? AccessLevel.Write
            : rights.CanRead || (isMember && !_secrets.HasReadOnly) ? AccessLevel.Read : AccessLevel.None;
    }

    /// <summary>A proxy on this machine makes everybody look local; one that says so is not believed to be.</summary>
    private static bool IsLocal(HttpContext context) =>
        context.Connection.RemoteIpAddress is { } address && IPAddress.IsLoopback(address)
        && !context.Request.Headers.ContainsKey("X-Forwarded-For") && !context.Request.Headers.ContainsKey("Forwarded");
}
