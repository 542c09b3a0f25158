using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Security;

namespace Orleans.Doozer.Runtime.Access;

/// <summary>
/// The permissions of an authenticated caller. A secret allows reading or writing the whole store; an access token allows the
/// patterns of its entry. <see cref="Authorizer"/> applies them to requests.
/// </summary>
internal sealed class Principal
{
    private const string ControlPattern = ControlPaths.Root + "/**";

    private Principal()
    {
    }

    /// <summary>Gets the name of the caller's access token, or null if the caller has none.</summary>
    public string? Token { get; private init; }

    /// <summary>Gets whether the caller may read anything at all.</summary>
    public bool CanRead { get; private init; }

    /// <summary>Gets whether the caller may write anything at all.</summary>
    public bool CanWrite { get; private init; }

    /// <summary>Gets whether the caller may change the cluster's control files and revoke any lease.</summary>
    public bool IsOperator { get; private init; }

    /// <summary>Gets the patterns that the access token may read.</summary>
    public Glob[] Readable { get; private init; } = [];

    /// <summary>Gets the patterns that the access token may write.</summary>
    public Glob[] Writable { get; private init; } = [];

    /// <summary>Creates the principal of a caller without an access token.</summary>
    public static Principal OfSecret(SecretRights rights) =>
        new() { CanRead = rights.CanRead, CanWrite = rights.CanWrite, IsOperator = rights.CanWrite };

    /// <summary>Creates the principal of an access token. An invalid pattern allows nothing.</summary>
    public static Principal OfToken(string name, AccessEntry entry)
    {
        var writable = Parse(entry.Operates ? [.. entry.Writes, ControlPattern] : entry.Writes);
        Glob[] readable = [.. Parse(entry.Reads), .. writable];
        return new()
        {
            Token = name,
            CanRead = readable.Length > 0,
            CanWrite = writable.Length > 0,
            IsOperator = entry.Operates,
            Readable = readable,
            Writable = writable,
        };
    }

    /// <summary>Looks up an access token. Returns null if the given state has no entry with that name and key.</summary>
    /// <param name="view">The state to search.</param>
    /// <param name="name">The token's name.</param>
    /// <param name="key">The hash of the public key that the caller proved.</param>
    public static StoredToken? FindToken(StoreView view, string name, string key)
    {
        foreach (var path in AccessEntry.PathsOf(name))
        {
            if (view.GetEntry(path) is { } file && AccessEntry.Parse(file.Text) is { } entry && entry.Key == key)
            {
                return new(OfToken(name, entry), path, file.Revision);
            }
        }

        return null;
    }

    private static Glob[] Parse(IReadOnlyList<string> patterns) =>
        [.. patterns.SelectMany(WithDirectory).Select(text => Glob.TryParse(text, out var glob) ? glob : null).OfType<Glob>()];

    /// <summary>A permission for everything below a directory includes the directory itself.</summary>
    private static string[] WithDirectory(string pattern) =>
        pattern.EndsWith("/**", StringComparison.Ordinal) ? [pattern, pattern[..^3]] : [pattern];
}

/// <summary>An access token's permissions, with the path and revision of the entry that grants them.</summary>
internal sealed record StoredToken(Principal Principal, string Path, Revision Revision);
