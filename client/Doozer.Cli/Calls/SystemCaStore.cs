using System.Runtime.InteropServices;

namespace Doozer.Cli.Calls;

/// <summary>
/// Hides the system's trusted CAs. .NET loads all of them, hundreds of files, before it first presents a certificate, although
/// this program does not use them. That took half the time of a command on a cluster with a secret (60 of 117 ms).
/// </summary>
internal static class SystemCaStore
{
    private const string NullDevice = "/dev/null";
    private static readonly string[] Variables = ["SSL_CERT_FILE", "SSL_CERT_DIR"];

    /// <summary>Runs an action with the CAs hidden, then restores the environment for child processes.</summary>
    internal static T Without<T>(Func<T> action)
    {
        if (!OperatingSystem.IsLinux())
        {
            return action();
        }

        foreach (string variable in Variables)
        {
            _ = Set(variable, NullDevice, 1);
        }

        try
        {
            return action();
        }
        finally
        {
            foreach (string variable in Variables)
            {
                _ = Environment.GetEnvironmentVariable(variable) is { } before ? Set(variable, before, 1) : Unset(variable);
            }
        }
    }

    [DllImport("libc", EntryPoint = "setenv", BestFitMapping = false, ThrowOnUnmappableChar = true)]
    private static extern int Set(
        [MarshalAs(UnmanagedType.LPUTF8Str)] string name, [MarshalAs(UnmanagedType.LPUTF8Str)] string value, int overwrites);

    [DllImport("libc", EntryPoint = "unsetenv", BestFitMapping = false, ThrowOnUnmappableChar = true)]
    private static extern int Unset([MarshalAs(UnmanagedType.LPUTF8Str)] string name);
}
