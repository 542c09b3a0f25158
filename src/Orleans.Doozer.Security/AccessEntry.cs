namespace Orleans.Doozer.Security;

/// <summary>The stored record of an access token: its key hash and permissions, as text in the file
/// <see cref="PathOf"/>.</summary>
/// <param name="Key">The hash of the token's public key.</param>
/// <param name="Reads">The glob patterns that the token may read.</param>
/// <param name="Writes">The glob patterns that the token may read and write.</param>
/// <param name="Operates">Whether the token may also administer the cluster, below <c>/ctl</c>.</param>
internal sealed record AccessEntry(string Key, IReadOnlyList<string> Reads, IReadOnlyList<string> Writes, bool Operates)
{
    /// <summary>The directory that holds the entries.</summary>
    public const string Directory = "/ctl/access";

    private const string KeyWord = "key ";
    private const string ReadWord = "read ";
    private const string WriteWord = "write ";
    private const string OperateWord = "operate";

    /// <summary>Gets the path of a token's entry.</summary>
    public static string PathOf(string name) => $"{Directory}/{name}";

    /// <summary>Gets the path of a renewed token's entry, used while the previous token is still valid. No token name has this
    /// suffix.</summary>
    public static string RenewedPathOf(string name) => $"{Directory}/{name}~new";

    /// <summary>Gets every path at which a token with this name may be stored.</summary>
    public static IReadOnlyList<string> PathsOf(string name) => [PathOf(name), RenewedPathOf(name)];

    /// <summary>Parses an entry. Returns null if a line is not recognized, because that line might restrict a
    /// permission.</summary>
    public static AccessEntry? Parse(string text)
    {
        ArgumentNullException.ThrowIfNull(text);
        string? key = null;
        List<string> reads = [];
        List<string> writes = [];
        var operates = false;
        foreach (var line in text.Split('\n', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries))
        {
            if (line.StartsWith(KeyWord, StringComparison.Ordinal) && key is null)
            {
                key = line[KeyWord.Length..];
            }
            else if (line.StartsWith(ReadWord, StringComparison.Ordinal))
            {
                reads.Add(line[ReadWord.Length..]);
            }
            else if (line.StartsWith(WriteWord, StringComparison.Ordinal))
            {
                writes.Add(line[WriteWord.Length..]);
            }
            else if (line == OperateWord)
            {
                operates = true;
            }
            else
            {
                return null;
            }
        }

        return key is null ? null : new(key, reads, writes, operates);
    }

    /// <summary>Gets the permissions as one line for display.</summary>
    public string Rights => string.Join(", ", RightLines());

    /// <summary>Formats the entry as it is stored.</summary>
    public override string ToString() => string.Concat(RightLines().Prepend(KeyWord + Key).Select(static line => line + "\n"));

    private IEnumerable<string> RightLines() =>
        [
            .. Reads.Select(static glob => ReadWord + glob),
            .. Writes.Select(static glob => WriteWord + glob),
            .. Operates ? [OperateWord] : Array.Empty<string>(),
        ];
}
