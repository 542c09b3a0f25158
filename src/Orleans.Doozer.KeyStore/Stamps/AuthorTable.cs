using System.Runtime.InteropServices;

namespace Orleans.Doozer.KeyStore;

/// <summary>
/// Gives names numbers, so that a change holds two bytes and no text. There are never more than <see cref="Most"/>: then a new name takes the number of one whose files are all
/// gone, or else of the one that has had its number longest. So a program that calls itself differently each time harms no name that is in use.
/// </summary>
/// <remarks>Part of the replicated state: the same log gives the same numbers. One thread changes it; any may ask.</remarks>
internal sealed class AuthorTable
{
    /// <summary>How many names are kept.</summary>
    public const int Most = 10_000;

    private readonly Dictionary<string, int> _numbers = new(StringComparer.Ordinal);       // only ever looked up by key
    private readonly List<int> _files = [int.MaxValue];     // by number; 0 is nobody
    private readonly List<Revision> _since = [default];     // as in the names, for each write asks
    private AuthorNames _names;

    /// <summary>Begins with names that nobody has counted the files of yet.</summary>
    public AuthorTable(AuthorNames names)
    {
        _names = names;
        foreach (var author in names.List)
        {
            _files.Add(0);
            _since.Add(author.Since);
            _numbers[author.Name] = _files.Count - 1;
        }
    }

    /// <summary>Goes on from another one.</summary>
    public AuthorTable(AuthorTable other)
        : this(other.Names) =>
        other._files.CopyTo(CollectionsMarshal.AsSpan(_files));

    public AuthorNames Names => Volatile.Read(ref _names);

    /// <summary>The number of a name; 0 for none.</summary>
    /// <param name="name">The name.</param>
    /// <param name="next">No change before this revision is its own, if it is new.</param>
    public int NumberOf(string? name, Revision next)
    {
        if (name is null)
        {
            return 0;
        }

        if (_numbers.TryGetValue(name, out var number))
        {
            return number;
        }

        number = _names.List.Count < Most ? _files.Count : FindFree();
        if (number == _files.Count)
        {
            _files.Add(0);
            _since.Add(next);
        }
        else
        {
            _numbers.Remove(_names.List[number - 1].Name);
            (_files[number], _since[number]) = (0, next);
        }

        _numbers.Add(name, number);
        Volatile.Write(ref _names, _names.With(number, new(name, next)));
        return number;
    }

    /// <summary>The number of a name that comes with its file; 0 when there is no room: whose number it took could still come.</summary>
    public int AddFromBackup(string name)
    {
        ChunkReader.Require(AuthorName.IsReadable(name), "an author name contains invalid characters");
        return _numbers.ContainsKey(name) || _files.Count <= Most ? NumberOf(name, default) : 0;
    }

    /// <summary>A file takes the place of another; either may be none.</summary>
    public void Replace(StoredFile before, StoredFile after)
    {
        Count(before, -1);
        Count(after, 1);
    }

    private void Count(StoredFile file, int change)
    {
        if (file.Stamp.Author is > 0 and var number && _since[number] <= file.Revision)
        {
            _files[number] += change;
        }
    }

    private int FindFree()
    {
        var files = CollectionsMarshal.AsSpan(_files);
        var after = _names.Last + 1;
        return files[after..].IndexOf(0) is >= 0 and var later ? after + later
            : files[..after].IndexOf(0) is >= 0 and var earlier ? earlier
            : (_names.Last % Most) + 1;
    }
}
