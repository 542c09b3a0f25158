using Orleans.Doozer.Runtime.Journal;

namespace Orleans.Doozer.Runtime.Tests.Journal;

/// <summary>The bytes of a journal's files. Null stands for a missing file.</summary>
internal sealed record DiskImage(byte[]? Database, byte[]? Wal, byte[]? Bound)
{
    private const int SectorBytes = 512;
    private const int PageBytes = 4096;

    public static DiskImage Read(string directory) => new(
        ReadFile(directory, JournalDatabase.FileName),
        ReadFile(directory, JournalDatabase.WalName),
        ReadFile(directory, BoundFile.Name));

    public static byte[] FlipBit(byte[] file, int offset, int bit = 0)
    {
        var copy = file.ToArray();
        copy[offset] ^= (byte)(1 << bit);
        return copy;
    }

    /// <summary>Applies one random damage to a file.</summary>
    public static byte[]? Damage(byte[] file, Random random)
    {
        var offset = random.Next(file.Length);
        switch (random.Next(20))
        {
            case 0:
                return null;
            case 1:
                return file[..offset];
            case 2:
                return file[..(offset - (offset % PageBytes))];
            case < 7:
                var size = random.GetItems([SectorBytes, PageBytes], 1)[0];
                var start = offset - (offset % size);
                var zeroed = file.ToArray();
                Array.Clear(zeroed, start, Math.Min(size, file.Length - start));
                return zeroed;
            case < 11:
                // The first bytes of a page hold its structure, which uniform offsets would rarely hit.
                return FlipBit(file, offset - (offset % PageBytes) + (offset % 32), random.Next(8));
            default:
                return FlipBit(file, offset, random.Next(8));
        }
    }

    /// <summary>Replaces a directory's contents with these files.</summary>
    public void Write(string directory)
    {
        Array.ForEach(Directory.CreateDirectory(directory).GetFiles(), file => file.Delete());
        WriteFile(directory, JournalDatabase.FileName, Database);
        WriteFile(directory, JournalDatabase.WalName, Wal);
        WriteFile(directory, BoundFile.Name, Bound);
    }

    public bool IsIn(string directory)
    {
        var found = Read(directory);
        return found.Database.AsSpan().SequenceEqual(Database)
            && found.Wal.AsSpan().SequenceEqual(Wal)
            && found.Bound.AsSpan().SequenceEqual(Bound);
    }

    /// <summary>Damages one of the files.</summary>
    public DiskImage WithDamage(Random random) => random.Next(20) switch
    {
        0 => this with { Bound = Damage(Bound!, random) },
        < 10 when Wal is not null => this with { Wal = Damage(Wal, random) },
        _ => this with { Database = Damage(Database!, random) },
    };

    /// <summary>Returns what a power cut can leave during the commit that leads to <paramref name="next"/>.</summary>
    public DiskImage CutPower(DiskImage next, byte[] staleBound, Random random)
    {
        // The bound is never synced, so any mix of its versions can survive.
        var bound = Tear(staleBound, Bound!, unit: 64, random);
        var isCheckpointed = !Database.AsSpan().SequenceEqual(next.Database);
        if (isCheckpointed && random.Next(2) == 0)
        {
            return new(Tear(Database!, next.Database!, SectorBytes, random), next.Wal, bound);
        }

        // SQLite syncs a new header before it writes a frame.
        var wal = Tear(Wal!, next.Wal!, random.GetItems([SectorBytes, PageBytes], 1)[0], random);
        next.Wal.AsSpan(0, WalScan.HeaderBytes).CopyTo(wal);
        return new(Database, wal, bound);
    }

    /// <summary>Keeps a random subset of the units that a write changed, as a disk that reorders writes does.</summary>
    private static byte[] Tear(byte[] before, byte[] after, int unit, Random random)
    {
        var torn = new byte[Math.Max(before.Length, after.Length)];
        before.CopyTo(torn, 0);
        var percent = random.GetItems([10, 50, 90, 98], 1)[0];
        for (var at = 0; at < after.Length; at += unit)
        {
            if (random.Next(100) < percent)
            {
                Array.Copy(after, at, torn, at, Math.Min(unit, after.Length - at));
            }
        }

        return torn;
    }

    private static byte[]? ReadFile(string directory, string name)
    {
        var path = Path.Combine(directory, name);
        if (!File.Exists(path))
        {
            return null;
        }

        using var file = JournalFile.OpenRead(path);
        var bytes = new byte[file.Length];
        file.ReadExactly(bytes);
        return bytes;
    }

    private static void WriteFile(string directory, string name, byte[]? bytes)
    {
        if (bytes is not null)
        {
            File.WriteAllBytes(Path.Combine(directory, name), bytes);
        }
    }
}
