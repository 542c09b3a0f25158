using System.Runtime.InteropServices;

namespace Orleans.Doozer.Operations.Console;

/// <summary>Checks the system libraries that Linux programs load late. Without them, the process would abort.</summary>
internal static class SystemLibraries
{
    private static readonly Version MinGlibc = new(2, 34);

    // These are the names that .NET tries.
    private static readonly string[] OpenSslNames =
        ["libssl.so.3", "libssl.so.1.1", "libssl.so.1.0.2", "libssl.so.1.0.0", "libssl.so.10"];

    /// <summary>Returns why this process cannot use cryptography and the remedy, or null if it can.</summary>
    public static string? FindOpenSslProblem()
    {
        var isOverridden = Environment.GetEnvironmentVariable("DOTNET_OPENSSL_VERSION_OVERRIDE") is not null;
        if (!OperatingSystem.IsLinux() || isOverridden || OpenSslNames.Any(name => NativeLibrary.TryLoad(name, out _)))
        {
            return null;
        }

        return "OpenSSL (libssl.so.3) is not installed, and secrets and TLS need it; "
            + "install the package libssl3 (Debian, Ubuntu, Alpine) or openssl-libs (Red Hat)";
    }

    /// <summary>Returns why SQLite cannot be loaded and the remedy, or null if it can.</summary>
    public static string? FindGlibcProblem()
    {
        // musl lacks this function, and has a SQLite library of its own.
        var isGlibc = OperatingSystem.IsLinux() && NativeLibrary.TryLoad("libc.so.6", out var libc)
            && NativeLibrary.TryGetExport(libc, "gnu_get_libc_version", out _);
        return isGlibc ? DescribeGlibc(Marshal.PtrToStringUTF8(GetGlibcVersion())) : null;
    }

    internal static string? DescribeGlibc(string? version) => Version.TryParse(version, out var found) && found < MinGlibc
        ? $"this system has glibc {version}, and the bundled SQLite needs {MinGlibc}; "
            + "use Ubuntu 22.04, Debian 12, RHEL 9 or later, or the container image"
        : null;

    [DllImport("libc.so.6", EntryPoint = "gnu_get_libc_version")]
    private static extern nint GetGlibcVersion();
}
