using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.KeyStore;

/// <summary>Builds a tree from files in walking order, in linear time: each directory is made once, when the walk leaves
/// it.</summary>
/// <param name="authors">The table that counts the files' authors.</param>
/// <param name="packs">Whether small files are packed, as the <see cref="Defragmenter"/> would.</param>
internal sealed class TreeBuilder(AuthorTable authors, bool packs = false)
{
    private readonly List<Level> _open = [new(Path: "", packs)];
    private string _last = "";
    private long _memoryBytes;
    private ulong _checksum;

    /// <summary>Files so far.</summary>
    public long FileCount { get; private set; }

    /// <summary>Bytes of their paths and values.</summary>
    public long SizeBytes { get; private set; }

    /// <summary>Adds the next file.</summary>
    /// <exception cref="InvariantViolationException">It does not come after the last one, or lies below a file.</exception>
    public void Add(string path, StoredFile file)
    {
        var shared = 0;
        while (shared + 1 < _open.Count && _open[shared + 1].IsAbove(path))
        {
            shared++;
        }

        Close(shared + 1);
        for (var slash = path.IndexOf('/', _open[^1].NameStart); slash > 0; slash = path.IndexOf('/', slash + 1))
        {
            RequireOrder(path[..slash], path);
            _memoryBytes += MemoryCost.OfDirectory(slash - _open[^1].NameStart);
            _open.Add(new(path[..slash], packs));
        }

        RequireOrder(path, path);
        _open[^1].Entries.Add(path, file.Item);
        _last = path;
        authors.Replace(path, default, file);
        FileCount++;
        SizeBytes += path.Length + file.Length;
        _memoryBytes += MemoryCost.OfFile(path, file);
        _checksum += StateChecksum.OfFile(path, file);
    }

    /// <summary>The store with all files that were added.</summary>
    public StoreView Build(Revision revision, Slot position)
    {
        Close(1);
        return new(_open[0].Entries.Build(), revision, position, FileCount, SizeBytes, authors)
        {
            MemoryBytes = _memoryBytes,
            FileChecksum = _checksum,
        };
    }

    private void Close(int depth)
    {
        while (_open.Count > depth)
        {
            var level = _open[^1];
            _open.RemoveAt(_open.Count - 1);
            _open[^1].Entries.Add(level.Path, level.Entries.Build()!);
        }
    }

    private void RequireOrder(string key, string path)
    {
        // In one directory the keys differ in their names only.
        if (string.CompareOrdinal(_open[^1].Entries.LastKey, key) >= 0)
        {
            throw new InvariantViolationException($"the files are not in walking order: '{path}' comes after '{_last}'");
        }
    }

    private sealed record Level(string Path, bool Packs)
    {
        public int NameStart => Path.Length + 1;

        public NameMapBuilder Entries { get; } = new(Path.Length + 1, Packs);

        public bool IsAbove(string path) =>
            path.Length > Path.Length && path[Path.Length] == '/' && path.StartsWith(Path, StringComparison.Ordinal);
    }
}
