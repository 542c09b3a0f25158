using System.Buffers.Binary;
using Microsoft.Data.Sqlite;
using Microsoft.Win32.SafeHandles;
using SQLitePCL;

namespace Orleans.Doozer.Runtime.Journal;

/// <summary>
/// Zeroes the bytes of a database file that SQLite never interprets, where deleted rows remain: free pages, the gaps in a B-tree
/// page, and the end of a row's last overflow page. The format is in section 1 of https://sqlite.org/fileformat2.html.
/// </summary>
/// <remarks>
/// The file must have all commits, and nothing may write it meanwhile. No used byte changes, so neither a reader nor a crash
/// can observe the difference. A page that contradicts the format is reported instead of being written. Like SQLite, it trusts
/// the list of free pages.
/// </remarks>
internal sealed class UnusedBytes(SafeFileHandle file, string path, int pageBytes)
{
    private const byte IndexInterior = 2;
    private const byte TableInterior = 5;
    private const byte IndexLeaf = 10;
    private const byte TableLeaf = 13;
    private const int PageSizeOffset = 16;
    private const int ReservedBytesOffset = 20;
    private const int FirstTrunkOffset = 32;
    private const int AutoVacuumOffset = 52;
    private const int LinkBytes = 4;

    // An overflow page starts with a page number. Below this limit, its first byte cannot be mistaken for a page type.
    private const long MaxPages = (long)IndexInterior << 24;

    private readonly long _pageCount = RandomAccess.GetLength(file) / pageBytes;
    private readonly byte[] _page = new byte[pageBytes];
    private readonly byte[] _linked = new byte[pageBytes];
    private bool _hasWritten;

    /// <summary>Zeroes the unused bytes of some pages durably. Page 1 has only the schema, and must not be among them.</summary>
    /// <returns>Whether further pages follow.</returns>
    /// <exception cref="SqliteException">The structure of a page is damaged.</exception>
    public bool Zero(long first, int count)
    {
        Require(_pageCount < MaxPages, _pageCount);
        RequireKnownLayout();
        var end = Math.Min(first + count, _pageCount + 1);
        var (trunks, leaves) = ZeroTrunks(first, end);
        for (var number = first; number < end; number++)
        {
            Read(number, _page);
            if (leaves.Contains(number))
            {
                ZeroRange(number, _page, 0, pageBytes);
            }
            else if (!trunks.Contains(number) && _page[0] is IndexInterior or TableInterior or IndexLeaf or TableLeaf)
            {
                ZeroTreePage(number);
            }
        }

        if (_hasWritten)
        {
            DiskSync.SyncFile(file, path);
        }

        return end <= _pageCount;
    }

    private static void Require(bool isValid, long page)
    {
        if (!isValid)
        {
            throw new SqliteException($"the structure of page {page} is invalid", raw.SQLITE_CORRUPT);
        }
    }

    private static long UInt32At(byte[] page, int offset) => BinaryPrimitives.ReadUInt32BigEndian(page.AsSpan(offset));

    private static int UInt16At(byte[] page, int offset) => BinaryPrimitives.ReadUInt16BigEndian(page.AsSpan(offset));

    // Reserved bytes would shorten each page, and the pointer maps of auto-vacuum could be mistaken for B-tree pages.
    private void RequireKnownLayout()
    {
        Read(1, _page);
        var hasPageSize = UInt16At(_page, PageSizeOffset) == pageBytes;
        if (!hasPageSize || _page[ReservedBytesOffset] != 0 || UInt32At(_page, AutoVacuumOffset) != 0)
        {
            throw new SqliteException(
                "purged data cannot be erased, because another program has changed the file's page layout", raw.SQLITE_CORRUPT);
        }
    }

