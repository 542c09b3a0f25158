using Orleans.Doozer.KeyStore;

namespace Orleans.Doozer.Runtime.Access;

/// <summary>
/// Shows an access token the directories that lead to its files, as if the store had no other files. One instance serves one
/// request, and examines a bounded number of names.
/// </summary>
internal sealed class PermittedTree(Principal principal, StoreView view)
{
    internal const int NamesMax = 20_000;
    private const int PageNames = 64;

    private int _examined;

    /// <summary>Determines whether a pattern can match a path below a directory.</summary>
    public static bool MayMatchBelow(Glob pattern, string directory)
    {
        var prefix = PrefixOf(directory);
        if (pattern.IsLiteral)
        {
            return pattern.Pattern.Length > prefix.Length && pattern.Pattern.StartsWith(prefix, StringComparison.Ordinal);
        }

        Span<ulong> current = stackalloc ulong[pattern.StateWords];
        Span<ulong> next = stackalloc ulong[pattern.StateWords];
        pattern.Begin(current);
        foreach (var character in prefix)
        {
            if (!char.IsAscii(character) || !pattern.Step(character, current, next))
            {
                return false;
            }

            next.CopyTo(current);
        }

        return true;
    }

    /// <summary>Returns a directory's metadata. A directory without a permitted name is missing, unless it is the root.</summary>
    /// <exception cref="DoozerException">Too many names had to be examined.</exception>
    public DoozerStat Stat(string directory)
    {
        var count = FindNames(directory).Distinct().Count();
        return new(count > 0 || directory == DoozerPath.Root ? Revision.Directory : Revision.Missing, count);
    }

    /// <summary>Returns the permitted names in byte order, or null if <see cref="Stat"/> finds no directory.</summary>
    /// <exception cref="DoozerException">Too many names had to be examined.</exception>
    public List<string>? List(string directory)
    {
        List<string> names = [.. FindNames(directory).Distinct().Order(StringComparer.Ordinal)];
        return names.Count > 0 || directory == DoozerPath.Root ? names : null;
    }

    private static string PrefixOf(string directory) => directory == DoozerPath.Root ? directory : directory + "/";

    private IEnumerable<string> FindNames(string directory) =>
        principal.Readable.SelectMany(pattern => FindNames(pattern, directory));

    /// <summary>Enumerates the names that match a pattern, or that have a match below them.</summary>
    private IEnumerable<string> FindNames(Glob pattern, string directory) => !MayMatchBelow(pattern, directory)
        ? []
        : FindCandidates(pattern, directory).Where(name => Leads(pattern, DoozerPath.Combine(directory, name)));

    private bool Leads(Glob pattern, string path)
    {
        if (++_examined > NamesMax)
        {
            throw new DoozerException(
                DoozerErrorCode.LimitExceeded,
                $"cannot list the files of the access token '{principal.Token}', because the search exceeds {NamesMax} names; "
                    + "list a directory that the token may read completely");
        }

        return pattern.IsMatch(path) || FindNames(pattern, path).Any();
    }

    /// <summary>Enumerates the existing names that fit the pattern's text before its first wildcard.</summary>
    private IEnumerable<string> FindCandidates(Glob pattern, string directory)
    {
        var literal = pattern.IsLiteral ? pattern.Pattern + "/" : pattern.Pattern[..pattern.Pattern.AsSpan().IndexOfAny('*', '?')];
        var parts = literal[Math.Min(PrefixOf(directory).Length, literal.Length)..].Split('/', 2);
        var start = parts[0];
        if (start.Length > 0 && view.Stat(DoozerPath.Combine(directory, start)).Revision != Revision.Missing)
        {
            yield return start;
        }

        var after = start.Length > 0 ? start : null;
        for (var hasMore = parts.Length == 1; hasMore;)
        {
            var page = view.List(directory, after, PageNames);
            hasMore = page.More;
            foreach (var name in page.Names)
            {
                if (!name.StartsWith(start, StringComparison.Ordinal))
                {
                    yield break;
                }

                yield return name;
                after = name;
            }
        }
    }
}
