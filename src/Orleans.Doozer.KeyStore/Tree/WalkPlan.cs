using System.Text;

namespace Orleans.Doozer.KeyStore;

/// <summary>
/// The constraints that a glob places on the names at each depth. A walk enters only directories that can hold a match, and
/// scans only the names with the right prefix. The plan may admit too many files but never too few; the glob itself is then
/// matched against each file.
/// </summary>
internal sealed class WalkPlan
{
    private const int StepNames = 32;
    private readonly Glob _glob;
    private readonly List<Component> _components = [];
    private readonly bool _all;     // every path matches
    private readonly bool _open;    // a "**" was met: below the last component anything may follow

    public WalkPlan(Glob glob)
    {
        _glob = glob;
        _all = glob.Pattern == Glob.Everything.Pattern;
        foreach (var text in glob.Pattern[1..].Split('/'))
        {
            var wildcard = text.AsSpan().IndexOfAny('*', '?');
            _open = text.Contains("**", StringComparison.Ordinal);
            var matcher = wildcard < 0 || _open ? null : Glob.Parse("/" + text);
            _components.Add(new(wildcard < 0 ? text : text[..wildcard], wildcard < 0, matcher));
            if (_open)
            {
                break;
            }
        }
    }

    /// <summary>Returns the files below a root that match, in walking order, strictly after a path.</summary>
    /// <param name="root">The directory.</param>
    /// <param name="after">The path, or null for all files.</param>
    /// <param name="rootPath">The path of the directory. Only a plan for all files may start below the store's root.</param>
    public IEnumerable<(string Path, StoredFile File)> Walk(NameMap? root, string? after, string rootPath = DoozerPath.Root) =>
        WalkSteps(root, after, rootPath).Where(found => found.File.Exists);

    /// <summary>Walks like <see cref="Walk"/>, but periodically yields a missing file, so that the caller can pause.</summary>
    public IEnumerable<(string Path, StoredFile File)> WalkSteps(NameMap? root, string? after, string rootPath = DoozerPath.Root)
    {
        var passed = 0;
        var bound = after is null or "" or "/" ? [] : after[1..].Split('/');

        // The tree stores only names, so the current path is assembled here.
        var buffer = new char[DoozerPath.DefaultMaxLength];
        rootPath.CopyTo(buffer);
        var levels = new Stack<Level>();
        levels.Push(Enter(root, rootPath.AsSpan().TrimEnd('/').Length, 0, bound));
        while (levels.TryPeek(out var level))
        {
            if (++passed % StepNames == 0)
            {
                yield return default;
            }

            var depth = levels.Count - 1;
            if (!level.Names.TryNext(out var ascii, out var entry))
            {
                levels.Pop();
                continue;
            }

            var path = AppendName(buffer, level.PathLength, ascii);
            var name = path[^ascii.Length..];
            if (IsPast(depth, name))
            {
                levels.Pop();
                continue;
            }

            var onBound = level.OnBound && depth < bound.Length && name.SequenceEqual(bound[depth]);
            if (entry.Directory is { } directory)
            {
                if (CanEnter(depth, name))
                {
                    levels.Push(Enter(directory, path.Length, depth + 1, onBound ? bound : null));
                }
            }
            else if (!onBound && (_all || _glob.IsMatch(path)))
            {
                yield return (path.ToString(), entry.File);
            }
        }
    }

    private static ReadOnlySpan<char> AppendName(char[] buffer, int pathLength, ReadOnlySpan<byte> name)
    {
        buffer[pathLength] = '/';
        var nameLength = Encoding.ASCII.GetChars(name, buffer.AsSpan(pathLength + 1));
        return buffer.AsSpan(0, pathLength + 1 + nameLength);
    }

    private Level Enter(NameMap? directory, int pathLength, int depth, string[]? bound)
    {
        var from = depth < _components.Count ? _components[depth].Prefix : "";
        if (bound is not null && depth < bound.Length && string.CompareOrdinal(bound[depth], from) > 0)
        {
            from = bound[depth];
        }

        return new(new(directory, from), pathLength, bound is not null);
    }

    private bool IsPast(int depth, ReadOnlySpan<char> name)
    {
        if (depth >= _components.Count)
        {
            return false;
        }

        var component = _components[depth];
        return component.IsLiteral
            ? !name.SequenceEqual(component.Prefix)
            : !name.StartsWith(component.Prefix);
    }

    private bool CanEnter(int depth, ReadOnlySpan<char> name)
    {
        if (depth >= _components.Count - 1)
        {
            return _open;
        }

        return _components[depth].Matcher is not { } matcher || matcher.IsMatch($"/{name}");
    }

    private readonly record struct Component(string Prefix, bool IsLiteral, Glob? Matcher);

    private readonly record struct Level(NameCursor Names, int PathLength, bool OnBound);
}
