namespace Orleans.Doozer.Runtime.Access;

/// <summary>Describes what an access token allows instead of a denied path, in the terms that its holder used.</summary>
internal static class AllowedNames
{
    private const int ShownMax = 6;

    // An election is a lock with a prefix, so its row comes first.
    private static readonly (string Prefix, string Noun)[] Kinds =
    [
        ($"{LockFile.Locks}/{LockQueueFiles.EscapedElectionPrefix}", "election"),
        ($"{LockFile.Leaders}/", "election"),
        ($"{LockFile.Locks}/", "lock"),
        ($"{LockFile.Semaphores}/", "semaphore"),
        ($"{JobFiles.Directory}/", "job"),
        ($"{ServiceFiles.Root}/", "service"),
    ];

    /// <summary>Returns a clause that starts with a semicolon, or nothing if the token allows nothing similar.</summary>
    /// <param name="allowed">The token's patterns for the denied action.</param>
    /// <param name="path">The denied path or pattern.</param>
    public static string Describe(Glob[] allowed, string path)
    {
        string[] patterns = [.. allowed.Select(static glob => glob.Pattern)];
        var (prefix, noun) = KindOf(path);
        if (noun is not null)
        {
            var names = patterns.Where(pattern => KindOf(pattern).Prefix == prefix).Select(pattern => NameOf(pattern, prefix));
            return Format($"the {noun} names ", names);
        }

        // A pattern that ends with "/**" implies one for the directory itself, which the operator did not write.
        var similar = patterns.Where(pattern => TopOf(pattern) == TopOf(path) && !patterns.Contains(pattern + "/**"));
        return Format("", similar);
    }

    private static (string Prefix, string? Noun) KindOf(string path) =>
        Array.Find(Kinds, kind => path.StartsWith(kind.Prefix, StringComparison.Ordinal));

    private static string NameOf(string pattern, string prefix) =>
        $"'{pattern[prefix.Length..].Split('/')[0].Replace("%2F", "/", StringComparison.Ordinal)}'";

    private static string? TopOf(string path) => path.Split('/', 3).ElementAtOrDefault(1);

    private static string Format(string subject, IEnumerable<string> items)
    {
        string[] shown = [.. items.Distinct().Take(ShownMax + 1)];
        var more = shown.Length > ShownMax ? " and more" : "";
        return shown.Length == 0 ? "" : $"; it allows {subject}{string.Join(", ", shown.Take(ShownMax))}{more}";
    }
}
