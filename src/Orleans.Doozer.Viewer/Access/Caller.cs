using Orleans.Doozer.Runtime.Access;

namespace Orleans.Doozer.Viewer.Access;

/// <summary>What somebody may do.</summary>
internal enum AccessLevel
{
    /// <summary>Sign in.</summary>
    None,

    /// <summary>Read.</summary>
    Read,

    /// <summary>Read and write.</summary>
    Write,
}

/// <summary>Whose request it is.</summary>
/// <param name="Level">What he may do.</param>
/// <param name="Session">His session; null without one.</param>
internal sealed record Caller(AccessLevel Level, string? Session)
{
    /// <summary>What a program without a session has shown; null for none.</summary>
    public string? Secret { get; init; }

    /// <summary>What his access token allows; null for whoever has none.</summary>
    public Principal? Token { get; init; }
}

/// <summary>On a route: what it needs.</summary>
internal sealed record Needs(AccessLevel Level)
{
    public static Needs Read { get; } = new(AccessLevel.Read);

    /// <summary>As before, and open to access tokens: the route asks them for each file (<see cref="TokenLimits"/>).</summary>
    public static Needs ReadFiles { get; } = new(AccessLevel.Read) { TakesTokens = true };

    /// <summary>Likewise.</summary>
    public static Needs WriteFiles { get; } = new(AccessLevel.Write) { TakesTokens = true };

    /// <summary>Open to every access token that can read something: metrics contain no paths or values.</summary>
    public static Needs ReadMetrics { get; } = new(AccessLevel.Read) { TakesTokens = true };

    public bool TakesTokens { get; private init; }
}

/// <summary>On a route: open to everybody under any name, because it tells nothing of the store and probes know no names.</summary>
internal sealed record Probe
{
    public static Probe Instance { get; } = new();
}
