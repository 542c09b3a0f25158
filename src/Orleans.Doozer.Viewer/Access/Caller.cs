using Orleans.Doozer.Runtime.Access;

namespace Orleans.Doozer.Viewer.Access;

/// <summary>The operations that a caller may perform.</summary>
internal enum AccessLevel
{
    /// <summary>The caller may only sign in.</summary>
    None,

    /// <summary>The caller may read.</summary>
    Read,

    /// <summary>The caller may read and write.</summary>
    Write,
}

/// <summary>The sender of a request.</summary>
/// <param name="Level">The caller's access level.</param>
/// <param name="Session">The session ID, or null without a session.</param>
internal sealed record Caller(AccessLevel Level, string? Session)
{
    /// <summary>Gets the caller's access token, or the bearer secret of a caller without a session, or null.</summary>
    public string? Secret { get; init; }

    /// <summary>Gets the permissions of the caller's access token, or null without one.</summary>
    public Principal? Token { get; init; }

    /// <summary>Creates the caller of an access token.</summary>
    public static Caller OfToken(Principal token, string text, string? session)
    {
        var level = token switch
        {
            { CanWrite: true } => AccessLevel.Write,
            { CanRead: true } => AccessLevel.Read,
            _ => AccessLevel.None,
        };
        return new(level, session) { Secret = text, Token = token };
    }
}

/// <summary>Endpoint metadata that specifies the access that a route requires.</summary>
internal sealed record AccessRequirement(AccessLevel Level)
{
    public static AccessRequirement Read { get; } = new(AccessLevel.Read);

    /// <summary>Requires read access and accepts access tokens. The route checks each path with
    /// <see cref="TokenAuthorization"/>.</summary>
    public static AccessRequirement ReadFiles { get; } = new(AccessLevel.Read) { AcceptsTokens = true };

    /// <summary>Requires write access and accepts access tokens. The route checks each path.</summary>
    public static AccessRequirement WriteFiles { get; } = new(AccessLevel.Write) { AcceptsTokens = true };

    /// <summary>Open to every access token that can read something: metrics contain no paths or values.</summary>
    public static AccessRequirement ReadMetrics { get; } = new(AccessLevel.Read) { AcceptsTokens = true, IsLocal = true };

    /// <summary>Requires read access, and accepts an access token only in a session. The route checks each feed and watch.</summary>
    public static AccessRequirement ReadFeeds { get; } = new(AccessLevel.Read) { AcceptsTokenSessions = true };

    public bool AcceptsTokens { get; private init; }

    /// <summary>Gets whether the route describes only this node, and must therefore respond without a quorum.</summary>
    public bool IsLocal { get; private init; }

    private bool AcceptsTokenSessions { get; init; }

    /// <summary>Determines whether the route accepts the kind of credential that a caller has.</summary>
    public bool Accepts(Caller caller) => caller.Token is null || AcceptsTokens || (AcceptsTokenSessions && caller.Session is not null);
}

/// <summary>Endpoint metadata for health probes. They skip authentication and the host name check, because they reveal no store
/// data and probes do not know the allowed names.</summary>
internal sealed record Probe
{
    public static Probe Instance { get; } = new();
}
