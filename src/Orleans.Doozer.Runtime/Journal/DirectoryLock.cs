using System.Globalization;
using System.Text;

namespace Orleans.Doozer.Runtime.Journal;

/// <summary>
/// Locks a data directory against other processes and against a second open in this process, because two nodes with one identity
/// would vote twice. FileShare.None is flock(LOCK_EX) on Linux and macOS. That lock belongs to the open file, so it also rejects
/// a second open in this process, and it is released however the process exits. The file is never deleted, because a lock on a
/// deleted file excludes no other process.
/// </summary>
internal sealed class DirectoryLock : IDisposable
{
    public const string FileName = "lock";

    private readonly FileStream _file;

    private DirectoryLock(FileStream file) => _file = file;

    public static DirectoryLock Acquire(string directory)
    {
        var path = Path.Combine(directory, FileName);
        var file = TryOpen(path) ?? throw new JournalException(
            $"The data directory '{directory}' is in use by {DescribeHolder(path)}. Stop it, or give this node another data directory.");
        try
        {
            // On some file systems, and with DOTNET_SYSTEM_IO_DISABLEFILELOCKING, .NET silently continues without a lock.
            using (var second = TryOpen(path))
            {
                if (second is not null)
                {
                    throw new JournalException(
                        $"The file system of '{directory}' does not lock files. Use a local disk, and do not set "
                        + "DOTNET_SYSTEM_IO_DISABLEFILELOCKING.");
                }
            }

            file.SetLength(0);
            file.Write(Encoding.UTF8.GetBytes(string.Create(CultureInfo.InvariantCulture, $"{Environment.ProcessId}\n")));
            file.Flush();
            return new DirectoryLock(file);
        }
        catch
        {
            file.Dispose();
            throw;
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _file.Dispose();

    // Returns null if the file is already locked: EWOULDBLOCK (11 on Linux, 35 on macOS) or a sharing violation on Windows. The
    // caller reports any other IOException.
    private static FileStream? TryOpen(string path)
    {
        try
        {
            return PrivateFile.Open(path);
        }
        catch (IOException error) when (error.HResult is 11 or 35 or unchecked((int)0x80070020))
        {
            return null;
        }
    }

    private static string DescribeHolder(string path)
    {
        var pid = ReadHolder(path);
        return pid.Length == 0 ? "another process"
            : pid == Environment.ProcessId.ToString(CultureInfo.InvariantCulture) ? $"this process already (pid {pid})"
            : $"another process (pid {pid})";
    }

    private static string ReadHolder(string path)
    {
        try
        {
            using var handle = UnlockedFile.OpenRead(path);
            Span<byte> bytes = stackalloc byte[20];
            var text = Encoding.UTF8.GetString(bytes[..RandomAccess.Read(handle, bytes, 0)]).Trim();
            return text.All(char.IsAsciiDigit) ? text : "";
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // On Windows and SMB, the holder's lock also excludes readers. The caller's error then omits the process ID.
            return "";
        }
    }
}
