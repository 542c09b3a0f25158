using System.Buffers.Binary;

namespace Orleans.Doozer.KeyStore;

/// <summary>
/// A file without its path, which is beside it wherever it is kept: its value, the revision that wrote it, when and by whom, and the lease that it is bound to. The
/// default is no file.
/// </summary>
internal readonly struct StoredFile
{
    private const int StampAt = sizeof(long);
    private const int HeadLength = 2 * sizeof(long);

    // The revision and the stamp (little endian), then the value. One array and no object around it: with a million files each object more takes memory and is
    // marked by every garbage collection. Few files are bound to a lease: of these the revision is negative, and the lease comes before the value.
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

    /// <summary>What the tree keeps.</summary>
    public object Item => _content ?? throw new InvalidOperationException("the entry is not a file");

    public Revision Revision => Exists ? new(Math.Abs(Number)) : Revision.Missing;

    public LeaseId Lease => IsBound ? new(BinaryPrimitives.ReadInt64LittleEndian(_content.AsSpan(HeadLength))) : LeaseId.None;

    public Stamp Stamp => Exists ? new(BinaryPrimitives.ReadInt64LittleEndian(_content.AsSpan(StampAt))) : default;

    public int Length => Value.Length;

    /// <summary>Its bytes. Nobody changes them.</summary>
    public ReadOnlyMemory<byte> Value => Exists ? _content.AsMemory(IsBound ? HeadLength + sizeof(long) : HeadLength) : default;

    private long Number => BinaryPrimitives.ReadInt64LittleEndian(_content);

    private bool IsBound => Exists && Number < 0;

    /// <summary>The file that an item of the tree is; none when it is a directory, or null.</summary>
    public static StoredFile From(object? item) => new(item as byte[]);

    public DoozerEntry? At(string path, AuthorNames authors) =>
        Exists ? new(path, Value, Revision) { TimeMs = Stamp.TimeMs, Author = authors.Find(Stamp, Revision) } : null;
}
