using System.ComponentModel;
using System.Text;
using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.KeyStore;

/// <summary>
/// The whole store at one revision. It never changes, so any thread may read it without a lock, and keeping an old one is keeping
/// a pointer: consecutive views share all but the changed path.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class StoreView
{
    internal StoreView(NameMap? root, Revision revision, Slot position, long fileCount, long sizeBytes, AuthorTable authors)
    {
        Root = root;
        Authors = authors;
        Revision = revision;
        Position = position;
        FileCount = fileCount;
        SizeBytes = sizeBytes;
    }

    /// <summary>The newest revision in it.</summary>
    public Revision Revision { get; }

    /// <summary>
    /// Gets the last slot after which the store had this state. For a revision in the middle of a slot, it is that slot.
    /// </summary>
    public Slot Position { get; }

    /// <summary>How many files there are.</summary>
    public long FileCount { get; }

    /// <summary>The bytes of all paths and values.</summary>
    public long SizeBytes { get; }

    /// <summary>Gets the estimated memory of all files and directories (<see cref="MemoryCost"/>).</summary>
    public long MemoryBytes { get; internal init; }

    /// <summary>Gets the size of the retained versions, which approximates their memory.</summary>
    public long VersionBytes => Versions.Table.Index.Bytes;

    internal static StoreView Empty => new(null, default, Slot.Zero, 0, 0, new(AuthorNames.Empty));

    /// <summary>Gets the store's current author table. A name evicted since is therefore missing from old views too.</summary>
    internal AuthorTable Authors { get; }

    internal NameMap? Root { get; }

    /// <summary>Gets the files' part of the <see cref="StateChecksum"/>.</summary>
    internal ulong FileChecksum { get; init; }

    /// <summary>Gets the retained changes of the versioned directories, as of <see cref="Revision"/>.</summary>
    internal VersionState Versions { get; init; }

    /// <summary>
    /// Reads a file. As in Doozer, the revision is <see cref="Revision.Directory"/> for a directory, and
    /// <see cref="Revision.Missing"/> for a missing file or an invalid path.
    /// </summary>
    public FileContent Get(string path)
    {
        var entry = Find(path);
        var file = PurgeRecord.Conceal(path, entry.File);
        return file.Exists ? new(file.Revision, file.Value) : new(RevisionOfOther(path, entry), default);
    }

    /// <summary>The file at a path; null when there is none.</summary>
    public DoozerEntry? GetEntry(string path) => Find(path).File.ToEntry(path, Authors.Names);

    /// <summary>
    /// Returns the usage of an access token, given its author name. It is that of the store's current state, even in an old view.
    /// </summary>
    public long BytesOf(string author) => Authors.BytesOf(author);

    /// <summary>Returns the part of <see cref="BytesOf"/> for the files of streams.</summary>
    public long StreamBytesOf(string author) => Authors.StreamBytesOf(author);

    /// <summary>Returns the part of <see cref="StreamBytesOf"/> for delayed batches.</summary>
    public long DelayedBytesOf(string author) => Authors.DelayedBytesOf(author);

    /// <summary>Returns a file's lease, or none if the file is missing or is not ephemeral.</summary>
    public LeaseId LeaseOf(string path) => Find(path).File.Lease;

    /// <summary>Returns the metadata at a path, including a file's length or a directory's number of entries.</summary>
    public DoozerStat Stat(string path)
    {
        var entry = Find(path);
        var file = PurgeRecord.Conceal(path, entry.File);
        if (!file.Exists)
        {
            return new(RevisionOfOther(path, entry), entry.Directory?.Count ?? 0);
        }

        return new(file.Revision, file.Length)
        {
            TimeMs = file.Stamp.TimeMs,
            Author = Authors.Names.Find(file.Stamp, file.Revision),
            Lease = file.Lease.Value,
        };
    }

    /// <summary>
    /// Gets the name at a zero-based offset in a directory, in byte order. Returns false if the offset is out of range or the
    /// directory does not exist.
    /// </summary>
    public bool TryGetName(string directory, int offset, out string name) =>
        NameMap.TryGetName(Find(directory).Directory, offset, out name);

    /// <summary>A page of the names in a directory, in byte order, strictly after <paramref name="after"/>.</summary>
    public DirectoryPage List(string directory, string? after, int limit)
    {
        if (Find(directory).Directory is not { } map)
        {
            return new(Get(directory).Revision, [], false);
        }

        var names = new List<string>();
        var cursor = new NameCursor(map, after);
        while (cursor.TryNext(out var name, out _))
        {
            if (after is not null && Ascii.Equals(name, after))
            {
                continue;
            }

            if (names.Count >= limit)
            {
                return new(Revision.Directory, names, true);
            }

            names.Add(Encoding.ASCII.GetString(name));
        }

        return new(Revision.Directory, names, false);
    }

    /// <summary>The names in a directory just before one, the nearest first; none when there is no such directory.</summary>
    public IReadOnlyList<string> ListBefore(string directory, string name, int limit)
    {
        var map = Find(directory).Directory;
        var names = new List<string>();
        for (var i = NameMap.CountBefore(map, name) - 1; names.Count < limit && NameMap.TryGetName(map, i, out var before); i--)
        {
            names.Add(before);
        }

        return names;
    }

    /// <summary>
    /// The files that match a glob, depth first, each directory in byte order of its names. Directories that can hold no match
    /// are not entered.
    /// </summary>
    /// <param name="glob">The pattern.</param>
    /// <param name="after">Only files after this path in walking order, whether it exists or not; they are found without walking
    /// from the start. Null for all.</param>
    public IEnumerable<DoozerEntry> Walk(Glob glob, string? after = null) =>
        new WalkPlan(glob).Walk(Root, after).Select(found => found.File.ToEntry(found.Path, Authors.Names)!);

    /// <summary>
    /// Walks like <see cref="Walk"/>, but periodically yields null while it scans names, so that the caller can pause a long
    /// walk that finds no match.
    /// </summary>
    public IEnumerable<DoozerEntry?> WalkSteps(Glob glob, string? after = null) =>
        new WalkPlan(glob).WalkSteps(Root, after).Select(found => found.File.ToEntry(found.Path, Authors.Names));

    /// <summary>
    /// Determines, by comparing two references, whether a subtree is unchanged between two views of one replica. It may also
    /// return false for a subtree that changed and changed back, or that was defragmented.
    /// </summary>
    public bool IsUnchanged(string path, StoreView other) => Find(path) == other.Find(path);

    private static Revision RevisionOfOther(string path, TreeEntry entry) =>
        entry.Directory is not null || path == DoozerPath.Root ? Revision.Directory : Revision.Missing;

    /// <summary>Returns all files with their leases, in walk order.</summary>
    internal IEnumerable<(string Path, StoredFile File)> WalkFiles() => new WalkPlan(Glob.Everything).Walk(Root, null);

    /// <summary>Returns the file at a path, or the files below it, with their leases, in walk order.</summary>
    internal IEnumerable<(string Path, StoredFile File)> WalkFiles(string path) => Find(path) switch
    {
        { Item: null } => [],
        { Directory: { } directory } => new WalkPlan(Glob.Everything).Walk(directory, null, path),
        var entry => [(path, entry.File)],
    };

    internal TreeEntry Find(string path) =>
        string.IsNullOrEmpty(path) || path[0] != '/' || (path.Length > 1 && path[^1] == '/')
            ? default
            : FileTree.Find(Root, path, out _);

    /// <summary>Returns a copy for readers, in which a file is replaced or missing, at the same revision.</summary>
    internal StoreView Replace(string path, StoredFile file) =>
        new HistoryRecord(DoozerEventKind.Set, path, file, Find(path).File, Revision, Position).ApplyTo(this);

    internal StoreView MoveTo(Slot position) => Copy(Root, position, Authors, Versions, FileChecksum);

    internal StoreView With(NameMap equalRoot) => Copy(equalRoot, Position, Authors, Versions, FileChecksum);

    internal StoreView With(AuthorTable authors) => Copy(Root, Position, authors, Versions, FileChecksum);

    internal StoreView With(VersionState versions) => Copy(Root, Position, Authors, versions, FileChecksum);

    internal StoreView WithChecksum(ulong checksum) => Copy(Root, Position, Authors, Versions, checksum);

    private StoreView Copy(NameMap? root, Slot position, AuthorTable authors, VersionState versions, ulong checksum) =>
        new(root, Revision, position, FileCount, SizeBytes, authors)
        {
            MemoryBytes = MemoryBytes,
            Versions = versions,
            FileChecksum = checksum,
        };
}
