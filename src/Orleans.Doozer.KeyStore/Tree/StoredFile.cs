using System.Buffers.Binary;
using System.IO.Hashing;
using System.Runtime.CompilerServices;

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
    // the revision is negated and the lease precedes the value. The array of a large persistent file is in a ValueCell.
    private readonly object? _item;

    // If this is not 0, the array is a page of several files, and the length of this one precedes it.
    private readonly int _offset;

    public StoredFile(ReadOnlySpan<byte> value, Revision revision, LeaseId lease = default, Stamp stamp = default)
    {
        var head = lease.IsNone ? HeadLength : HeadLength + sizeof(long);
        var content = GC.AllocateUninitializedArray<byte>(head + value.Length);
        BinaryPrimitives.WriteInt64LittleEndian(content, lease.IsNone ? revision.Value : -revision.Value);
        BinaryPrimitives.WriteInt64LittleEndian(content.AsSpan(StampAt), stamp.Bits);
        value.CopyTo(content.AsSpan(head));
        if (!lease.IsNone)
        {
            BinaryPrimitives.WriteInt64LittleEndian(content.AsSpan(HeadLength), lease.Value);
        }

        _item = content;
        if (NeedsCell(value.Length, lease))
        {
            _item = new ValueCell(content, revision, stamp, EncryptedValue.HasPrefix(value));
        }
    }

    private StoredFile(object? item, int offset) => (_item, _offset) = (item, offset);

    public bool Exists => _item is not null;

    /// <summary>Gets whether the file exists and has no lease.</summary>
    public bool IsPersistent => Exists && !IsBound;

    /// <summary>Gets the object that represents the file in the tree. For a packed file, it is a copy.</summary>
    public object Item => Detach()._item ?? throw new InvalidOperationException("the entry is not a file");

    /// <summary>Gets the arguments for which <see cref="At"/> returns this file.</summary>
    public TreeEntry Location => new(_item, _offset);

    /// <summary>Gets the cell through which the value can leave memory, or null if the file has none.</summary>
    public ValueCell? Cell => _item as ValueCell;

    public Revision Revision => Cell?.Revision ?? (Exists ? new(Math.Abs(NumberAt(0))) : Revision.Missing);

    public LeaseId Lease => IsBound ? new(NumberAt(HeadLength)) : LeaseId.None;

    public Stamp Stamp => Cell?.Stamp ?? (Exists ? new(NumberAt(StampAt)) : default);

    public int Length => Cell is { } cell ? cell.Length - HeadLength : Value.Length;

    /// <summary>Gets the file's bytes, which must not be modified. For an empty <see cref="Cell"/>, it reads the disk.</summary>
    public ReadOnlyMemory<byte> Value => Exists ? Content[(IsBound ? HeadLength + sizeof(long) : HeadLength)..] : default;

    /// <summary>Gets the file's size in a page, or 0 if it is missing or too large for one.</summary>
    public int PackedBytes => Exists && LengthBytes + Content.Length <= MaxPackedBytes ? LengthBytes + Content.Length : 0;

    /// <summary>Gets the hash of <see cref="Content"/>, which is equal on all replicas.</summary>
    public ulong Hash => Cell?.Hash ?? XxHash3.HashToUInt64(Content.Span);

    /// <summary>Gets the encoded revision, stamp, lease and value.</summary>
    public ReadOnlyMemory<byte> Content => _offset == 0
        ? Cell?.Content ?? Bytes
        : Bytes.AsMemory(_offset, BinaryPrimitives.ReadUInt16LittleEndian(Bytes.AsSpan(_offset - LengthBytes)));

    // Only a file without a cell may use this. A checked cast to an array type is slow, and every lookup comes here.
    private byte[]? Bytes => Unsafe.As<byte[]?>(_item);

    private bool IsBound => Exists && Cell is null && NumberAt(0) < 0;

    /// <summary>Determines whether a file is kept in a <see cref="ValueCell"/>.</summary>
    public static bool NeedsCell(int valueLength, LeaseId lease) => lease.IsNone && valueLength >= ValueCell.MinValueBytes;

    /// <summary>Returns the file of an <see cref="Item"/>, or at an offset of a page. Null yields a missing file.</summary>
    public static StoredFile At(object? item, int offset) => new(item, offset);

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
        ? new(path, PurgeRecord.Conceal(path, this).Value, Revision)
        {
            TimeMs = Stamp.TimeMs,
            Author = authors.Find(Stamp, Revision),
            Lease = Lease.Value,
        }
        : null;

    private long NumberAt(int position) => BinaryPrimitives.ReadInt64LittleEndian(Bytes.AsSpan(_offset + position));
}
