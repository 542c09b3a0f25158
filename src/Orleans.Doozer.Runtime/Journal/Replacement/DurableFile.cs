using System.Text;

namespace Orleans.Doozer.Runtime.Journal;

/// <summary>File operations that survive a power failure once they return.</summary>
internal static class DurableFile
{
    /// <summary>Creates or replaces a small text file atomically.</summary>
    public static void Write(string directory, string name, string text)
    {
        var path = Path.Combine(directory, name);
        var temporary = path + ".tmp";
        using (var file = PrivateFile.Open(temporary))
        {
            file.SetLength(0);
            file.Write(Encoding.UTF8.GetBytes(text));
            file.Flush(flushToDisk: true);
        }

        File.Move(temporary, path, overwrite: true);
        SyncDirectory(directory);
    }

    /// <summary>Makes a directory's entries durable. NTFS logs such changes in order, and needs no call.</summary>
    public static void SyncDirectory(string directory)
    {
        if (OperatingSystem.IsLinux() || OperatingSystem.IsMacOS())
        {
            using var handle = UnlockedFile.OpenRead(directory);
            RandomAccess.FlushToDisk(handle);
        }
    }
}
