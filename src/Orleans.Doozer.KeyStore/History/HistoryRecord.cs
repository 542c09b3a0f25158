using System.Runtime.CompilerServices;
using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.KeyStore;

/// <summary>
/// One retained revision: the change that created it and, occasionally, the full state after it. Few records keep the state, so
/// that most tree nodes become garbage as soon as a write replaces them.
/// </summary>
/// <param name="Kind">The kind of change.</param>
/// <param name="Path">The path of the changed file.</param>
/// <param name="File">The file after the change, or none if it does not exist.</param>
/// <param name="Previous">The file before the change, or none if it did not exist.</param>
/// <param name="Revision">The revision.</param>
/// <param name="Position">The last slot after which the store had this state.</param>
internal record HistoryRecord(
    DoozerEventKind Kind, string Path, StoredFile File, StoredFile Previous, Revision Revision, Slot Position)
{
    // A history has 100,000 records, which these fields make 16 bytes smaller than the parameters' own types would.
    private readonly object? _file = File.Exists ? File.Item : null;
    private readonly object? _previous = Previous.Location.Item;
    private readonly ushort _previousOffset = checked((ushort)Previous.Location.Offset);
    private readonly byte _kind = (byte)Kind;

    public DoozerEventKind Kind => (DoozerEventKind)_kind;

    public StoredFile File => StoredFile.At(_file, offset: 0);

    public StoredFile Previous => StoredFile.At(_previous, _previousOffset);

    /// <summary>Gets whether the next revision belongs to the same transaction.</summary>
    public bool IsContinued { get; init; }

    /// <summary>Gets whether it rewrote a persistent file with the same value. A later comparison may need the disk.</summary>
    public bool KeepsValue { get; init; }

    /// <summary>Gets the low bits of the files' checksum after it. They fit into the record's padding.</summary>
    public ushort ChecksumBits { get; init; }

    /// <summary>The state after it, when it is kept.</summary>
    public StoreView? Whole { get; init; }

    /// <summary>The bytes of the log up to it (<see cref="History.LogBytes"/>).</summary>
    public long LogBytes { get; init; }

    /// <summary>Gets the trail that rebuilds the versions after it.</summary>
    public VersionTrail? Trail { get; init; }

    /// <summary>Gets the time and author of the change.</summary>
    public virtual Stamp Stamp => File.Stamp;

    public DoozerEvent ToEvent(AuthorNames authors) =>
        new(Kind, Path, PurgeRecord.Conceal(Path, File).Value, Revision, Previous.ToEntry(Path, authors))
        {
            TimeMs = Stamp.TimeMs,
            Author = authors.Find(Stamp, Revision),
            Lease = File.Lease.Value,
        };

    /// <summary>The record of a state whose change is not known.</summary>
    public static HistoryRecord Start(StoreView view) =>
        new(DoozerEventKind.Nop, DoozerPath.Root, default, default, view.Revision, view.Position)
        {
            Whole = view,
            ChecksumBits = (ushort)view.FileChecksum,
            Trail = view.Versions.Trail,
        };

    /// <summary>
    /// Applies this change to the preceding state, both originally and in a rebuild. <paramref name="edit"/> is the edit number
    /// (see <see cref="NameMap"/>), and must be 0 if <paramref name="before"/> may be shared.
    /// </summary>
    public StoreView ApplyTo(StoreView before, uint edit = 0) => Replace(before, Previous, File, Revision, edit);

    /// <summary>Reverts this change. The result is the preceding state, except for its position and versions.</summary>
    public StoreView UndoIn(StoreView after) => Replace(after, File, Previous, new(Revision.Value - 1), edit: 0);

    [MethodImpl(Compilation.HotInReplay)]
    private StoreView Replace(StoreView view, StoredFile old, StoredFile file, Revision revision, uint edit)
    {
        var memory = view.MemoryBytes + MemoryCost.OfFile(Path, file) - MemoryCost.OfFile(Path, old);
        var root = view.Root;
        if (file.Exists)
        {
            // The directories are counted first, because Put may change the tree in place.
            memory += old.Exists ? 0 : MemoryCost.OfMissingDirectories(root, Path);
            root = FileTree.Put(root, Path, file, edit);
        }
        else if (old.Exists)
        {
            root = FileTree.Remove(root, Path, edit);
            memory -= MemoryCost.OfMissingDirectories(root, Path);
        }

        var files = view.FileCount + (file.Exists ? 1 : 0) - (old.Exists ? 1 : 0);
        return new StoreView(root, revision, Position, files, view.SizeBytes + Size(file) - Size(old), view.Authors)
        {
            MemoryBytes = memory,
            Versions = view.Versions,
            FileChecksum = view.FileChecksum + StateChecksum.OfFile(Path, file) - StateChecksum.OfFile(Path, old),
        };
    }

    private long Size(StoredFile file) => file.Exists ? Path.Length + file.Length : 0;
}

/// <summary>A change that leaves no file to hold the stamp, so the record holds it.</summary>
internal sealed record FilelessRecord(
    DoozerEventKind Kind, string Path, StoredFile Previous, Revision Revision, Slot Position, Stamp Changed)
    : HistoryRecord(Kind, Path, default, Previous, Revision, Position)
{
    public override Stamp Stamp => Changed;
}
