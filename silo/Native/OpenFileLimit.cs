using System.Runtime.InteropServices;

namespace Doozer.Silo.Native;

/// <summary>
/// Raises the soft limit of open files to the hard one, as the JIT's runtime does and the native runtime does not. With systemd's
/// default of 1,024, a node would accept only about 220 connections.
/// </summary>
internal static class OpenFileLimit
{
    private const int NumberOfFiles = 7;

    /// <summary>Raises the limit. If that fails, the node reads the unchanged limit and admits fewer connections.</summary>
    public static void Raise()
    {
        if (OperatingSystem.IsLinux() && GetLimit(NumberOfFiles, out var limit) == 0)
        {
            _ = SetLimit(NumberOfFiles, limit with { Soft = limit.Hard });
        }
    }

    [DllImport("libc", EntryPoint = "getrlimit")]
    private static extern int GetLimit(int resource, out Limit limit);

    [DllImport("libc", EntryPoint = "setrlimit")]
    private static extern int SetLimit(int resource, in Limit limit);

    [StructLayout(LayoutKind.Sequential)]
    private readonly record struct Limit(nuint Soft, nuint Hard);
}
