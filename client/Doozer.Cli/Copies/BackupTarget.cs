namespace Doozer.Cli.Copies;

/// <summary>Decides where a backup goes. Renaming a file into place would destroy a link, a pipe or a device.</summary>
internal static class BackupTarget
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

    private static bool IsDevice(string path)
    {
        string full = Path.GetFullPath(path);
        return full.StartsWith("/proc/", StringComparison.Ordinal)
            || (full.StartsWith("/dev/", StringComparison.Ordinal) && !full.StartsWith("/dev/shm/", StringComparison.Ordinal));
    }

    private static FileStream Open(string path) => new(path, FileMode.Open, FileAccess.Write, FileShare.ReadWrite, bufferSize: 0);
}
