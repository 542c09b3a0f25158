namespace Orleans.Doozer.Benchmarks.Servers;

/// <summary>Finds installed programs.</summary>
internal static class Executables
{
    public const string DoozerHelp = "The native doozer, which generates the load; default the one on the PATH";

    public static string? FindOnPath(string program) => (Environment.GetEnvironmentVariable("PATH") ?? "")
        .Split(Path.PathSeparator)
        .Select(directory => Path.Combine(directory, program))
        .FirstOrDefault(File.Exists);

    /// <summary>Finds the native CLI at the given path or on the PATH. A JIT would distort short measurements.</summary>
    /// <exception cref="UsageException">The CLI is missing or not native.</exception>
    public static string FindDoozer(string? path)
    {
        // The launcher of a .NET tool or build output is below 200 KB, and the native program is several MB.
        const long MinNativeBytes = 1 << 20;
        path ??= FindOnPath("doozer");
        if (File.Exists(path))
        {
            using var file = File.OpenRead(path);
            if (file.Length >= MinNativeBytes)
            {
                return Path.GetFullPath(path);
            }
        }

        throw new UsageException(
            $"there is no native doozer {(path is null ? "on the PATH" : $"at '{path}'")}; "
            + "run 'dotnet publish client/Doozer.Cli -c Release -r linux-x64 -o out' and pass --doozer out/doozer");
    }
}
