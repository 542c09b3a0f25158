using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Orleans.Doozer;

/// <summary>
/// Calls <c>fsync</c> and checks its result. On Unix, .NET's own calls return normally after <c>EROFS</c>, which ext4
/// reports after an error has aborted its journal. A file system that does not support the call is no failure.
/// </summary>
internal static class DiskSync
{
    private const int Interrupted = 4;
    private const int MacFullSync = 51;

    private static bool HasLibc => OperatingSystem.IsLinux() || OperatingSystem.IsMacOS();

    /// <summary>Makes a file's content durable.</summary>
    /// <exception cref="IOException">The sync failed. On Unix, the <c>HResult</c> is the error number.</exception>
    public static void SyncFile(SafeFileHandle file, string path)
    {
        if (!HasLibc)
        {
#pragma warning disable RS0030 // On Windows, this call reports a failure.
            RandomAccess.FlushToDisk(file);
#pragma warning restore RS0030
            return;
        }

        var error = Sync(file);
        if (error != 0 && !IsUnsupported(error))
        {
            throw new IOException(
                $"Cannot sync '{path}' to disk: {Marshal.GetPInvokeErrorMessage(error)}. Check the disk and its free space.",
                error);
        }
    }

    /// <summary>Makes the name of a file or directory durable.</summary>
    public static void SyncParent(string path)
    {
        if (Path.GetDirectoryName(Path.TrimEndingDirectorySeparator(Path.GetFullPath(path))) is { } parent)
        {
            SyncDirectory(parent);
        }
    }

    /// <summary>Makes a directory's entries durable. NTFS logs such changes in order, and needs no call.</summary>
    /// <exception cref="IOException">The sync failed.</exception>
    public static void SyncDirectory(string directory)
    {
        if (!HasLibc)
        {
            return;
        }

        try
        {
            using var handle = UnlockedFile.OpenRead(directory);
            SyncFile(handle, directory);
        }
        catch (UnauthorizedAccessException)
        {
            // A directory that the user may write but not read, such as a drop box for backups, does not support the call.
        }
    }

    private static int Sync(SafeFileHandle file)
    {
        // On macOS, fsync alone leaves the data in the drive's cache.
        if (OperatingSystem.IsMacOS())
        {
            var error = GetError(() => FileControl(file, MacFullSync));
            if (!IsUnsupported(error))
            {
                return error;
            }
        }

        return GetError(() => FSync(file));
    }

    private static int GetError(Func<int> call)
    {
        while (call() == -1)
        {
            var error = Marshal.GetLastPInvokeError();
            if (error != Interrupted)
            {
                return error;
            }
        }

        return 0;
    }

    private static bool IsUnsupported(int error)
    {
        if (OperatingSystem.IsMacOS())
        {
            // These are EINVAL, ENOTTY, ENOTSUP, ENOSYS and EOPNOTSUPP.
            return error is 22 or 25 or 45 or 78 or 102;
        }

        // These are EINVAL, ENOSYS and ENOTSUP.
        return error is 22 or 38 or 95;
    }

    [DllImport("libc", EntryPoint = "fsync", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int FSync(SafeFileHandle file);

    [DllImport("libc", EntryPoint = "fcntl", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int FileControl(SafeFileHandle file, int command);
}
