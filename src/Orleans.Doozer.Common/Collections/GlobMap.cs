using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Orleans.Doozer;

/// <summary>
/// Maps globs to values, for lookup by path. Each glob is indexed by its literal directory, so the cost of a lookup depends on
/// the path's depth and the wildcard patterns along it, not on the number of literal patterns. Not thread-safe.
/// </summary>
/// <typeparam name="T">The type of the values. A value occurs at most once for each glob.</typeparam>
internal sealed class GlobMap<T>
    where T : notnull
{
    private readonly Dictionary<string, OneOrMany<T>> _files = new(StringComparer.Ordinal);
    private readonly Dictionary<string, Dictionary<string, Pattern>> _directories = new(StringComparer.Ordinal);
    private readonly List<Pattern> _matches = [];

    /// <summary>Gets all values, once for each glob that they were added for.</summary>
    public IReadOnlyList<T> Values
    {
        get
        {
            var all = new List<T>();
            foreach (var values in _files.Values)
            {
                values.AddTo(all);
            }

            foreach (var pattern in _directories.Values.SelectMany(patterns => patterns.Values))
            {
                pattern.Values.AddTo(all);
            }

            return all;
        }
    }

    /// <summary>Adds a value for a glob, or returns false if it is already present.</summary>
    public bool Add(Glob glob, T value)
    {
        ArgumentNullException.ThrowIfNull(glob);
        if (glob.IsLiteral)
        {
            return CollectionsMarshal.GetValueRefOrAddDefault(_files, glob.Pattern, out _).Add(value);
        }

        var patterns = CollectionsMarshal.GetValueRefOrAddDefault(_directories, glob.LiteralDirectory, out _)
            ??= new(StringComparer.Ordinal);
        return (CollectionsMarshal.GetValueRefOrAddDefault(patterns, glob.Pattern, out _) ??= new(glob)).Values.Add(value);
    }

    /// <summary>Removes a value from a glob, or returns false if it is not present.</summary>
    public bool Remove(Glob glob, T value)
    {
        ArgumentNullException.ThrowIfNull(glob);
        if (glob.IsLiteral)
        {
            return RemoveFile(glob.Pattern, value);
        }

        var directory = glob.LiteralDirectory;
        if (!_directories.TryGetValue(directory, out var patterns)
            || !patterns.TryGetValue(glob.Pattern, out var pattern)
            || !pattern.Values.Remove(value))
        {
            return false;
        }

        if (pattern.Values.IsEmpty && patterns.Remove(glob.Pattern) && patterns.Count == 0)
        {
            _directories.Remove(directory);
        }

        return true;
    }

    /// <summary>Adds the values of all matching globs to <paramref name="found"/>, once for each glob.</summary>
    public void Find(string path, ICollection<T> found)
    {
        ArgumentNullException.ThrowIfNull(path);
        ArgumentNullException.ThrowIfNull(found);
        if (_files.TryGetValue(path, out var literal))
        {
            literal.AddTo(found);
        }

        foreach (var pattern in Matches(path))
        {
            pattern.Values.AddTo(found);
        }
    }

    /// <summary>Determines whether a glob that matches the path has the value.</summary>
    public bool Contains(string path, T value)
    {
        ArgumentNullException.ThrowIfNull(path);
        if (_files.TryGetValue(path, out var literal) && literal.Contains(value))
        {
            return true;
        }

        foreach (var pattern in Matches(path))
        {
            if (pattern.Values.Contains(value))
            {
                return true;
            }
        }

        return false;
    }

    private bool RemoveFile(string path, T value)
    {
        ref var values = ref CollectionsMarshal.GetValueRefOrNullRef(_files, path);
        if (Unsafe.IsNullRef(ref values) || !values.Remove(value))
        {
            return false;
        }

        if (values.IsEmpty)
        {
            _files.Remove(path);
        }

        return true;
    }

    /// <summary>Returns the wildcard patterns that match a path. The next call overwrites the returned list.</summary>
    private List<Pattern> Matches(string path)
    {
        _matches.Clear();

        // The path itself is looked up too, because a no-op's path is the root, where the broadest globs are indexed.
        for (var directory = path; _directories.Count > 0; directory = DoozerPath.Parent(directory))
        {
            if (_directories.TryGetValue(directory, out var patterns))
            {
                foreach (var pattern in patterns.Values)
                {
                    if (pattern.Glob.IsMatch(path))
                    {
                        _matches.Add(pattern);
                    }
                }
            }

            if (directory.Length == 1)
            {
                break;
            }
        }

        return _matches;
    }

    private sealed class Pattern(Glob glob)
    {
        private OneOrMany<T> _values;

        public Glob Glob => glob;

        public ref OneOrMany<T> Values => ref _values;
    }
}
