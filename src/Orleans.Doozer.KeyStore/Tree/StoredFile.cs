using System.Buffers.Binary;

namespace Orleans.Doozer.KeyStore;

/// <summary>
/// A file's value, revision, time, author and lease. The path is stored separately. The default value is a missing file.
/// </summary>
internal readonly struct StoredFile
{
    /// <summary>The largest size of a file in a page.</summary>
    public const int MaxPackedBytes = 1024;

    private const int StampAt = sizeof(long);
    private const int HeadLength = 2 * sizeof(long);
    private const int LengthBytes = sizeof(ushort);

    // The layout is the revision and the stamp (little endian), then the value. There is no wrapper object: with a million
    // files, each extra object costs memory and marking time in every garbage collection. Few files have a lease; for those,
    // the revision is negated and the lease precedes the value.
    private readonly byte[]? _content;

    // If this is not 0, the array is a page of several files, and the length of this one precedes it.
    private readonly int _offset;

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

    private StoredFile(byte[]? content, int offset) => (_content, _offset) = (content, offset);

    public bool Exists => _content is not null;

    /// <summary>Gets whether the file exists and has no lease.</summary>
    public bool IsPersistent => Exists && !IsBound;

    /// <summary>Gets the object that represents the file in the tree. For a packed file, it is a copy.</summary>
    public object Item => Detach()._content ?? throw new InvalidOperationException("the entry is not a file");

    public Revision Revision => Exists ? new(Math.Abs(NumberAt(0))) : Revision.Missing;

    public LeaseId Lease => IsBound ? new(NumberAt(HeadLength)) : LeaseId.None;

    public Stamp Stamp => Exists ? new(NumberAt(StampAt)) : default;

    public int Length => Value.Length;

    /// <summary>Gets the file's bytes, which must not be modified.</summary>
    public ReadOnlyMemory<byte> Value => Exists ? Content[(IsBound ? HeadLength + sizeof(long) : HeadLength)..] : default;

    /// <summary>Gets the file's size in a page, or 0 if it is missing or too large for one.</summary>
    public int PackedBytes => Exists && LengthBytes + Content.Length <= MaxPackedBytes ? LengthBytes + Content.Length : 0;

    /// <summary>Gets the encoded revision, stamp, lease and value, which are equal on all replicas.</summary>
    public ReadOnlyMemory<byte> Content => _offset == 0
        ? _content
        : _content.AsMemory(_offset, BinaryPrimitives.ReadUInt16LittleEndian(_content.AsSpan(_offset - LengthBytes)));

    private bool IsBound => Exists && NumberAt(0) < 0;

    /// <summary>Returns the file in its own array, or at an offset of a page. Null yields a missing file.</summary>
    public static StoredFile At(byte[]? content, int offset) => new(content, offset);

    /// <summary>Returns an equal file that does not keep a page in memory.</summary>
    public StoredFile Detach() => _offset == 0 ? this : new(Content.ToArray(), offset: 0);

    /// <summary>Appends the file to a page, and returns its offset there.</summary>
    public int PackInto(byte[] page, ref int used)
    {
        var content = Content.Span;
        var offset = used + LengthBytes;
        BinaryPrimitives.WriteUInt16LittleEndian(page.AsSpan(used), (ushort)content.Length);
        content.CopyTo(page.AsSpan(offset));
        used = offset + content.Length;
        return offset;
    }

    public DoozerEntry? ToEntry(string path, AuthorNames authors) => Exists
        ? new(path, Value, Revision) { TimeMs = Stamp.TimeMs, Author = authors.Find(Stamp, Revision), Lease = Lease.Value }
        : null;

    private long NumberAt(int position) => BinaryPrimitives.ReadInt64LittleEndian(_content.AsSpan(_offset + position));
}
