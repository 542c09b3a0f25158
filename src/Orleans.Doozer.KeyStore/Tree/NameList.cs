using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Orleans.Doozer.KeyStore;

/// <summary>
/// The sorted names of a <see cref="NameMap"/> node, in one immutable array. Names are ASCII (<see cref="DoozerPath"/>), so each
/// character takes one byte. A string for each name would double the objects that the garbage collector must visit.
/// </summary>
internal readonly struct NameList
{
    private const int FileOffsetBytes = sizeof(ushort);

    // The array starts with the offset of each name and of the end, as 16-bit numbers, which suffice for any node. Each name
    // is preceded by the offset of its file in the node's page, so the two stay together when names are inserted or removed.
    private readonly byte[] _bytes;

    private NameList(byte[] bytes) => _bytes = bytes;

    public int Length => (Offsets[0] / sizeof(ushort)) - 1;

    private Span<ushort> Offsets => MemoryMarshal.Cast<byte, ushort>(_bytes.AsSpan());

    public ReadOnlySpan<byte> this[int index] => _bytes.AsSpan((Offsets[index] + FileOffsetBytes)..Offsets[index + 1]);

    /// <summary>Returns the length of the buffer that <see cref="Narrow"/> needs for a name.</summary>
    /// <remarks>A name that is longer than any path compares the same when it is truncated.</remarks>
    public static int BufferLength(ReadOnlySpan<char> name) => Math.Min(name.Length, DoozerPath.DefaultMaxLength);

    /// <summary>
    /// Converts a name to bytes. A query may contain characters beyond ASCII, which sort after all stored ones.
    /// </summary>
    [MethodImpl(Compilation.HotInReplay)]
    public static ReadOnlySpan<byte> Narrow(ReadOnlySpan<char> name, Span<byte> buffer)
    {
        for (var i = 0; i < buffer.Length; i++)
        {
            buffer[i] = (byte)Math.Min(name[i], (char)byte.MaxValue);
        }

        return buffer;
    }

    /// <summary>Creates a list of one name.</summary>
    public static NameList Of(ReadOnlySpan<byte> name)
    {
        var list = Allocate(count: 1, FileOffsetBytes + name.Length);
        name.CopyTo(list.Reserve(0, name.Length));
        return list;
    }

    /// <summary>Creates a list of the keys' ends, from <paramref name="nameStart"/> on.</summary>
    public static NameList Of(ReadOnlySpan<KeyValuePair<string, object>> entries, int nameStart)
    {
        var bytes = 0;
        foreach (var entry in entries)
        {
            bytes += FileOffsetBytes + entry.Key.Length - nameStart;
        }

        var list = Allocate(entries.Length, bytes);
        for (var i = 0; i < entries.Length; i++)
        {
            var name = entries[i].Key.AsSpan(nameStart);
            Narrow(name, list.Reserve(i, name.Length));
        }

        return list;
    }

    /// <summary>Creates a list from parts of others.</summary>
    [MethodImpl(Compilation.HotInReplay)]
    public static NameList Join(params ReadOnlySpan<NameRange> parts)
    {
        var (count, bytes) = (0, 0);
        foreach (var (source, start, end) in parts)
        {
            count += end - start;
            bytes += source.Offsets[end] - source.Offsets[start];
        }

        var list = Allocate(count, bytes);
        var next = 0;
        foreach (var part in parts)
        {
            list.Copy(part, next);
            next += part.End - part.Start;
        }

        return list;
    }

    /// <summary>Returns the position of a packed file in its page.</summary>
    public int FileOffsetAt(int index) => MemoryMarshal.Read<ushort>(_bytes.AsSpan(Offsets[index]));

    /// <summary>Sets the position of a packed file, in a list that no node uses yet.</summary>
    public void SetFileOffset(int index, int offset) =>
        MemoryMarshal.Write(_bytes.AsSpan(Offsets[index]), checked((ushort)offset));

    public NameRange Slice(int start, int length) => new(this, start, start + length);

    /// <summary>Returns the index of a name from <paramref name="first"/> on, or the complement of where it would be.</summary>
    [MethodImpl(Compilation.HotInReplay)]
    public int Search(ReadOnlySpan<byte> name, int first = 0)
    {
        var offsets = Offsets;
        var (low, high) = (first, Length - 1);
        while (low <= high)
        {
            var middle = (low + high) >>> 1;
            var order = Compare(name, _bytes.AsSpan((offsets[middle] + FileOffsetBytes)..offsets[middle + 1]));
            if (order == 0)
            {
                return middle;
            }

            (low, high) = order < 0 ? (low, middle - 1) : (middle + 1, high);
        }

        return ~low;
    }

    // SequenceCompareTo has the same order, but is not inlined, and is therefore instrumented during a replay.
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static int Compare(ReadOnlySpan<byte> left, ReadOnlySpan<byte> right)
    {
        var length = Math.Min(left.Length, right.Length);
        var i = 0;
        while (i <= length - sizeof(long) && MemoryMarshal.Read<long>(left[i..]) == MemoryMarshal.Read<long>(right[i..]))
        {
            i += sizeof(long);
        }

        for (; i < length; i++)
        {
            if (left[i] != right[i])
            {
                return left[i] - right[i];
            }
        }

        return left.Length - right.Length;
    }

    private static NameList Allocate(int count, int nameBytes)
    {
        var offsetBytes = (count + 1) * sizeof(ushort);
        var list = new NameList(new byte[checked((ushort)(offsetBytes + nameBytes))]);
        list.Offsets[0] = (ushort)offsetBytes;
        return list;
    }

    private Span<byte> Reserve(int index, int length)
    {
        Offsets[index + 1] = (ushort)(Offsets[index] + FileOffsetBytes + length);
        return _bytes.AsSpan(Offsets[index] + FileOffsetBytes, length);
    }

    [MethodImpl(Compilation.HotInReplay)]
    private void Copy(NameRange part, int index)
    {
        var source = part.List.Offsets[part.Start..(part.End + 1)];
        var target = Offsets[index..];
        part.List._bytes.AsSpan(source[0]..source[^1]).CopyTo(_bytes.AsSpan(target[0]));
        for (var i = 1; i < source.Length; i++)
        {
            target[i] = (ushort)(target[0] + source[i] - source[0]);
        }
    }
}

/// <summary>The names of a list from <paramref name="Start"/> up to, but excluding, <paramref name="End"/>.</summary>
internal readonly record struct NameRange(NameList List, int Start, int End);
