namespace Orleans.Doozer;

/// <summary>
/// Recognizes the files of the Orleans providers: <c>/grain/SERVICE/STORAGE/GRAIN/STATE</c>,
/// <c>/reminder/SERVICE/HASH-GRAIN/NAME</c> and <c>/orleans/CLUSTER</c>. A grain's name is its escaped ID, <c>TYPE%2FKEY</c>.
/// </summary>
internal static class OrleansFiles
{
    public const string States = "/grain";
    public const string Reminders = "/reminder";
    public const string Membership = "/orleans";

    private const string KeySeparator = "%2F";
    private const string AnyHash = "????????-";

    /// <summary>Gets the value that marks cleared state. No serializer produces it.</summary>
    public static ReadOnlySpan<byte> Tombstone => "(cleared)"u8;

    /// <summary>Determines whether a write marks a grain's state as cleared.</summary>
    public static bool IsTombstone(DoozerWrite write) =>
        !write.Lease.IsNone && write.Value.Span.SequenceEqual(Tombstone) && DoozerPath.IsAtOrBelow(write.Path, States);

    /// <summary>Determines whether Orleans keeps using a file without rewriting it, so that its age means nothing.</summary>
    public static bool IsLongLived(string path)
    {
        if (DoozerPath.IsAtOrBelow(path, Reminders) || DoozerPath.IsAtOrBelow(path, Membership))
        {
            return true;
        }

        // Orleans prefers a storage that is named after the stream provider, so the grain type counts too.
        return DoozerPath.IsAtOrBelow(path, States)
            && path.Split('/') is [_, _, _, var storage, var grain, ..]
            && (storage == "PubSubStore" || grain.StartsWith("pubsubrendezvous" + KeySeparator, StringComparison.Ordinal));
    }

    /// <summary>
    /// Returns the glob of all states or reminders of a file's grain type, in the same service and storage. Returns null for
    /// another kind of file, and for a grain whose ID was shortened before the end of its type.
    /// </summary>
    public static string? FindTypeGlob(string path)
    {
        var isReminder = DoozerPath.IsAtOrBelow(path, Reminders) && path.AsSpan().Count('/') == 4;
        var isState = DoozerPath.IsAtOrBelow(path, States) && path.AsSpan().Count('/') == 5;
        if (!isReminder && !isState)
        {
            return null;
        }

        var grain = path.AsSpan(0, path.LastIndexOf('/'));
        var parent = grain[..(grain.LastIndexOf('/') + 1)];
        var name = grain[parent.Length..];
        var hash = isReminder ? AnyHash : "";
        var end = name.IndexOf(KeySeparator);
        if (end <= hash.Length || (isReminder && name[hash.Length - 1] != '-'))
        {
            return null;
        }

        return string.Concat(parent, hash, name[hash.Length..end], KeySeparator + "*/*");
    }

    /// <summary>Returns the grain type of a glob from <see cref="FindTypeGlob"/>.</summary>
    public static string TypeOf(string glob)
    {
        var name = glob.Split('/')[^2].Replace(AnyHash, "", StringComparison.Ordinal);
        return DoozerPath.Unescape(name[..name.IndexOf(KeySeparator, StringComparison.Ordinal)]);
    }
}
