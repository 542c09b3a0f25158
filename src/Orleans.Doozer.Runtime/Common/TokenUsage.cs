using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Security;

namespace Orleans.Doozer.Runtime;

/// <summary>An access token's limits, and the bytes of the files that it wrote last.</summary>
internal sealed record TokenUsage(string Name, long Bytes, TokenLimits Limits)
{
    private const int TokensMax = 10_000;

    /// <summary>Gets the usage with the room that the token's stream events reserve.</summary>
    public long ProjectedBytes { get; private init; }

    /// <summary>Returns the usage of the tokens whose entries a caller may read, in order of their names.</summary>
    /// <param name="view">The store's current state.</param>
    /// <param name="mayRead">Determines whether the caller may read a file, or null if it may read everything.</param>
    public static IEnumerable<TokenUsage> List(StoreView view, Func<string, bool>? mayRead = null) =>
        view.List(AccessEntry.Directory, after: null, TokensMax).Names
            .Where(name => mayRead is null || mayRead(AccessEntry.PathOf(name)))
            .Select(static name => name.Split('~')[0])
            .Distinct()
            .Select(name => Of(view, name));

    /// <summary>Returns a token's limits. Only an older node accepts an invalid file, which sets none.</summary>
    public static TokenLimits LimitsOf(StoreView view, string token) =>
        view.Get(TokenLimits.PathOf(token)) is { Revision.IsFile: true } file
            ? TokenLimits.Parse(file.Value.Span) ?? TokenLimits.None
            : TokenLimits.None;

    private static TokenUsage Of(StoreView view, string name)
    {
        var author = AuthorName.OfToken(name);
        var bytes = view.BytesOf(author);
        var streams = new StreamUse(view.StreamBytesOf(author), view.DelayedBytesOf(author));
        return new(name, bytes, LimitsOf(view, name)) { ProjectedBytes = Ceiling.Project(bytes, streams) };
    }
}