    /// <summary>Zeroes the ends of the pages that list the free ones. Returns them, and the free pages within a range.</summary>
    private (HashSet<long> Trunks, HashSet<long> Leaves) ZeroTrunks(long first, long end)
    {
        HashSet<long> trunks = [];
        HashSet<long> leaves = [];
        Read(1, _page);
        for (var trunk = UInt32At(_page, FirstTrunkOffset); trunk != 0; trunk = UInt32At(_page, 0))
        {
            Require(trunk > 1 && trunks.Add(trunk), trunk);
            Read(trunk, _page);
            var used = LinkBytes * (2 + UInt32At(_page, LinkBytes));
            Require(used <= pageBytes, trunk);
            for (var offset = 2 * LinkBytes; offset < used; offset += LinkBytes)
            {
                var leaf = UInt32At(_page, offset);
                if (leaf >= first && leaf < end)
                {
                    leaves.Add(leaf);
                }
            }

            ZeroRange(trunk, _page, (int)used, pageBytes);
        }

        return (trunks, leaves);
    }

    private void ZeroTreePage(long number)
    {
        var header = _page[0] is IndexLeaf or TableLeaf ? 8 : 12;
        var pointersEnd = header + (2 * UInt16At(_page, 3));
        var contentStart = UInt16At(_page, 5);
        Require(pointersEnd <= contentStart && contentStart <= pageBytes, number);
        var cells = new List<int>();
        for (var pointer = header; pointer < pointersEnd; pointer += 2)
        {
            cells.Add(UInt16At(_page, pointer));
        }

        Require(cells.TrueForAll(cell => cell >= contentStart && cell < pageBytes), number);
        ZeroRange(number, _page, pointersEnd, contentStart);

        // The free blocks form an ascending list. Each starts with the next one's offset and its own size.
        var previousEnd = contentStart;
        for (var block = UInt16At(_page, 1); block != 0; block = UInt16At(_page, block))
        {
            Require(block >= previousEnd && block + LinkBytes <= pageBytes, number);
            var start = block;
            var end = start + UInt16At(_page, start + 2);
            Require(end >= start + LinkBytes && end <= pageBytes && !cells.Exists(cell => cell >= start && cell < end), number);
            ZeroRange(number, _page, start + LinkBytes, end);
            previousEnd = end;
        }

        if (_page[0] != TableInterior)
        {
            cells.ForEach(cell => ZeroOverflowEnd(number, cell));
        }
    }

    private void ZeroOverflowEnd(long number, int cell)
    {
        var offset = _page[0] == IndexInterior ? cell + LinkBytes : cell;
        var payload = ReadVarint(number, ref offset);
        var maxLocal = ((pageBytes - 12) * 64 / 255) - 23;
        if (_page[0] == TableLeaf)
        {
            _ = ReadVarint(number, ref offset);
            maxLocal = pageBytes - 35;
        }

        // If the remainder fits into the cell, SQLite keeps it there, and all overflow pages are full.
        var minLocal = ((pageBytes - 12) * 32 / 255) - 23;
        var (fullPages, remainder) = Math.DivRem(payload - minLocal, pageBytes - LinkBytes);
        if (payload <= maxLocal || minLocal + remainder <= maxLocal)
        {
            return;
        }

        Require(fullPages < _pageCount && offset + minLocal + LinkBytes <= pageBytes, number);
        var last = UInt32At(_page, offset + minLocal);
        Read(last, _linked);
        for (var passed = 0; passed < fullPages; passed++)
        {
            last = UInt32At(_linked, 0);
            Read(last, _linked);
        }

        Require(UInt32At(_linked, 0) == 0, last);
        ZeroRange(last, _linked, LinkBytes + (int)remainder, pageBytes);
    }

    private long ReadVarint(long number, ref int offset)
    {
        long value = 0;
        for (var length = 1; ; length++)
        {
            Require(offset < pageBytes, number);
            var part = _page[offset++];
            if (length == 9)
            {
                return (value << 8) + part;
            }

            value = (value << 7) + (part & 0x7F);
            if (part < 0x80)
            {
                return value;
            }
        }
    }

    private void Read(long number, byte[] page) =>
        Require(number > 0 && RandomAccess.Read(file, page, (number - 1) * pageBytes) == pageBytes, number);

    private void ZeroRange(long number, byte[] page, int start, int end)
    {
        var bytes = page.AsSpan(start..end);
        if (bytes.ContainsAnyExcept((byte)0))
        {
            bytes.Clear();
            RandomAccess.Write(file, bytes, ((number - 1) * pageBytes) + start);
            _hasWritten = true;
        }
    }
}
