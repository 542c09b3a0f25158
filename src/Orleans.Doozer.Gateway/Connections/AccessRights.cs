using Orleans.Doozer.Gateway.Protocol;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Runtime.Access;
using Orleans.Doozer.Security;

namespace Orleans.Doozer.Gateway.Connections;

/// <summary>
/// What a connection may do. By secrets, rights are only ever added: it begins as if the client had sent the empty one, and a secret that is not set is
/// the empty one. So with no secrets everything is allowed, and with a read-write secret only, reading is. An access token allows what its entry says.
/// </summary>
/// <remarks>Used by the connection's reading loop alone: rights are judged in the order in which requests arrive.</remarks>
internal sealed class AccessRights
{
    /// <summary>Sixteen digits.</summary>
    private const string AppendedNames = "????????????????";

    private readonly StoreSecrets _secrets;
    private TokenRights? _token;

    public AccessRights(string? readWriteSecret, string? readOnlySecret)
    {
        _secrets = new(readWriteSecret, readOnlySecret);
        TryGrant([]);
        Failures = 0;
    }

    /// <summary>Whether GET, WAIT and the other reads are allowed, of something at least.</summary>
    public bool CanRead { get; private set; }

    /// <summary>Whether SET, DEL and NOP are allowed, of something at least.</summary>
    public bool CanWrite { get; private set; }

    /// <summary>The access token that limits the client; null for none.</summary>
    public string? Token => _token?.Name;

    /// <summary>Whether an access token allows to change the cluster itself. Who has no token needs no such right.</summary>
    public bool Operates => _token is null || _token.Operates;

    /// <summary>How many wrong secrets came.</summary>
    public int Failures { get; private set; }

    /// <summary>Adds the rights of a secret; false when it is none of the two. It adds nothing to a token, whose holder belongs to nobody else.</summary>
    public bool TryGrant(ReadOnlySpan<byte> secret)
    {
        var rights = _token is null ? _secrets.Match(secret) : default;
        CanWrite |= rights.CanWrite;
        CanRead |= rights.CanRead;
        Failures += rights.CanRead ? 0 : 1;
        return rights.CanRead;
    }

    /// <summary>From here on only what an access token allows.</summary>
    public void LimitTo(string token, AccessEntry entry)
    {
        _token = new(token, entry);
        (CanRead, CanWrite) = (_token.Readable.Length > 0, _token.Writable.Length > 0);
    }

    /// <summary>Why nothing at all may be read; null when something may be.</summary>
    /// <param name="path">What it was about, if that is known.</param>
    public Response? RefuseAnyRead(string? path) => CanRead ? null : Deny("read", path);

    /// <summary>Why nothing at all may be written; null when something may be.</summary>
    /// <param name="path">What it was about, if that is known.</param>
    public Response? RefuseAnyWrite(string? path = null) => CanWrite ? null : Deny("write", path);

    /// <summary>Why a file must not be read; null when it may be. A token's holder may see what it allows.</summary>
    public Response? RefuseRead(string path) => _token is null || _token.Readable.Any(glob => glob.IsMatch(path)) || IsLeaseOfWriter(path)
        || AccessEntry.PathsOf(_token.Name).Contains(path, StringComparer.Ordinal) ? null : _token.Refuse("read", path);

    /// <summary>Why not all files of a pattern may be read; null when they may be.</summary>
    public Response? RefuseRead(Glob files) => _token is null || files.IsCoveredBy(_token.Readable) ? null : _token.Refuse("read all of", files.Pattern);

    /// <summary>Returns why a directory must not be listed, or null if it may be. A path that does not form a valid pattern cannot
    /// be compared with a token's patterns, so it is denied.</summary>
    public Response? RefuseList(string directory) => _token is null ? null
        : Glob.TryParse(DoozerPath.Combine(directory, "*"), out var names) ? RefuseRead(names)
        : _token.Refuse("read", "an invalid path");

    /// <summary>Why a file must not be written; null when it may be.</summary>
    public Response? RefuseWrite(string path) => _token is null || IsLeaseOfWriter(path)
        || ((_token.Operates || !ControlFiles.Contains(path)) && _token.Writable.Any(glob => glob.IsMatch(path)))
            ? null : _token.Refuse("write", path);

    /// <summary>Why no file must be appended to a directory; null when one may be. The store names it, so all names that it gives must be allowed.</summary>
    public Response? RefuseAppend(string directory) => _token is null
        || ((_token.Operates || !ControlFiles.Contains(DoozerWrite.AppendedPath(directory, default)))
            && Glob.TryParse(DoozerPath.Combine(directory, AppendedNames), out var names) && names.IsCoveredBy(_token.Writable))
            ? null : _token.Refuse("write", DoozerPath.Combine(directory, "*"));

    private Response Deny(string what, string? path) => _token?.Refuse(what, path ?? "anything") ?? Refusals.AccessDenied();

    /// <summary>A lease belongs to whoever knows its random name: it has no place among a token's patterns.</summary>
    private bool IsLeaseOfWriter(string path) => CanWrite && LeaseId.TryParsePath(path, out _);

    /// <summary>What the entry of a token allows. A pattern that is none allows nothing.</summary>
    private sealed class TokenRights(string name, AccessEntry entry)
    {
        private const string ControlPattern = "/ctl/**";

        public string Name { get; } = name;

        public bool Operates { get; } = entry.Operates;

        public Glob[] Writable { get; } = Parse(entry.Operates ? [.. entry.Writes, ControlPattern] : entry.Writes);

        public Glob[] Readable { get; } = Parse([.. entry.Reads, .. entry.Writes, .. entry.Operates ? [ControlPattern] : Array.Empty<string>()]);

        public Response Refuse(string what, string path) => Refusals.AccessDenied($"the access token '{Name}' lacks permission to {what} {path}");

        private static Glob[] Parse(IReadOnlyList<string> patterns) =>
            [.. patterns.SelectMany(WithItsDirectory).Select(pattern => Glob.TryParse(pattern, out var glob) ? glob : null).OfType<Glob>()];

        /// <summary>Who may see all that is below a directory may also ask what the directory is.</summary>
        private static string[] WithItsDirectory(string pattern) => pattern.EndsWith("/**", StringComparison.Ordinal) ? [pattern, pattern[..^3]] : [pattern];
    }
}
