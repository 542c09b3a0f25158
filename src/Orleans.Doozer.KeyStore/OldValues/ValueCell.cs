using System.ComponentModel;
using System.IO.Hashing;

namespace Orleans.Doozer.KeyStore;

/// <summary>
/// The content of a large file, which all trees and history records share. Once the file has been replaced, a
/// <see cref="ValueArchive"/> can empty the cell. Everything but the value stays, so a state is rebuilt without a read.
/// </summary>
/// <remarks>Only the archive's thread changes a cell. Any thread may read it.</remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class ValueCell
{
    /// <summary>The size of the smallest value that gets a cell. Emptying a smaller one would hardly repay the cell.</summary>
    internal const int MinValueBytes = 256;

    // It is negated for an encrypted value, because a flag would make each cell 8 bytes larger.
    private readonly int _length;
    private volatile byte[]? _content;
    private volatile ValueSegment? _segment;
    private int _position;
    private ulong _hash;

    internal ValueCell(byte[] content, Revision revision, Stamp stamp, bool isEncrypted)
    {
        _content = content;
        _length = isEncrypted ? -content.Length : content.Length;
        Revision = revision;
        Stamp = stamp;
    }

    /// <summary>Gets whether reading the value needs the archive's file.</summary>
    public bool IsEmpty => _content is null;

    /// <summary>Gets the size of the content.</summary>
    public int Length => Math.Abs(_length);

    internal Revision Revision { get; }

    internal Stamp Stamp { get; }

    internal bool IsEncrypted => _length < 0;

    internal bool IsArchived => _segment is not null;

    // A segment that is being closed fills its cells first, so the field is read again after a failure.
    /// <exception cref="DoozerTooLateException">The cell is empty, and its segment is closed or unreadable.</exception>
    internal byte[] Content => _content ?? _segment?.TryRead(_position, Length) ?? _content ?? throw new DoozerTooLateException(
        $"the value of revision {Revision} is no longer in the history; use a later revision");

    // A value in memory is hashed each time, so that the state's checksum detects damaged memory.
    internal ulong Hash => _content is { } content ? XxHash3.HashToUInt64(content) : _hash;

    /// <summary>Reads the content into memory. Returns false if it is no longer available.</summary>
    public bool TryFill()
    {
        _content ??= _segment?.TryRead(_position, Length);
        return !IsEmpty;
    }

    /// <summary>Releases the content, unless memory has its only copy.</summary>
    public void Empty()
    {
        if (IsArchived)
        {
            _content = null;
        }
    }

    /// <summary>Replaces the content's array with an equal one, which the heap places beside the previous copy.</summary>
    internal void Reallocate()
    {
        if (_content is { } content)
        {
            _content = [.. content];
        }
    }

    internal void MoveTo(ValueSegment segment, int position)
    {
        _hash = Hash;
        _position = position;
        _segment = segment;
        Empty();
    }

    /// <summary>Ends the dependence on the segment. If the cell is empty, the value is lost.</summary>
    internal void Detach() => _segment = null;
}
