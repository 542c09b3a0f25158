using System.Security.Claims;
using System.Security.Cryptography;

namespace Orleans.Doozer.Viewer.Access;

/// <summary>
/// Stores sessions in memory. The cookie contains only a random session ID, so signing out invalidates every copy of it. Beyond
/// <see cref="MaxSessions"/>, a new session evicts the oldest one.
/// </summary>
internal sealed class SessionStore(DoozerViewerOptions options, TimeProvider time) : IDisposable
{
    public const int MaxSessions = 1000;
    private const int IdBytes = 32;
    private const string TokenClaim = "token";
    private readonly Lock _lock = new();
    private readonly Dictionary<string, Session> _sessions = new(StringComparer.Ordinal);
    private readonly Queue<string> _order = new();

    /// <summary>Creates the principal for a new session, with an unguessable ID and an access level.</summary>
    /// <param name="level">The access level at sign-in.</param>
    /// <param name="token">The access token that was used, if any. It stays on the server.</param>
    public static ClaimsPrincipal CreatePrincipal(AccessLevel level, string? token = null)
    {
        var name = Convert.ToHexString(RandomNumberGenerator.GetBytes(IdBytes));
        Claim[] claims = [new(ClaimTypes.NameIdentifier, name), new(ClaimTypes.Role, level.ToString())];
        return new(new ClaimsIdentity(token is null ? claims : [.. claims, new(TokenClaim, token)], SessionHandler.SchemeName));
    }

    /// <summary>Returns the caller of a session that was opened with a secret, or null for any other principal.</summary>
    public static Caller? FindCaller(ClaimsPrincipal principal) =>
        IdOf(principal) is { } name
        && TokenOf(principal) is null
        && Enum.TryParse<AccessLevel>(principal.FindFirstValue(ClaimTypes.Role), out var level)
            ? new(level, name)
            : null;

    /// <summary>Returns a principal's session ID.</summary>
    public static string? IdOf(ClaimsPrincipal principal) => principal.FindFirstValue(ClaimTypes.NameIdentifier);

    /// <summary>Returns the access token with which a session was opened, or null.</summary>
    public static string? TokenOf(ClaimsPrincipal principal) => principal.FindFirstValue(TokenClaim);

    /// <summary>Starts a session.</summary>
    public void Begin(ClaimsPrincipal principal)
    {
        var name = IdOf(principal) ?? throw new ArgumentException("The principal has no session name.", nameof(principal));
        lock (_lock)
        {
            _sessions.Add(name, new(principal, new CancellationTokenSource(options.SessionTime, time)));
            _order.Enqueue(name);
            while (_order.Count > MaxSessions)
            {
                Remove(_order.Dequeue());
            }
        }
    }

    /// <summary>Returns a session's principal, or null if the session is unknown or has expired.</summary>
    public ClaimsPrincipal? Find(string name)
    {
        lock (_lock)
        {
            return _sessions.TryGetValue(name, out var session) && !session.End.IsCancellationRequested
                ? session.Principal
                : null;
        }
    }

    /// <summary>Returns a token that is canceled when the session expires or is closed.</summary>
    public CancellationToken GetExpiryToken(string name)
    {
        lock (_lock)
        {
            return _sessions.TryGetValue(name, out var session) ? session.End.Token : new CancellationToken(canceled: true);
        }
    }

    /// <summary>Closes a session if it exists.</summary>
    public void End(string name)
    {
        lock (_lock)
        {
            Remove(name);
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        lock (_lock)
        {
            foreach (var session in _sessions.Values)
            {
                session.End.Dispose();
            }

            _sessions.Clear();
        }
    }

    // The ID of a closed session stays in the queue until it is the oldest; MaxSessions bounds the queue as well.
    private void Remove(string name)
    {
        if (_sessions.Remove(name, out var session))
        {
            // The source is not disposed, because a connecting page may hold its token. Once canceled, it holds no timer.
            _ = session.End.CancelAsync();
        }
    }

    private sealed record Session(ClaimsPrincipal Principal, CancellationTokenSource End);
}
