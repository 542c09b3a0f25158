using System.Runtime.InteropServices;

namespace Doozer.Cli.Calls;

/// <summary>The authorities that this machine trusts. .NET reads all of them, some hundred files, before it shows a certificate for the first time, though nobody
/// asks for them here. That was half of the time of a command on a cluster with a secret (60 of 117 ms).</summary>
internal static class MachineAuthorities
{
    private const string Nothing = "/dev/null";
    private static readonly string[] Variables = ["SSL_CERT_FILE", "SSL_CERT_DIR"];

    /// <summary>Does something without them. The program that a command starts finds its environment as it was.</summary>
    internal static T Without<T>(Func<T> action)
    {
        if (!OperatingSystem.IsLinux())
        {
            return action();
        }

        foreach (string variable in Variables)
        {
            _ = Set(variable, Nothing, 1);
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
    private static extern int Set([MarshalAs(UnmanagedType.LPUTF8Str)] string name, [MarshalAs(UnmanagedType.LPUTF8Str)] string value, int overwrites);

    [DllImport("libc", EntryPoint = "unsetenv", BestFitMapping = false, ThrowOnUnmappableChar = true)]
    private static extern int Unset([MarshalAs(UnmanagedType.LPUTF8Str)] string name);
}
