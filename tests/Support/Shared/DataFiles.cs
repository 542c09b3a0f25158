using System.Text;

namespace Orleans.Doozer.Testing;

/// <summary>Searches the bytes of a data directory, also while its node runs.</summary>
internal static class DataFiles
{
    /// <summary>Returns the names of the files that contain a text.</summary>
    public static List<string> Find(string directory, string text)
    {
        // The node locks these two, which hold only its process ID and page numbers.
        var files = Directory.EnumerateFiles(directory, "*", SearchOption.AllDirectories)
            .Where(path => Path.GetFileName(path) is not ("lock" or "journal.db-shm"));
        return [.. files.Where(path => Contains(path, text)).Select(path => Path.GetRelativePath(directory, path))];
    }

    private static bool Contains(string path, string text)
    {
        using var file = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
        using var bytes = new MemoryStream();
        file.CopyTo(bytes);
        return bytes.ToArray().AsSpan().IndexOf(Encoding.UTF8.GetBytes(text)) >= 0;
    }
}
