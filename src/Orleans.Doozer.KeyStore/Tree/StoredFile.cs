using System.Buffers.Binary;

namespace Orleans.Doozer.KeyStore;

/// <summary>
/// A file's value, revision, time, author and lease. The path is stored separately. The default value is a missing file.
/// </summary>
internal readonly struct StoredFile
{
    private const int StampAt = sizeof(long);
    private const int HeadLength = 2 * sizeof(long);

    // The layout is the revision and the stamp (little endian), then the value. There is no wrapper object: with a million
    // files, each extra object costs memory and marking time in every garbage collection. Few files have a lease; for those,
    // the revision is negated and the lease precedes the value.
    private readonly byte[]? _content;

    public StoredFile(ReadOnlySpan<byte> value, Revision revision, LeaseId lease = default, Stamp stamp = default)
    {
        var head = lease.IsNone ? HeadLength : HeadLength + sizeof(long);
        _content = GC.AllocateUninitializedArray<byte>(head + value.Length);
        BinaryPrimitives.WriteInt64LittleEndian(_content, lease.IsNone ? revision.Value : -revision.Value);
        BinaryPrimitives.WriteInt64LittleEndian(_content.AsSpan(StampAt), stamp.Bits);
        value.CopyTo(_content.AsSpan(head));
        if (!lease.IsNone)
        {
            BinaryPrimitives.WriteInt64LittleEndian(_content.AsSpan(HeadLength), lease.Value);
        }
    }

    private StoredFile(byte[]? content) => _content = content;

    public bool Exists => _content is not null;

    /// <summary>Gets whether the file exists and has no lease.</summary>
    public bool IsPersistent => Exists && !IsBound;

    /// <summary>Gets the object that represents the file in the tree.</summary>
    public object Item => _content ?? throw new InvalidOperationException("the entry is not a file");

    public Revision Revision => Exists ? new(Math.Abs(Number)) : Revision.Missing;

    public LeaseId Lease => IsBound ? new(BinaryPrimitives.ReadInt64LittleEndian(_content.AsSpan(HeadLength))) : LeaseId.None;

    public Stamp Stamp => Exists ? new(BinaryPrimitives.ReadInt64LittleEndian(_content.AsSpan(StampAt))) : default;

    public int Length => Value.Length;

    /// <summary>Gets the file's bytes, which must not be modified.</summary>
    public ReadOnlyMemory<byte> Value => Exists ? _content.AsMemory(IsBound ? HeadLength + sizeof(long) : HeadLength) : default;

    private long Number => BinaryPrimitives.ReadInt64LittleEndian(_content);

    private bool IsBound => Exists && Number < 0;

    /// <summary>Converts a tree item to a file. A directory or null yields a missing file.</summary>
    public static StoredFile From(object? item) => new(item as byte[]);

    public DoozerEntry? ToEntry(string path, AuthorNames authors) =>
        Exists ? new(path, Value, Revision) { TimeMs = Stamp.TimeMs, Author = authors.Find(Stamp, Revision) } : null;
}
