using System.Globalization;
using System.Text.RegularExpressions;

namespace Doozer.Cli.Copies;

/// <summary>Decides where a backup goes. Renaming a file into place would destroy a link, a pipe or a device.</summary>
internal static partial class BackupTarget
{
    /// <summary>Returns the path at the end of a chain of symbolic links, which need not exist.</summary>
    internal static string Resolve(string path)
    {
        var file = new FileInfo(path);
        return file.LinkTarget is null ? path : file.ResolveLinkTarget(returnFinalTarget: true)!.FullName;
    }

    /// <summary>Opens a pipe or a device. Returns null for a regular file, or if there is none.</summary>
    internal static FileStream? TryOpenStream(string path)
    {
        if (IsDevice(path) || IsDevice(Resolve(path)))
        {
            return Open(path);
        }

        // .NET does not report a file's type, but a pipe has no length and cannot seek.
        if (new FileInfo(Resolve(path)) is not { Exists: true, Length: 0 })
        {
            return null;
        }

        FileStream stream = Open(path);
        if (!stream.CanSeek)
        {
            return stream;
        }

        stream.Dispose();
        return null;
    }

    /// <summary>Names a new backup in a directory. The names sort by time.</summary>
    internal static string NameIn(string directory, DateTimeOffset now) =>
        Path.Combine(directory, string.Create(CultureInfo.InvariantCulture, $"doozer-{now.UtcDateTime:yyyyMMdd-HHmmss}.backup"));

    /// <summary>Deletes the oldest backups that <see cref="NameIn"/> named beside a new one, so that a number remains.</summary>
    /// <remarks>The new backup always remains, even if a wrong clock gave it the oldest name.</remarks>
    internal static void DeleteOlder(string newest, int keep)
    {
        var file = new FileInfo(newest);
        IEnumerable<FileInfo> others = file.Directory!.EnumerateFiles()
            .Where(other => other.Name != file.Name && DatedName().IsMatch(other.Name));
        foreach (FileInfo old in others.OrderByDescending(other => other.Name, StringComparer.Ordinal).Skip(keep - 1))
        {
            old.Delete();
        }
    }

    private static bool IsDevice(string path)
    {
        string full = Path.GetFullPath(path);
        return full.StartsWith("/proc/", StringComparison.Ordinal)
            || (full.StartsWith("/dev/", StringComparison.Ordinal) && !full.StartsWith("/dev/shm/", StringComparison.Ordinal));
    }

    private static FileStream Open(string path) => new(path, FileMode.Open, FileAccess.Write, FileShare.ReadWrite, bufferSize: 0);

    [GeneratedRegex(@"^doozer-[0-9]{8}-[0-9]{6}\.backup$")]
    private static partial Regex DatedName();
}
