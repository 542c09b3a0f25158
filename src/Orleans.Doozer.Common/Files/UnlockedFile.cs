using System.Runtime.InteropServices;
using System.Text;
using Microsoft.Win32.SafeHandles;

namespace Orleans.Doozer;

/// <summary>
/// Opens files without the <c>flock</c> that .NET takes on Unix. On NFS, SMB and macOS, that lock conflicts with
/// SQLite's byte-range locks, so SQLite could not checkpoint and close its database.
/// </summary>
internal static class UnlockedFile
{
    private const int Interrupted = 4;
    private const int AccessDenied = 13;
    private const int ReadWrite = 2;
    private const int LinuxCloseOnExec = 0x80000;
    private const int MacCloseOnExec = 0x1000000;

    /// <exception cref="IOException">The file cannot be opened. On Unix, the <c>HResult</c> is the error number.</exception>
    /// <exception cref="UnauthorizedAccessException">The user may not read the file.</exception>
    public static SafeFileHandle OpenRead(string path) => Open(path, FileAccess.Read);

    /// <inheritdoc cref="OpenRead"/>
    public static SafeFileHandle OpenReadWrite(string path) => Open(path, FileAccess.ReadWrite);

    private static SafeFileHandle Open(string path, FileAccess access)
    {
        if (!OperatingSystem.IsLinux() && !OperatingSystem.IsMacOS())
        {
            return File.OpenHandle(path, FileMode.Open, access, FileShare.ReadWrite);
        }

        var name = Encoding.UTF8.GetBytes(path + '\0');
        var mode = access == FileAccess.ReadWrite ? ReadWrite : 0;
        int error;
        do
        {
            var descriptor = Open(name, mode | (OperatingSystem.IsLinux() ? LinuxCloseOnExec : MacCloseOnExec));
            if (descriptor >= 0)
            {
                return new SafeFileHandle(descriptor, ownsHandle: true);
            }

            error = Marshal.GetLastPInvokeError();
        }
        while (error == Interrupted);

        var message = $"Cannot open '{path}': {Marshal.GetPInvokeErrorMessage(error)}.";
        throw error == AccessDenied ? new UnauthorizedAccessException(message) : new IOException(message, error);
    }

    [DllImport("libc", EntryPoint = "open", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int Open(byte[] path, int flags);
}
