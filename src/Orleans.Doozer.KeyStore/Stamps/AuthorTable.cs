using System.Collections.Immutable;
using System.Runtime.InteropServices;

namespace Orleans.Doozer.KeyStore;

/// <summary>
/// Assigns numeric ids to author names, so that a change stores two bytes instead of a string. Beyond <see cref="MaxAuthors"/> names,
/// a new name reuses the id of an author without files, or else the oldest id. A program that uses a new name on every run
/// therefore evicts no name that is in use.
/// </summary>
/// <remarks>The table is replicated state: the same log produces the same ids. One thread modifies it, and any thread may read
/// it.</remarks>
internal sealed class AuthorTable
{
    /// <summary>How many names are kept.</summary>
    public const int MaxAuthors = 10_000;

    private readonly Dictionary<string, int> _numbers = new(StringComparer.Ordinal);       // only ever looked up by key
    private readonly List<int> _files = [int.MaxValue];     // file counts by id; 0 means no author
    private readonly List<Revision> _since = [default];     // copied from _names, because every write needs it
    private readonly List<Usage> _bytes = [new()];    // the size of the files, by id
    private ImmutableDictionary<string, Usage> _bytesByName = ImmutableDictionary<string, Usage>.Empty;
    private AuthorNames _names;

    /// <summary>Creates a table from names whose files have not been counted yet.</summary>
    public AuthorTable(AuthorNames names)
    {
        _names = names;
        foreach (var author in names.List)
        {
            _files.Add(0);
            _since.Add(author.Since);
            _bytes.Add(new());
            _numbers[author.Name] = _files.Count - 1;
            PublishBytes(author.Name, _bytes[^1]);
        }
    }

    /// <summary>Copies another table.</summary>
    public AuthorTable(AuthorTable other)
        : this(other.Names)
    {
        other._files.CopyTo(CollectionsMarshal.AsSpan(_files));
        for (var number = 1; number < _bytes.Count; number++)
        {
            _bytes[number].Bytes = other._bytes[number].Bytes;
            _bytes[number].StreamBytes = other._bytes[number].StreamBytes;
            _bytes[number].DelayedBytes = other._bytes[number].DelayedBytes;
        }
    }

    public AuthorNames Names => Volatile.Read(ref _names);

    /// <summary>Returns the size of the files that an access token wrote last, given its author name.</summary>
    public long BytesOf(string name) => FindUsage(name)?.Bytes ?? 0;

    /// <summary>Returns the part of <see cref="BytesOf"/> for the files of streams.</summary>
    public long StreamBytesOf(string name) => FindUsage(name)?.StreamBytes ?? 0;

    /// <summary>Returns the part of <see cref="StreamBytesOf"/> for delayed batches.</summary>
    public long DelayedBytesOf(string name) => FindUsage(name)?.DelayedBytes ?? 0;

    /// <summary>
    /// Returns the id of a name, or 0 for null. A newly assigned id applies from revision <paramref name="next"/> on.
    /// </summary>
    public int GetOrAssignId(string? name, Revision next)
    {
        if (name is null)
        {
            return 0;
        }

        if (_numbers.TryGetValue(name, out var number))
        {
            return number;
        }

        number = _names.List.Count < MaxAuthors ? _files.Count : FindFree();
        if (number == _files.Count)
        {
            _files.Add(0);
            _since.Add(next);
            _bytes.Add(new());
        }
        else
        {
            var evicted = _names.List[number - 1].Name;
            _numbers.Remove(evicted);
            Volatile.Write(ref _bytesByName, _bytesByName.Remove(evicted));
            (_files[number], _since[number], _bytes[number]) = (0, next, new());
        }

        _numbers.Add(name, number);
        PublishBytes(name, _bytes[number]);
        Volatile.Write(ref _names, _names.With(number, new(name, next)));
        return number;
    }

    /// <summary>
    /// Returns the id of a name stored with a backup's file, or 0 if the table is full. No id is reused, because more files of
    /// its owner may follow.
    /// </summary>
    public int AddFromBackup(string name)
    {
        ChunkReader.Require(AuthorName.IsValidInLog(name), "an author name contains invalid characters");
        return _numbers.ContainsKey(name) || _files.Count <= MaxAuthors ? GetOrAssignId(name, default) : 0;
    }

    /// <summary>Updates the counts and sizes when one file replaces another. Either may be missing.</summary>
    public void Replace(string path, StoredFile before, StoredFile after)
    {
        Count(path, before, -1);
        Count(path, after, 1);
    }

    private Usage? FindUsage(string name) => Volatile.Read(ref _bytesByName).GetValueOrDefault(name);

    private void PublishBytes(string name, Usage bytes)
    {
        if (AuthorName.IsOfToken(name))
        {
            Volatile.Write(ref _bytesByName, _bytesByName.SetItem(name, bytes));
        }
    }

    private void Count(string path, StoredFile file, int change)
    {
        var number = file.Stamp.Author;
        if (number == 0 || _since[number] > file.Revision)
        {
            return;
        }

        var bytes = change * TokenLimits.SizeOf(path, file.Length);
        _files[number] += change;
        _bytes[number].Bytes += bytes;
        if (DoozerPath.IsAtOrBelow(path, OrleansFiles.Streams))
        {
            _bytes[number].StreamBytes += bytes;
        }

        if (DelayedBatches.TakesRoom(path))
        {
            _bytes[number].DelayedBytes += bytes;
        }
    }

    private int FindFree()
    {
        var files = CollectionsMarshal.AsSpan(_files);
        var after = _names.Last + 1;
        var later = files[after..].IndexOf(0);
        if (later >= 0)
        {
            return after + later;
        }

        var earlier = files[..after].IndexOf(0);
        return earlier >= 0 ? earlier : (_names.Last % MaxAuthors) + 1;
    }

    private sealed class Usage
    {
        public long Bytes { get => Volatile.Read(ref field); set; }

        public long StreamBytes { get => Volatile.Read(ref field); set; }

        public long DelayedBytes { get => Volatile.Read(ref field); set; }
    }
}
